package io.raftoral.spring.ai;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.observation.ObservationPredicate;
import io.micrometer.observation.ObservationRegistry;
import io.raftoral.agents.Budget;
import io.raftoral.agents.Budgets;
import io.raftoral.agents.LargeMedia;
import io.raftoral.agents.MediaStore;
import io.raftoral.agents.ModelAnswer;
import io.raftoral.agents.ModelCalls;
import io.raftoral.agents.Spent;
import io.raftoral.agents.TenantBudget;
import io.raftoral.agents.ToolCalls;
import io.raftoral.spring.boot.WorkflowArgumentCustomizer;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.RunLimits;
import io.raftoral.workflow.WorkflowInterceptor;
import io.raftoral.workflow.WorkflowType;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import org.springframework.ai.chat.client.ChatClient;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Condition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;
import org.springframework.core.type.AnnotatedTypeMetadata;
import org.springframework.util.unit.DataSize;

/**
 * Auto-configures durable Spring AI chat clients, models and memories for the constructors of
 * workflow classes.
 */
@AutoConfiguration(
    afterName = {
      "org.springframework.boot.micrometer.observation.autoconfigure.ObservationAutoConfiguration",
      "io.raftoral.spring.boot.RaftoralTracingAutoConfiguration"
    })
@ConditionalOnClass(ChatClient.class)
@ConditionalOnBooleanProperty(name = "raftoral.enabled", matchIfMissing = true)
@EnableConfigurationProperties(RaftoralAiProperties.class)
public final class RaftoralAiAutoConfiguration {
  /** Keeps runs that failed together from retrying together. */
  private static final double JITTER = 0.2;

  @Bean
  @ConditionalOnMissingBean
  DurableChat raftoralDurableChat(
      RaftoralAiProperties properties,
      ObjectProvider<RaftoralClient> client,
      ObjectProvider<Consumer<ModelAnswer>> listeners,
      ObjectProvider<MediaStore> stores,
      Environment environment) {
    RetryPolicy retry =
        new RetryPolicy(
            properties.attempts(),
            properties.backoff(),
            properties.maxBackoff(),
            List.of(),
            List.of(),
            JITTER);
    RaftoralAiProperties.TenantSettings tenant = properties.budget().tenant();
    TenantBudget tenantBudget =
        tenant.limit().equals(Budget.UNLIMITED)
            ? null
            : new TenantBudget(tenant.limit(), tenant.period(), tenant.header(), client::getObject);
    Budgets budgets =
        new Budgets(properties.knownPrices(), properties.budget().run().limit(), tenantBudget);
    ModelCalls calls =
        new ModelCalls(retry, properties.timeout())
            .withBudgets(budgets)
            .withListener(answer -> listeners.orderedStream().forEach(each -> each.accept(answer)));
    MediaStore store = stores.getIfAvailable();
    String directory = properties.media().directory();
    if (store == null && directory != null && !directory.isBlank()) {
      store = MediaStore.directory(Path.of(directory));
    }
    int maxPayloadBytes =
        Binder.get(environment)
            .bind("raftoral.limits.payload", DataSize.class)
            .map(size -> Math.toIntExact(size.toBytes()))
            .orElseGet(RunLimits.DEFAULT::maxPayloadBytes);
    LargeMedia media = (store == null ? calls : calls.withMedia(store, maxPayloadBytes)).media();
    return new DurableChat(
        new ModelCalls(
            calls.retry(),
            calls.timeout(),
            budgets,
            calls.listener(),
            media.withCodecOf(client::getIfAvailable)),
        new ToolCalls(properties.repeatableTools()),
        properties.stream());
  }

  /** Lets the application store and read the large content that it exchanges with runs. */
  @Bean
  @ConditionalOnMissingBean
  LargeMedia raftoralLargeMedia(DurableChat durable) {
    return durable.models().media();
  }

  /** Registers the workflow that accumulates each tenant's model usage. */
  @Bean
  @Conditional(TenantsHaveBudgets.class)
  WorkflowType<TenantBudget.Account, Spent> raftoralSpending() {
    return TenantBudget.SPENDING;
  }

  /** Matches if any tenant budget is configured. */
  static final class TenantsHaveBudgets implements Condition {
    @Override
    public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
      return Binder.get(context.getEnvironment())
          .bind("raftoral.ai.budget.tenant", Bindable.mapOf(String.class, String.class))
          .isBound();
    }
  }

  /** Adds the cost metric if Micrometer is on the class path. */
  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(MeterRegistry.class)
  static class Meters {
    @Bean
    CostMeter raftoralCostMeter(ObjectProvider<MeterRegistry> registry) {
      return new CostMeter(registry);
    }
  }

  /**
   * A fallback registry, without which models do not report their calls. It does not enable
   * workflow tracing, because that auto-configuration has already run.
   */
  @Bean
  @ConditionalOnMissingBean
  ObservationRegistry raftoralObservationRegistry() {
    ObservationRegistry registry = ObservationRegistry.create();
    registry.observationConfig().observationPredicate(new WorkflowObservations());
    return registry;
  }

  @Bean
  static ForeignCalls.InRegistries raftoralForeignCalls(ObjectProvider<DurableChat> durable) {
    return new ForeignCalls.InRegistries(new ForeignCalls(() -> durable.getObject().models()));
  }

  @Bean
  WorkflowInterceptor raftoralForeignCallsAtEnd(ForeignCalls.InRegistries foreign) {
    return foreign.handler().endOfEffects();
  }

  @Bean
  ObservationPredicate raftoralWorkflowObservations() {
    return new WorkflowObservations();
  }

  @Bean
  WorkflowArgumentCustomizer raftoralChatArguments(DurableChat durable) {
    return new ChatArguments(durable);
  }
}
