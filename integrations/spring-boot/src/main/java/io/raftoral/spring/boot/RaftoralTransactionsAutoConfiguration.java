package io.raftoral.spring.boot;

import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.raftoral.transactions.OutboxInspection;
import io.raftoral.transactions.StartDispatcher;
import io.raftoral.transactions.StartMetrics;
import io.raftoral.transactions.Transactions;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.ValueCodec;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.BeanCreationException;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Role;
import org.springframework.core.env.Environment;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.transaction.PlatformTransactionManager;

/**
 * Auto-configures transactional steps and the transactional outbox for an application with a single
 * database, and dispatches the outboxes of its own {@link Transactions} beans.
 */
@AutoConfiguration(
    after = RaftoralAutoConfiguration.class,
    afterName = {
      "org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration",
      "org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration",
      "org.springframework.boot.hibernate.autoconfigure.HibernateJpaAutoConfiguration",
      "org.springframework.boot.micrometer.metrics.autoconfigure.CompositeMeterRegistryAutoConfiguration"
    })
@ConditionalOnClass({Transactions.class, ConnectionHolder.class, PlatformTransactionManager.class})
@ConditionalOnBean({RaftoralClient.class, DataSource.class, PlatformTransactionManager.class})
@EnableConfigurationProperties(TransactionsProperties.class)
public final class RaftoralTransactionsAutoConfiguration {

  @Bean
  @ConditionalOnMissingBean
  @ConditionalOnSingleCandidate(PlatformTransactionManager.class)
  Transactions raftoralTransactions(
      DataSource database,
      PlatformTransactionManager manager,
      TransactionsProperties properties,
      ObjectProvider<RaftoralProperties> node,
      ObjectProvider<ValueCodec> codec,
      Environment environment) {
    Transactions plain =
        Transactions.of(
                SpringTransactionScope.target(database),
                new SpringTransactionScope(manager, database))
            .withIsolation(properties.isolation().value());
    RaftoralProperties settings = node.getIfAvailable();
    if (settings != null) {
      plain = plain.withMaxPayloadBytes(Math.toIntExact(settings.limits().payload().toBytes()));
    }
    // Set the cluster name now: the application may write workflow starts to the outbox before the
    // dispatcher has learned that name from the cluster.
    String cluster = clusterName(environment);
    if (!cluster.isBlank()) {
      plain = plain.withCluster(cluster);
    }
    ValueCodec valueCodec = codec.getIfAvailable();
    Transactions transactions = valueCodec == null ? plain : plain.withValueCodec(valueCodec);
    if (properties.createTables()) {
      transactions.createTables();
    }
    return transactions;
  }

  private static String clusterName(Environment environment) {
    String configured = environment.getProperty("raftoral.cluster", "");
    return configured.isBlank()
        ? environment.getProperty("spring.application.name", "")
        : configured;
  }

  @Bean
  @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
  static IsolationCheck raftoralIsolationCheck() {
    return new IsolationCheck();
  }

  /** Dispatches workflow starts from the transactional outbox. */
  @Bean
  @ConditionalOnBean(Transactions.class)
  Starts raftoralStarts(
      ObjectProvider<Transactions> transactions,
      RaftoralClient client,
      ListableBeanFactory beans,
      Environment environment,
      ObjectProvider<StartsListener> listeners) {
    Transactions primary = transactions.getIfUnique();
    return new Starts(
        primary == null ? transactions.stream().toList() : availableBeans(primary, beans),
        primary,
        clusterName(environment),
        client,
        beans.getBeanNamesForType(RaftoralClient.class).length > 1,
        listeners);
  }

  /** Next to a primary bean, a prototype or lazy one may be impossible to create at startup. */
  private static List<Transactions> availableBeans(
      Transactions primary, ListableBeanFactory beans) {
    List<Transactions> available = new ArrayList<>(List.of(primary));
    for (String name :
        BeanFactoryUtils.beanNamesForTypeIncludingAncestors(
            beans, Transactions.class, false, true)) {
      try {
        if (beans.getBean(name) instanceof Transactions bean) {
          available.add(bean);
        }
      } catch (BeanCreationException unavailable) {
        LoggerFactory.getLogger(Starts.class)
            .warn(
                "The starts of the Transactions bean {} are not sent automatically, because it cannot be created yet. Call its dispatch method yourself",
                name,
                unavailable);
      }
    }
    return available;
  }

  /** Called when the dispatchers have started. */
  interface StartsListener {
    void started(List<StartDispatcher> starts);
  }

  /** Meters, if the application has a registry. */
  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(MeterRegistry.class)
  @ConditionalOnBean(MeterRegistry.class)
  static class MetricsConfiguration {
    @Bean
    StartsListener raftoralStartMetrics(MeterRegistry registry) {
      List<Meter> bound = new ArrayList<>();
      return starts -> {
        // After a restart, the registry would keep the meters of the closed dispatchers.
        bound.forEach(registry::remove);
        bound.clear();
        List<Meter> others = registry.getMeters();
        new StartMetrics(starts).bindTo(registry);
        registry.getMeters().stream()
            .filter(each -> each.getId().getName().startsWith("raftoral.transactions.starts."))
            .filter(each -> !others.contains(each))
            .forEach(bound::add);
      };
    }
  }

  /**
   * Starts the outbox dispatchers after the node has started, and stops them before the node stops.
   */
  static final class Starts implements SmartLifecycle, HealthProblems {
    private final List<Transactions> databases;
    private final @Nullable Transactions primary;
    private final String cluster;
    private final RaftoralClient client;
    private final boolean severalClients;
    private final ObjectProvider<StartsListener> listeners;
    private final List<StartDispatcher> dispatchers = new ArrayList<>();

    Starts(
        List<Transactions> databases,
        @Nullable Transactions primary,
        String cluster,
        RaftoralClient client,
        boolean severalClients,
        ObjectProvider<StartsListener> listeners) {
      this.databases = databases;
      this.primary = primary;
      this.cluster = cluster;
      this.client = client;
      this.severalClients = severalClients;
      this.listeners = listeners;
    }

    @Override
    public synchronized void start() {
      if (dispatchers.isEmpty()) {
        List<Transactions> served = new ArrayList<>();
        for (Transactions each : databases) {
          if (served.stream().noneMatch(other -> OutboxInspection.shareOutbox(each, other))
              && belongsToCluster(each)) {
            served.add(each);
            dispatchers.add(each.dispatch(client));
          }
        }
        listeners.forEach(each -> each.started(dispatchers));
      }
    }

    private boolean belongsToCluster(Transactions database) {
      String name = OutboxInspection.clusterName(database);
      // Next to a primary bean, a released application may dispatch an unnamed one to another
      // cluster.
      if (primary != null && OutboxInspection.shareOutbox(database, primary)
          || (name.isEmpty() ? primary == null && !severalClients : name.equals(cluster))) {
        return true;
      }
      LoggerFactory.getLogger(Starts.class)
          .warn(
              "The starts of a Transactions bean that is not primary are not sent automatically, because it names {}. Define it with withCluster and the value of raftoral.cluster, or call its dispatch method yourself",
              name.isEmpty() ? "no cluster" : "cluster " + name);
      return false;
    }

    @Override
    public synchronized void stop() {
      dispatchers.forEach(StartDispatcher::close);
      dispatchers.clear();
    }

    @Override
    public synchronized Map<String, String> problems() {
      long failed = dispatchers.stream().mapToLong(each -> each.counts().failed()).sum();
      return failed == 0
          ? Map.of()
          : Map.of(
              "failed-starts",
              "the cluster has rejected "
                  + failed
                  + " of the outbox's starts and signals; Transactions.failedStarts() has the reasons");
    }

    @Override
    public synchronized boolean isRunning() {
      return !dispatchers.isEmpty();
    }

    @Override
    public int getPhase() {
      return NodeLifecycle.PHASE + 1;
    }
  }
}
