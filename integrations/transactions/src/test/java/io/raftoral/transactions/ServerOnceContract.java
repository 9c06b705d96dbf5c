package io.raftoral.transactions;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import io.raftoral.transport.testing.DatabaseServer;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.EffectProgress;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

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
            EffectProgress.NONE);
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
            runsUntilCommitted(
                connection -> {
                  administrator.execute(
                      terminateSql(Database.read(connection, connectionIdQuery())));
                  return null;
                }))
        .isEqualTo(2);
  }

  @Test
  void aServerThatDiesInAStepIsWaitedFor() {
    assertThat(
            runsUntilCommitted(
                connection -> {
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
}
