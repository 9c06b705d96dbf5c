package io.raftoral.transactions;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import io.raftoral.transport.testing.DatabaseServer;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.WorkflowType;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests transactions through PgBouncer. In transaction mode, PgBouncer shares sessions between
 * clients, so nothing may be set on a session.
 */
@Timeout(120)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class PostgresPgBouncerTest {
  private static final int SESSIONS = 4;

  private final List<AutoCloseable> resources = new ArrayList<>();
  private HikariDataSource pool;
  private Database database;
  private Transactions transactions;

  @BeforeAll
  void startServers() {
    DatabaseServer postgres = closedLater(DatabaseServer.postgres());
    try (HikariDataSource direct = Pools.of(postgres, 1)) {
      // Use an isolation level that differs from the dispatcher's and the steps', so that a leak is
      // visible.
      new Database(direct)
          .execute("ALTER ROLE postgres SET default_transaction_isolation = 'repeatable read'");
    }
    pool = closedLater(Pools.of(closedLater(postgres.pgBouncer(SESSIONS)), 10));
    database = new Database(pool);
    transactions = Transactions.of(pool);
    transactions.createTables();
  }

  private <R extends AutoCloseable> R closedLater(R resource) {
    resources.addFirst(resource);
    return resource;
  }

  @AfterAll
  void stopServers() throws Exception {
    for (AutoCloseable each : resources) {
      each.close();
    }
  }

  /** Holds all server sessions at once, and checks that none has a setting of its own. */
  private void assertNoSessionState() throws SQLException {
    List<Connection> heldConnections = new ArrayList<>();
    try {
      for (int i = 0; i < SESSIONS; i++) {
        Connection connection = pool.getConnection();
        heldConnections.add(connection);
        connection.setAutoCommit(false);
        assertThat(
                Database.read(
                    connection,
                    "SELECT count(*) FROM pg_settings WHERE source = 'session' AND name LIKE 'default_transaction%'"))
            .isZero();
        assertThat(connection.getTransactionIsolation())
            .isEqualTo(Connection.TRANSACTION_REPEATABLE_READ);
      }
    } finally {
      for (Connection each : heldConnections) {
        each.close();
      }
    }
  }

  @Test
  void serializableStepsLoseNoIncrement() throws Exception {
    database.execute("CREATE TABLE counter (n int)", "INSERT INTO counter VALUES (0)");
    Transactions serializable = transactions.withIsolation(Connection.TRANSACTION_SERIALIZABLE);
    List<Future<Integer>> levels = new ArrayList<>();
    try (ExecutorService threads = Executors.newFixedThreadPool(8)) {
      for (int i = 0; i < 100; i++) {
        var effect = OnceContract.effect("shop/counter/1/" + i, i % 2 == 0);
        levels.add(
            threads.submit(() ->
                serializable.<Integer, RuntimeException>step(
                    effect,
                    Integer.class,
                    connection -> {
                      Database.update(
                          connection,
                          "UPDATE counter SET n = "
                              + (Database.read(connection, "SELECT n FROM counter") + 1));
                      return connection.getTransactionIsolation();
                    })));
      }
    }
    for (Future<Integer> each : levels) {
      assertThat(each.get()).isEqualTo(Connection.TRANSACTION_SERIALIZABLE);
    }
    assertThat(database.number("SELECT n FROM counter")).isEqualTo(100);
    assertNoSessionState();
  }

  @Test
  void aBodyRaisesTheIsolationOfItsOwnTransactionOnly() throws SQLException {
    assertABodyCanRaiseItsIsolation();
  }

  private void assertABodyCanRaiseItsIsolation() throws SQLException {
    int level =
        transactions.<Integer, RuntimeException>inTransaction(connection -> {
          connection.setTransactionIsolation(Connection.TRANSACTION_SERIALIZABLE);
          return connection.getTransactionIsolation();
        });
    assertThat(level).isEqualTo(Connection.TRANSACTION_SERIALIZABLE);
    assertNoSessionState();
  }

  @Test
  void aDispatcherStartsWorkflowsAndLeavesTheApplicationsIsolationAlone(@TempDir Path directory)
      throws SQLException {
    WorkflowType<Integer, Integer> echo =
        WorkflowType.of("echo", 1, Integer.class, Integer.class, (context, number) -> number);
    AtomicInteger polls = new AtomicInteger();
    try (RaftoralNode node =
            Raftoral.node("n1")
                .listen("127.0.0.1:0")
                .peers("n1=127.0.0.1:0")
                .dataDir(directory)
                .register(echo)
                .start();
        StartDispatcher _ =
            Transactions.of(new FaultySource(pool, polls::incrementAndGet))
                .dispatch(node.client())) {
      transactions.inTransaction(connection -> {
        transactions.start(echo, "bounced", 7);
        return 0;
      });
      await()
          .atMost(Duration.ofSeconds(60))
          .until(() ->
              polls.get() > 5 && database.number("SELECT count(*) FROM raftoral_starts") == 0);
      assertThat(node.client().handle("bounced", Integer.class).result()).isEqualTo(7);
      assertNoSessionState();
    }
  }

  @Test
  void repeatedTimeoutsDoNotAccumulateSessions() throws Exception {
    database.execute("CREATE TABLE stock (n int)", "INSERT INTO stock VALUES (0)");
    try (Connection lockHolder = pool.getConnection()) {
      lockHolder.setAutoCommit(false);
      Database.update(lockHolder, "UPDATE stock SET n = 100");
      for (int attempt = 1; attempt <= 3; attempt++) {
        String update = "UPDATE stock SET n = -" + attempt;
        var effect = OnceContract.effect("shop/stock/1/" + attempt, false);
        FutureTask<Integer> step =
            new FutureTask<>(() ->
                transactions.step(
                    effect,
                    Integer.class,
                    connection -> {
                      Database.update(connection, update);
                      return 1;
                    }));
        Thread thread = Thread.startVirtualThread(step);
        await().atMost(Duration.ofMinutes(1)).until(() -> waitingSessions(update) == 1);
        thread.interrupt();
        assertThatThrownBy(step::get).hasCauseInstanceOf(TransactionFailedException.class);
      }
      await()
          .atMost(Duration.ofMinutes(1))
          .untilAsserted(() -> assertThat(waitingSessions("UPDATE stock%")).isLessThanOrEqualTo(1));
      lockHolder.commit();
    }
    assertThat(database.number("SELECT n FROM stock")).isEqualTo(100);
    assertABodyCanRaiseItsIsolation();
  }

  @Test
  void aBodyMayBeReadOnlyBeforeAndAfterAnInterrupt() throws SQLException {
    TransactionBody<String, RuntimeException> readOnly =
        connection -> {
          connection.setReadOnly(true);
          try (var query = connection.createStatement();
              var row = query.executeQuery("SHOW transaction_read_only")) {
            return row.next() ? row.getString(1) : "";
          }
        };
    assertThat(transactions.inTransaction(readOnly)).isEqualTo("on");
    assertThatThrownBy(() ->
            transactions.inTransaction(_ -> {
              Thread.currentThread().interrupt();
              throw new InterruptedException();
            }))
        .isInstanceOf(InterruptedException.class);
    assertThat(Thread.interrupted()).isTrue();

    assertThat(transactions.inTransaction(readOnly)).isEqualTo("on");
    assertNoSessionState();
  }

  private long waitingSessions(String statement) {
    return database.number(
        "SELECT count(*) FROM pg_stat_activity WHERE wait_event_type = 'Lock' AND query LIKE '"
            + statement
            + "'");
  }
}
