package io.raftoral.transactions;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.zaxxer.hikari.HikariDataSource;
import io.raftoral.simulation.junit.VirtualCluster;
import io.raftoral.transport.testing.DatabaseServer;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.WorkflowType;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mariadb.jdbc.MariaDbDataSource;

/** A body that catches a lock timeout commits completely or not at all. */
@Tag("long")
class MariaDbLockTimeoutTest {
  /** Pays before and after a statement that times out. */
  private static TransactionBody<Integer, SQLException> catching(String blocked) {
    return connection -> {
      Database.update(connection, "INSERT INTO payments VALUES (1)");
      timeOut(connection, blocked);
      Database.update(connection, "INSERT INTO payments VALUES (2)");
      return 2;
    };
  }

  private static void timeOut(Connection connection, String blocked) {
    assertThatThrownBy(() ->
            Database.update(
                connection,
                "SET STATEMENT innodb_lock_wait_timeout = 1, lock_wait_timeout = 1 FOR " + blocked))
        .hasMessageContaining("Lock wait timeout");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void theBodyFailsOnlyIfTheTimeoutHasRolledItBack(boolean rollsBack) throws SQLException {
    try (DatabaseServer server =
            DatabaseServer.mariaDb("--innodb-rollback-on-timeout=" + (rollsBack ? "ON" : "OFF"));
        HikariDataSource pool = Pools.of(server, 5);
        Connection rowHolder = pool.getConnection();
        Connection tableHolder = pool.getConnection()) {
      Database database = new Database(pool);
      Transactions transactions = Transactions.of(pool);
      transactions.createTables();
      database.execute(
          "CREATE TABLE payments (cents int)",
          "CREATE TABLE audits (cents int)",
          "CREATE TABLE accounts (cents int PRIMARY KEY)",
          "INSERT INTO accounts VALUES (1)");
      rowHolder.setAutoCommit(false);
      Database.update(rowHolder, "UPDATE accounts SET cents = 2");
      Database.update(tableHolder, "LOCK TABLES audits WRITE");

      var body = catching("UPDATE accounts SET cents = 3");
      EffectContext effect = OnceContract.effect("shop/o-1/1/1", false);
      if (rollsBack) {
        assertThatThrownBy(() -> transactions.inTransaction(body))
            .hasMessageContaining("nothing was committed");
        assertThatThrownBy(() -> transactions.step(effect, Integer.class, body))
            .hasMessageContaining("ended before its body returned");
      } else {
        assertThat(transactions.inTransaction(body)).isEqualTo(2);
        assertThat(transactions.step(effect, Integer.class, body)).isEqualTo(2);
      }
      assertThat(database.number("SELECT count(*) FROM payments")).isEqualTo(rollsBack ? 0 : 4);

      // The timeout of a table's lock never ends the transaction.
      assertThat(transactions.inTransaction(catching("INSERT INTO audits VALUES (1)")))
          .isEqualTo(2);
      assertThat(database.number("SELECT count(*) FROM payments")).isEqualTo(rollsBack ? 2 : 6);

      // Nothing is lost if the transaction had not begun.
      transactions.inTransaction(connection -> {
        Database.update(connection, "SET @attempts = 2");
        timeOut(connection, "UPDATE accounts SET cents = 3");
        timeOut(connection, "UPDATE accounts SET cents = 3");
        Database.update(connection, "INSERT INTO payments VALUES (3)");
        return 1;
      });
      assertThat(database.number("SELECT count(*) FROM payments")).isEqualTo(rollsBack ? 3 : 7);

      if (rollsBack) {
        // A start begins the transaction without the body's connection.
        assertThatThrownBy(() ->
                transactions.inTransaction(connection -> {
                  transactions.record("order", "o-2", "1", StartOptions.DEFAULT);
                  timeOut(connection, "UPDATE accounts SET cents = 3");
                  return 1;
                }))
            .hasMessageContaining("nothing was committed");
      }
    }
  }

  @Test
  void aBodyThatCatchesTheTimeoutOfAStartCommitsNothing() throws SQLException {
    try (DatabaseServer server =
            DatabaseServer.mariaDb(
                "--innodb-rollback-on-timeout=ON", "--innodb-lock-wait-timeout=0");
        HikariDataSource pool = Pools.of(server, 3);
        Connection holder = pool.getConnection()) {
      Database database = new Database(pool);
      Transactions transactions = Transactions.of(pool);
      transactions.createTables();
      database.execute("CREATE TABLE payments (cents int)");
      holder.setAutoCommit(false);
      Database.update(holder, "DELETE FROM raftoral_starts");

      assertThatThrownBy(() ->
              transactions.inTransaction(connection -> {
                Database.update(connection, "INSERT INTO payments VALUES (1)");
                assertThatThrownBy(() -> transactions.start("order", "o-1", "1"))
                    .hasMessageContaining("Lock wait timeout");
                Database.update(connection, "INSERT INTO payments VALUES (2)");
                return 1;
              }))
          .hasMessageContaining("nothing was committed");
      assertThat(database.number("SELECT count(*) FROM payments")).isZero();
    }
  }

  private static final String BLOCKED = "UPDATE accounts SET cents = 9 WHERE id = 2";

  /** Calls that wait for the locked account, and that leave more for the driver or server to do. */
  private static final Map<String, TransactionBody<?, SQLException>> CALLS =
      Map.of(
          "a batch of statements",
          connection -> {
            try (Statement batch = connection.createStatement()) {
              batch.addBatch(BLOCKED);
              batch.addBatch("INSERT INTO payments VALUES (5)");
              return batch.executeBatch();
            }
          },
          "a batch with an earlier error",
          connection -> {
            try (Statement batch = connection.createStatement()) {
              batch.addBatch("INSERT INTO accounts VALUES (1, 0)");
              batch.addBatch(BLOCKED);
              return batch.executeLargeBatch();
            }
          },
          "a prepared batch",
          connection -> {
            try (PreparedStatement batch =
                connection.prepareStatement("UPDATE accounts SET cents = 9 WHERE id = ?")) {
              for (int id : List.of(2, 1)) {
                batch.setInt(1, id);
                batch.addBatch();
              }
              return batch.executeBatch();
            }
          },
          "a streamed result",
          connection -> {
            try (Statement query = connection.createStatement()) {
              query.setFetchSize(1);
              ResultSet rows = query.executeQuery("SELECT * FROM accounts ORDER BY id FOR UPDATE");
              assertThat(rows.next()).isTrue();
              return rows.next();
            }
          },
          "an updatable result",
          connection -> {
            try (Statement query =
                connection.createStatement(
                    ResultSet.TYPE_SCROLL_INSENSITIVE, ResultSet.CONCUR_UPDATABLE)) {
              ResultSet row = query.executeQuery("SELECT * FROM accounts WHERE id = 2");
              assertThat(row.next()).isTrue();
              row.updateInt("cents", 9);
              row.updateRow();
              return 1;
            }
          });

  @Test
  void aResultThatCannotWaitForLocksIsTheDriversOwn() throws SQLException {
    try (DatabaseServer server = DatabaseServer.mariaDb()) {
      MariaDbDataSource driver = new MariaDbDataSource(server.url());
      driver.setUser(server.user());
      Class<?> type =
          Transactions.of(driver)
              .inTransaction(connection -> {
                try (Statement query = connection.createStatement()) {
                  query.execute("SELECT 1");
                  assertThat(query.getResultSet()).isSameAs(query.getResultSet());
                  return query.getResultSet().getClass();
                }
              });

      assertThat(type.getName()).startsWith("org.mariadb.");
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aBodyCommitsWholeOrNotAtAllWhicheverCallTimesOut(boolean rollsBack) throws SQLException {
    try (DatabaseServer server =
            DatabaseServer.mariaDb(
                "--innodb-rollback-on-timeout=" + (rollsBack ? "ON" : "OFF"),
                "--innodb-lock-wait-timeout=0");
        HikariDataSource pool = Pools.of(server, 5);
        Connection holder = pool.getConnection()) {
      Database database = new Database(pool);
      Transactions transactions = Transactions.of(pool);
      database.execute(
          "CREATE TABLE payments (cents int)",
          "CREATE TABLE notes (cents int) ENGINE = Aria",
          "CREATE TABLE accounts (id int PRIMARY KEY, cents int)",
          "INSERT INTO accounts VALUES (1, 0), (2, 0)");
      holder.setAutoCommit(false);
      Database.update(holder, "UPDATE accounts SET cents = 1 WHERE id = 2");

      SoftAssertions softly = new SoftAssertions();
      for (var call : CALLS.entrySet()) {
        database.execute("DELETE FROM payments");
        Throwable thrown =
            catchThrowable(() ->
                transactions.inTransaction(connection -> {
                  Database.update(connection, "INSERT INTO payments VALUES (1)");
                  assertThatThrownBy(() -> call.getValue().run(connection))
                      .isInstanceOf(SQLException.class);
                  Database.update(connection, "INSERT INTO payments VALUES (2)");
                  return 1;
                }));
        softly
            .assertThat(String.valueOf(thrown))
            .as(call.getKey())
            .contains(rollsBack ? "nothing was committed" : "null");
        softly
            .assertThat(database.number("SELECT count(*) FROM payments WHERE cents < 3"))
            .as(call.getKey())
            .isEqualTo(rollsBack ? 0 : 2);
      }
      softly.assertAll();

      transactions.inTransaction(connection -> {
        try (Statement batch = connection.createStatement()) {
          batch.addBatch("CREATE TABLE notes (cents int)");
          assertThatThrownBy(batch::executeBatch).hasMessageContaining("already exists");
        }
        return 1;
      });

      // None of these is a rollback, although the body also catches a batch's error.
      for (String first :
          List.of(
              "SET TRANSACTION ISOLATION LEVEL SERIALIZABLE",
              "INSERT INTO notes VALUES (1)",
              "TRUNCATE notes",
              "/* reset */ CREATE OR REPLACE TABLE copies (cents int)",
              "CREATE OR REPLACE TEMPORARY TABLE scratch (cents int)")) {
        database.execute("DELETE FROM payments");
        transactions.inTransaction(connection -> {
          Database.update(connection, first);
          Database.update(connection, "INSERT INTO payments VALUES (1)");
          // Aria has no savepoints.
          Savepoint own = first.startsWith("INSERT") ? null : connection.setSavepoint();
          try (Statement batch = connection.createStatement()) {
            batch.addBatch("DELETE FROM payments WHERE cents = 2");
            batch.addBatch("INSERT INTO accounts VALUES (1, 0)");
            assertThatThrownBy(batch::executeBatch).hasMessageContaining("Duplicate");
          }
          if (!rollsBack) {
            assertThatThrownBy(() -> Database.update(connection, BLOCKED))
                .hasMessageContaining("Lock wait timeout");
          }
          if (own != null) {
            connection.rollback(own);
          }
          return 1;
        });
        assertThat(database.number("SELECT count(*) FROM payments")).as(first).isOne();
      }
    }
  }

  @Test
  void aRollbackThatNoCallOfTheBodyRevealsCommitsNothingAndIsNotRetried() {
    try (DatabaseServer server = DatabaseServer.mariaDb();
        HikariDataSource pool = Pools.of(server, 2)) {
      Database database = new Database(pool);
      database.execute("CREATE TABLE t (n int)", "CREATE PROCEDURE undo_all() ROLLBACK");
      AtomicInteger attempts = new AtomicInteger();
      TransactionBody<Integer, RuntimeException> body =
          connection -> {
            Database.update(connection, "INSERT INTO t VALUES (1)");
            Database.update(connection, "CALL undo_all()");
            Database.update(connection, "INSERT INTO t VALUES (2)");
            return attempts.incrementAndGet();
          };
      WorkflowType<String, Integer> type =
          WorkflowType.of(
              "half",
              1,
              String.class,
              Integer.class,
              (context, _) ->
                  context
                      .sideEffect(
                          "write", Integer.class, _ -> Transactions.of(pool).inTransaction(body))
                      .withTimeout(Duration.ofMinutes(1))
                      .call());
      VirtualCluster.of(1)
          .register(type)
          .effectsMayBlock()
          .run(cluster ->
              assertThatThrownBy(cluster.start(type, "h", "")::result)
                  .hasMessageContaining("OutcomeUnknownException"));
      assertThat(attempts).hasValue(1);
      assertThat(database.number("SELECT count(*) FROM t")).isZero();
    }
  }
}
