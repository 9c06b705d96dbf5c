package io.raftoral.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.transactions.Transactions;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.WorkflowType;
import java.nio.file.Path;
import java.time.Duration;
import javax.sql.DataSource;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** An application that sends its second database's starts to another cluster, after startup. */
class SecondClusterOutboxTest {
  private static final WorkflowType<String, String> ECHO =
      WorkflowType.of("echo", 1, String.class, String.class, (_, input) -> input);

  @TempDir private Path directory;

  private static final class Database {
    final DataSource source;
    final PlatformTransactionManager manager;
    final Transactions transactions;

    Database(String name) {
      source = new DriverManagerDataSource("jdbc:h2:mem:" + name + ";DB_CLOSE_DELAY=-1");
      manager = new JdbcTransactionManager(source);
      transactions = Transactions.of(source, new SpringTransactionScope(manager, source));
      transactions.createTables();
    }

    void start(String id) {
      new TransactionTemplate(manager)
          .executeWithoutResult(_ -> transactions.start("echo", id, "\"a\""));
    }
  }

  @ParameterizedTest
  @CsvSource({"true, true", "false, true", "true, false"})
  @ExtendWith(OutputCaptureExtension.class)
  void everyStartReachesTheClusterThatTheApplicationChose(
      boolean otherClientIsBean, boolean primary, CapturedOutput log) {
    Database first = new Database("first" + otherClientIsBean + primary);
    String secondName = "second" + otherClientIsBean + primary;
    Database second = new Database(secondName);
    try (RaftoralNode local = node("local");
        RaftoralNode other = node("other")) {
      ApplicationContextRunner application =
          new ApplicationContextRunner()
              .withPropertyValues("raftoral.cluster=local")
              .withConfiguration(AutoConfigurations.of(RaftoralTransactionsAutoConfiguration.class))
              .withBean(DataSource.class, () -> first.source)
              .withBean(PlatformTransactionManager.class, () -> first.manager)
              .withBean("local", RaftoralClient.class, local::client, bean -> bean.setPrimary(true))
              .withBean("second", Transactions.class, () -> second.transactions)
              .withBean(
                  "first",
                  Transactions.class,
                  () -> primary ? first.transactions : first.transactions.withCluster("local"),
                  bean -> bean.setPrimary(primary));
      if (otherClientIsBean) {
        application = application.withBean("other", RaftoralClient.class, other::client);
      }
      application.run(_ -> {
        assertThat(log.getAll()).contains("are not sent automatically", "withCluster");
        new Database(secondName).start("from another process");
        second.start("early");
        first.start("own");
        await().atMost(Duration.ofMinutes(1)).until(() -> runs(local) > 0);
        try (var _ = second.transactions.dispatch(other.client())) {
          second.start("late");
          await().atMost(Duration.ofMinutes(1)).until(() -> runs(local) + runs(other) == 4);
        }
        assertThat(runs(other)).isEqualTo(3);
        assertThat(local.client().handle("own", String.class).result()).isEqualTo("a");
      });
    }
  }

  private static long runs(RaftoralNode node) {
    return node.client().stream(RunFilter.ALL).count();
  }

  private RaftoralNode node(String cluster) {
    return Raftoral.node("n1")
        .cluster(cluster)
        .listen("127.0.0.1:0")
        .peers("n1=127.0.0.1:0")
        .dataDir(directory.resolve(cluster))
        .register(ECHO)
        .start();
  }
}
