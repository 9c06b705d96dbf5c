package io.raftoral.spring.boot;

import io.raftoral.workflow.RaftoralNode;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.SpringBootVersion;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.availability.ApplicationAvailabilityAutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.availability.ApplicationAvailabilityBean;
import org.springframework.boot.availability.LivenessState;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.context.annotation.Bean;
import org.springframework.util.function.SingletonSupplier;

/**
 * Includes the node in the probes of Spring Boot 3. Its health API has other packages than Boot
 * 4's, so this replaces the {@link ApplicationAvailability} that its indicators read.
 */
@AutoConfiguration(
    after = RaftoralAutoConfiguration.class,
    before = ApplicationAvailabilityAutoConfiguration.class)
// Boot 4 has moved this class.
@ConditionalOnClass(name = "org.springframework.boot.autoconfigure.web.ServerProperties")
@ConditionalOnBean({RaftoralNode.class, RaftoralProperties.class})
final class Boot3ProbesAutoConfiguration {
  private static final Logger LOG = LoggerFactory.getLogger(Boot3ProbesAutoConfiguration.class);

  @Bean
  SmartInitializingSingleton raftoralBoot3Warning(ObjectProvider<NodeAvailability> availability) {
    return () ->
        LOG.warn(
            "This Raftoral node runs on Spring Boot {}. The readiness and liveness probes {}. The raftoral health component and the test starter need Spring Boot 4",
            SpringBootVersion.getVersion(),
            availability.getIfAvailable() != null
                ? "include the node"
                : "ignore the node, because management.health.raftoral.enabled is false or the application has its own ApplicationAvailability");
  }

  @Bean
  @ConditionalOnMissingBean(ApplicationAvailability.class)
  @ConditionalOnBooleanProperty(name = "management.health.raftoral.enabled", matchIfMissing = true)
  NodeAvailability applicationAvailability(
      ObjectProvider<RaftoralNode> node, RaftoralProperties properties) {
    return new NodeAvailability(node, properties.health().maxApplyLag());
  }

  static final class NodeAvailability extends ApplicationAvailabilityBean {
    /** Lazy, because the beans that configure the node may depend on this one. */
    private final SingletonSupplier<NodeProbes> probes;

    private final long maxApplyLag;

    NodeAvailability(ObjectProvider<RaftoralNode> node, long maxApplyLag) {
      probes = SingletonSupplier.of(() -> new NodeProbes(node.getObject()));
      this.maxApplyLag = maxApplyLag;
    }

    @Override
    public ReadinessState getReadinessState() {
      ReadinessState state = super.getReadinessState();
      return state == ReadinessState.ACCEPTING_TRAFFIC && probes.obtain().isReady(maxApplyLag)
          ? state
          : ReadinessState.REFUSING_TRAFFIC;
    }

    @Override
    public LivenessState getLivenessState() {
      LivenessState state = super.getLivenessState();
      return state == LivenessState.CORRECT && !probes.obtain().hasFailed()
          ? state
          : LivenessState.BROKEN;
    }
  }
}
