package io.raftoral.transactions;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import io.raftoral.transport.testing.DatabaseServer;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.EffectCounts;
import io.raftoral.workflow.EffectProgress;
import java.sql.Connection;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests transactional steps on a real server, with pooled connections, disconnects and server
 * crashes.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class ServerOnceContract extends OnceContract {
  private final DatabaseServer server;
  private final HikariDataSource pool;

  ServerOnceContract(DatabaseServer server) {
    this.server = server;
    pool = Pools.of(server, 12);
  }

  /** Returns SQL that terminates the connection with an ID from {@link #connectionIdQuery}. */
  abstract String terminateSql(long number);

  /** Returns a query for the current connection's ID. */
  abstract String connectionIdQuery();

  /** Returns SQL that sets the statement timeout of new connections. Zero disables it. */
  abstract String statementTimeoutSql(int ms);

  /** Returns a query for the number of sessions that are updating {@code accounts}. */
  abstract String runningUpdatesQuery();

  @Override
  DataSource source() {
    return pool;
  }

  @AfterAll
  void stop() {
    pool.close();
    server.close();
  }

  private int runsUntilCommitted(TransactionBody<@Nullable Void, RuntimeException> inFirstRun) {
    Database database = new Database(pool);
    Transactions transactions = Transactions.of(pool);
    EffectContext effect =
        new EffectContext(
            "o-2",
            "cut",
            1,
            "cut",
            "shop/o-2/1/" + System.nanoTime(),
            1,
            "n1",
            EffectProgress.NONE,
            "",
            Map.of(),
            true,
            EffectCounts.NONE);
    AtomicInteger runs = new AtomicInteger();
    int outcome =
        transactions.<Integer, RuntimeException>step(
            effect,
            Integer.class,
            connection -> {
              Database.update(connection, "INSERT INTO payments VALUES ('o-2', 1)");
              if (runs.incrementAndGet() == 1) {
                inFirstRun.run(connection);
                Database.update(connection, "INSERT INTO payments VALUES ('never', 1)");
              }
              return runs.get();
            });
    assertThat(database.number("SELECT count(*) FROM payments")).isEqualTo(1);
    return outcome;
  }

  @Test
  void aConnectionThatIsCutInAStepIsReplaced() {
    Database administrator = new Database(pool);
    assertThat(
            runsUntilCommitted(connection -> {
              administrator.execute(terminateSql(Database.read(connection, connectionIdQuery())));
              return null;
            }))
        .isEqualTo(2);
  }

  @Test
  void aServerThatDiesInAStepIsWaitedFor() {
    assertThat(
            runsUntilCommitted(connection -> {
              server.kill();
              server.launch();
              return null;
            }))
        .isEqualTo(2);
  }

  @Test
  void waitingForAnotherNodeOutlastsTheStatementTimeout() throws Exception {
    Database administrator = new Database(pool);
    administrator.execute(statementTimeoutSql(100));
    try (HikariDataSource limited = Pools.of(server, 2)) {
      waitsForAnotherNodeBeyondTimeouts(limited);
    } finally {
      administrator.execute(statementTimeoutSql(0));
      // Connections that the pool opened meanwhile would keep the timeout.
      pool.getHikariPoolMXBean().softEvictConnections();
    }
  }

  /** A timeout interrupts the side effect's virtual thread, which closes its socket. */
  @ParameterizedTest
  @ValueSource(strings = {"first attempt", "retry", "inTransaction"})
  void anInterruptedTransactionLeavesNoSessionWaitingForALock(String kind) throws Exception {
    Database database = new Database(pool);
    Transactions transactions = Transactions.of(pool);
    TransactionBody<Integer, RuntimeException> withdraw =
        connection -> {
          Database.update(connection, "UPDATE accounts SET cents = cents - 1 WHERE name = 'ann'");
          return 1;
        };
    FutureTask<Integer> attempt =
        new FutureTask<>(() ->
            kind.equals("inTransaction")
                ? transactions.inTransaction(withdraw)
                : transactions.step(
                    effect("shop/locked/1/" + kind, kind.equals("retry")),
                    Integer.class,
                    withdraw));
    try (Connection lockHolder = pool.getConnection()) {
      lockHolder.setAutoCommit(false);
      withdraw.run(lockHolder);
      Thread thread = Thread.startVirtualThread(attempt);
      await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> database.number(runningUpdatesQuery()) == 1);

      thread.interrupt();

      assertThatThrownBy(attempt::get).hasCauseInstanceOf(TransactionFailedException.class);
      await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> database.number(runningUpdatesQuery()) == 0);
      lockHolder.commit();
    }
    assertThat(database.number("SELECT cents FROM accounts WHERE name = 'ann'")).isEqualTo(999);
  }
}
