package io.raftoral.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.raftoral.transactions.Transactions;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.WorkflowType;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.Lifecycle;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** An application with one {@link Transactions} bean for each of its databases. */
class TwoDatabasesTest {
  private static final WorkflowType<String, String> ECHO =
      WorkflowType.of("echo", 1, String.class, String.class, (_, input) -> input);
  private static final List<String> NAMES = List.of("orders", "billing");

  @ParameterizedTest
  @ValueSource(strings = {"none", "orders"})
  void theStartsOfEveryDatabaseAreSentAndCounted(String primary, @TempDir Path directory) {
    MeterRegistry meters = new SimpleMeterRegistry();
    try (RaftoralNode node =
        Raftoral.node("n1")
            .cluster("shop")
            .listen("127.0.0.1:0")
            .peers("n1=127.0.0.1:0")
            .dataDir(directory)
            .register(ECHO)
            .start()) {
      ApplicationContextRunner application =
          new ApplicationContextRunner()
              .withPropertyValues("raftoral.cluster=shop")
              .withConfiguration(AutoConfigurations.of(RaftoralTransactionsAutoConfiguration.class))
              .withBean(
                  RaftoralTransactionsAutoConfiguration.StartsListener.class,
                  () -> dispatchers -> assertThat(dispatchers).hasSameSizeAs(NAMES))
              .withBean(MeterRegistry.class, () -> meters)
              .withBean(RaftoralClient.class, node::client);
      for (String name : NAMES) {
        DataSource database =
            new DriverManagerDataSource("jdbc:h2:mem:" + name + primary + ";DB_CLOSE_DELAY=-1");
        PlatformTransactionManager manager = new JdbcTransactionManager(database);
        Transactions unnamed =
            Transactions.of(database, new SpringTransactionScope(manager, database));
        Transactions transactions =
            primary.equals("none") || primary.equals(name) ? unnamed : unnamed.withCluster("shop");
        transactions.createTables();
        new TransactionTemplate(manager)
            .executeWithoutResult(_ -> {
              unnamed.start("echo", name, '"' + name + '"');
              transactions.start("echo", "undecodable " + name, "[]");
            });
        application =
            application
                .withBean(name + "Database", DataSource.class, () -> database)
                .withBean(
                    name + "Patient",
                    Transactions.class,
                    () -> transactions.withPatience(Duration.ofHours(1)))
                .withBean(name + "Manager", PlatformTransactionManager.class, () -> manager)
                .withBean(
                    name,
                    Transactions.class,
                    () -> transactions,
                    bean -> bean.setPrimary(name.equals(primary)));
      }

      if (!primary.equals("none")) {
        Supplier<Transactions> unavailable =
            () -> {
              throw new IllegalStateException("not available at startup");
            };
        application =
            application
                .withBean(
                    "archive", Transactions.class, unavailable, bean -> bean.setLazyInit(true))
                .withBean(
                    "tenant", Transactions.class, unavailable, bean -> bean.setScope("prototype"));
      }

      application.run(context -> {
        assertThat(context).hasNotFailed();
        await()
            .atMost(Duration.ofMinutes(1))
            .until(() ->
                node.client().stream(RunFilter.ALL).count() == 2
                    && meters.get("raftoral.transactions.starts.failed").gauge().value() == 2);
        for (String name : NAMES) {
          assertThat(node.client().handle(name, String.class).result()).isEqualTo(name);
        }

        // A test's simulated cluster restarts the dispatchers, and the meters follow the new ones.
        Lifecycle dispatchers = context.getBean("raftoralStarts", Lifecycle.class);
        dispatchers.stop();
        context
            .getBean(NAMES.getFirst(), Transactions.class)
            .discardFailedStarts("undecodable " + NAMES.getFirst());
        dispatchers.start();
        await()
            .atMost(Duration.ofMinutes(1))
            .until(() -> meters.get("raftoral.transactions.starts.failed").gauge().value() == 1);
      });
    }
  }
}
