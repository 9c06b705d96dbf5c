package io.raftoral.transactions;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import io.raftoral.transport.testing.DatabaseServer;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.StartOptions;
import java.sql.Connection;
import java.sql.SQLException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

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
    assertThatThrownBy(
            () ->
                Database.update(
                    connection,
                    "SET STATEMENT innodb_lock_wait_timeout = 1, lock_wait_timeout = 1 FOR "
                        + blocked))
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
      transactions.inTransaction(
          connection -> {
            Database.update(connection, "SET @attempts = 2");
            timeOut(connection, "UPDATE accounts SET cents = 3");
            timeOut(connection, "UPDATE accounts SET cents = 3");
            Database.update(connection, "INSERT INTO payments VALUES (3)");
            return 1;
          });
      assertThat(database.number("SELECT count(*) FROM payments")).isEqualTo(rollsBack ? 3 : 7);

      if (rollsBack) {
        // A start begins the transaction without the body's connection.
        assertThatThrownBy(
                () ->
                    transactions.inTransaction(
                        connection -> {
                          transactions.record("order", "o-2", "1", StartOptions.DEFAULT);
                          timeOut(connection, "UPDATE accounts SET cents = 3");
                          return 1;
                        }))
            .hasMessageContaining("nothing was committed");
      }
    }
  }
}
