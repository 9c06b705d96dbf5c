package io.raftoral.transactions;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.transport.testing.DatabaseServer;
import java.sql.SQLException;
import java.sql.Savepoint;
import org.junit.jupiter.api.Test;

class PostgresStartsTest extends ServerStartsContract {
  PostgresStartsTest() {
    super(DatabaseServer.postgres());
  }

  @Test
  void aCaughtDuplicateKeyFailsTheTransactionUnlessItIsRolledBackToASavepoint() {
    Transactions transactions = Transactions.of(source());
    Database database = new Database(source());
    database.execute("ALTER TABLE orders ADD PRIMARY KEY (id)", "INSERT INTO orders VALUES ('o-1')");
    assertThatThrownBy(() -> transactions.inTransaction(startAndCatchDuplicate(transactions, false)))
        .isInstanceOf(TransactionFailedException.class)
        .hasMessageContaining("nothing was committed");
    assertThat(database.number("SELECT count(*) FROM raftoral_starts")).isZero();
    assertThat(transactions.inTransaction(startAndCatchDuplicate(transactions, true))).isEqualTo("23505");
    assertThat(database.number("SELECT count(*) FROM raftoral_starts")).isEqualTo(1);
  }

  private static TransactionBody<String, RuntimeException> startAndCatchDuplicate(Transactions transactions, boolean recover) {
    return connection -> {
      transactions.start("double", "duplicate", "1");
      Savepoint before = connection.setSavepoint();
      try {
        Database.update(connection, "INSERT INTO orders VALUES ('o-1')");
        return "inserted";
      } catch (SQLException duplicate) {
        if (recover) {
          connection.rollback(before);
        }
        return duplicate.getSQLState();
      }
    };
  }
}
