package io.raftoral.spring.boot.transactions;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftoral.spring.boot.transactions.BankApplication.Accounts;
import io.raftoral.spring.boot.transactions.BankApplication.Effects;
import io.raftoral.transactions.Transactions;
import io.raftoral.transport.testing.DatabaseServer;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.WorkflowHandle;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Tests shared by every database server and Spring transaction manager. */
@Timeout(120)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class SpringDatabaseContract {
  /** Leaves the application with a {@code JdbcTransactionManager}. */
  static final String WITHOUT_JPA =
      "spring.autoconfigure.exclude=org.springframework.boot.hibernate.autoconfigure.HibernateJpaAutoConfiguration,"
          + "org.springframework.boot.data.jpa.autoconfigure.DataJpaRepositoriesAutoConfiguration";

  static final String AUTO_COMMIT_OFF = "spring.datasource.hikari.auto-commit=false";

  private final List<AutoCloseable> resources = new ArrayList<>();
  private final String[] properties;
  private RaftoralClient client;
  private Effects effects;
  private Accounts accounts;

  Transactions transactions;
  JdbcClient jdbc;
  TransactionTemplate template;

  SpringDatabaseContract(String... properties) {
    this.properties = properties;
  }

  /** Starts the server that the application connects to. */
  abstract DatabaseServer startServer();

  final <R extends AutoCloseable> R closedLater(R resource) {
    resources.addFirst(resource);
    return resource;
  }

  @BeforeAll
  void startApplication(@TempDir Path directory) {
    DatabaseServer server = closedLater(startServer());
    ConfigurableApplicationContext context =
        closedLater(
            new SpringApplicationBuilder(BankApplication.class)
                .properties(
                    "raftoral.cluster=bank",
                    "raftoral.transactions.create-tables=true",
                    "raftoral.transactions.isolation=repeatable-read",
                    "spring.datasource.url=" + server.url(),
                    "spring.datasource.username=" + server.user(),
                    "spring.datasource.hikari.maximum-pool-size=12")
                .properties(properties)
                // Arguments take precedence over the configuration file of this module's tests.
                .run("--raftoral.data-dir=" + directory, "--raftoral.peers.n1=127.0.0.1:0"));
    client = context.getBean(RaftoralClient.class);
    effects = context.getBean(Effects.class);
    accounts = context.getBean(Accounts.class);
    transactions = context.getBean(Transactions.class);
    jdbc = context.getBean(JdbcClient.class);
    template = new TransactionTemplate(context.getBean(PlatformTransactionManager.class));
  }

  @AfterAll
  void stop() throws Exception {
    for (AutoCloseable each : resources) {
      each.close();
    }
  }

  @BeforeEach
  void createAccount() {
    execute("DROP TABLE IF EXISTS accounts");
    execute("CREATE TABLE accounts (id int PRIMARY KEY, cents int)");
    execute("INSERT INTO accounts VALUES (1, 100)");
  }

  final void execute(String sql) {
    template.executeWithoutResult(status -> jdbc.sql(sql).update());
  }

  final int queryInt(String query) {
    return template.execute(status -> jdbc.sql(query).query(Integer.class).single());
  }

  /** Runs code as the side effect of a new workflow. */
  final WorkflowHandle<Integer> inEffect(Supplier<Integer> effect) {
    String id = UUID.randomUUID().toString();
    effects.byId().put(id, effect);
    client.start("effect", id, "\"" + id + "\"");
    return client.handle(id, Integer.class);
  }

  /** Records the start of a workflow in the current transaction. */
  final void start(String id) {
    effects.byId().put(id, () -> 1);
    transactions.start("effect", id, "\"" + id + "\"");
  }

  final boolean wasStarted(String id) {
    await()
        .atMost(Duration.ofSeconds(60))
        .until(() -> queryInt("SELECT count(*) FROM raftoral_starts") == 0);
    return client.stream(RunFilter.ALL).anyMatch(run -> run.workflowId().equals(id));
  }

  private static void afterCommit(Runnable hook) {
    TransactionSynchronizationManager.registerSynchronization(
        new TransactionSynchronization() {
          @Override
          public void afterCommit() {
            hook.run();
          }
        });
  }

  @Test
  void thePropertySetsTheIsolationLevel() {
    assertThat(
            inEffect(() -> transactions.once(Integer.class, Connection::getTransactionIsolation))
                .result())
        .isEqualTo(Connection.TRANSACTION_REPEATABLE_READ);
  }

  @Test
  void onlyOneOfEightConcurrentWithdrawalsSucceeds() {
    Transactions serializable = transactions.withIsolation(Connection.TRANSACTION_SERIALIZABLE);
    CountDownLatch balanceChecks = new CountDownLatch(8);
    Runnable awaitOthers =
        () -> {
          balanceChecks.countDown();
          await()
              .atMost(Duration.ofSeconds(60))
              .pollDelay(Duration.ZERO)
              .until(() -> balanceChecks.getCount() == 0);
        };
    List<WorkflowHandle<Integer>> runs = new ArrayList<>();
    for (int i = 0; i < 8; i++) {
      runs.add(
          inEffect(() ->
              serializable.once(Integer.class, connection -> accounts.withdraw(100, awaitOthers))));
    }
    assertThat(runs.stream().mapToInt(WorkflowHandle::result).sum()).isEqualTo(100);
    assertThat(accounts.balance()).isZero();
  }

  @Test
  void aServiceThatNeedsAStricterIsolationLevelIsRejected() {
    assertThatThrownBy(() ->
            inEffect(() ->
                    transactions.once(
                        Integer.class, connection -> accounts.withdraw(100, () -> {})))
                .result())
        .hasMessageContaining(
            "Accounts.withdraw requires isolation level SERIALIZABLE, but joins a transaction at REPEATABLE READ");
    assertThat(accounts.balance()).isEqualTo(100);
  }

  @Test
  void anIsolationMismatchFailsTheTransactionEvenIfTheBodyCatchesIt() {
    assertThatThrownBy(() ->
            transactions.inTransaction(connection -> {
              try {
                return accounts.withdraw(100, () -> {});
              } catch (ConfigurationException caught) {
                return 0;
              }
            }))
        .hasMessageContaining("requires isolation level SERIALIZABLE");
  }

  @Test
  void weakerLevelsAndSeparateTransactionsAreAllowed() {
    assertThat(
            inEffect(() ->
                    transactions.once(
                        Integer.class, connection -> accounts.audit() + accounts.balance()))
                .result())
        .isEqualTo(200);
  }

  @Test
  void aStepWhoseAfterCommitHookThrowsReturnsItsOutcome() {
    WorkflowHandle<Integer> run =
        inEffect(() ->
            transactions.once(
                Integer.class,
                connection -> {
                  afterCommit(() -> {
                    throw new IllegalStateException("the mail server is down");
                  });
                  return jdbc.sql("UPDATE accounts SET cents = cents + 1").update();
                }));
    assertThat(run.result()).isEqualTo(1);
    assertThat(accounts.balance()).isEqualTo(101);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aStartInAHookAfterTheCommitStartsItsWorkflow(boolean afterCompletion) {
    String id = "hook-" + afterCompletion;
    template.executeWithoutResult(status -> {
      jdbc.sql("UPDATE accounts SET cents = 0").update();
      if (afterCompletion) {
        // The phase in which @TransactionalEventListener methods run.
        TransactionSynchronizationManager.registerSynchronization(
            new TransactionSynchronization() {
              @Override
              public void afterCompletion(int outcome) {
                start(id);
              }
            });
      } else {
        afterCommit(() -> start(id));
      }
    });
    assertThat(wasStarted(id)).isTrue();
  }

  @Test
  void aStartNamesTheApplicationsClusterAndRollsBackWithItsTransaction() {
    template.executeWithoutResult(status -> {
      start("rolled-back");
      assertThat(queryInt("SELECT count(*) FROM raftoral_starts WHERE cluster_name = 'bank'"))
          .isEqualTo(1);
      status.setRollbackOnly();
    });
    assertThat(wasStarted("rolled-back")).isFalse();
  }
}
