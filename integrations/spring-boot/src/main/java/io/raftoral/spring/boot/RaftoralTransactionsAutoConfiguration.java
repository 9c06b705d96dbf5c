package io.raftoral.spring.boot;

import io.micrometer.core.instrument.MeterRegistry;
import io.raftoral.transactions.StartDispatcher;
import io.raftoral.transactions.StartMetrics;
import io.raftoral.transactions.Transactions;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.ValueCodec;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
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
 * database.
 */
@AutoConfiguration(
    after = RaftoralAutoConfiguration.class,
    afterName = {
      "org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration",
      "org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration",
      "org.springframework.boot.hibernate.autoconfigure.HibernateJpaAutoConfiguration",
      "org.springframework.boot.micrometer.metrics.autoconfigure.CompositeMeterRegistryAutoConfiguration",
      // The names of the same classes in Spring Boot 3.
      "org.springframework.boot.autoconfigure.jdbc.DataSourceAutoConfiguration",
      "org.springframework.boot.autoconfigure.jdbc.DataSourceTransactionManagerAutoConfiguration",
      "org.springframework.boot.autoconfigure.orm.jpa.HibernateJpaAutoConfiguration",
      "org.springframework.boot.actuate.autoconfigure.metrics.CompositeMeterRegistryAutoConfiguration"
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
      ObjectProvider<ValueCodec> codec,
      Environment environment) {
    Transactions plain =
        Transactions.of(
                SpringTransactionScope.target(database),
                new SpringTransactionScope(manager, database))
            .withIsolation(properties.isolation().value());
    // Set the cluster name now: the application may write workflow starts to the outbox before the
    // dispatcher has learned that name from the cluster.
    String configured = environment.getProperty("raftoral.cluster", "");
    String cluster =
        configured.isBlank() ? environment.getProperty("spring.application.name", "") : configured;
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

  @Bean
  @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
  static IsolationCheck raftoralIsolationCheck() {
    return new IsolationCheck();
  }

  /** Dispatches workflow starts from the transactional outbox. */
  @Bean
  @ConditionalOnBean(Transactions.class)
  Starts raftoralStarts(
      Transactions transactions, RaftoralClient client, ObjectProvider<StartsListener> listeners) {
    return new Starts(transactions, client, listeners);
  }

  /** Called for each new dispatcher. */
  interface StartsListener {
    void started(StartDispatcher starts);
  }

  /** Meters, if the application has a registry. */
  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(MeterRegistry.class)
  @ConditionalOnBean(MeterRegistry.class)
  static class MetricsConfiguration {
    @Bean
    StartsListener raftoralStartMetrics(MeterRegistry registry) {
      return starts -> new StartMetrics(starts).bindTo(registry);
    }
  }

  /**
   * Starts the outbox dispatcher after the node has started, and stops it before the node stops.
   */
  static final class Starts implements SmartLifecycle {
    private final Transactions transactions;
    private final RaftoralClient client;
    private final ObjectProvider<StartsListener> listeners;
    private @Nullable StartDispatcher dispatcher;

    Starts(
        Transactions transactions,
        RaftoralClient client,
        ObjectProvider<StartsListener> listeners) {
      this.transactions = transactions;
      this.client = client;
      this.listeners = listeners;
    }

    @Override
    public synchronized void start() {
      if (dispatcher == null) {
        StartDispatcher started = transactions.dispatch(client);
        dispatcher = started;
        listeners.forEach(each -> each.started(started));
      }
    }

    @Override
    public synchronized void stop() {
      if (dispatcher != null) {
        dispatcher.close();
        dispatcher = null;
      }
    }

    @Override
    public synchronized boolean isRunning() {
      return dispatcher != null;
    }

    @Override
    public int getPhase() {
      return NodeLifecycle.PHASE + 1;
    }
  }
}
