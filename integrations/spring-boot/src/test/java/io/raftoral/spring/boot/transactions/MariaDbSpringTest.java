package io.raftoral.spring.boot.transactions;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.transactions.TransactionFailedException;
import io.raftoral.transport.testing.DatabaseServer;
import io.raftoral.workflow.OutcomeUnknownException;
import io.raftoral.workflow.WorkflowHandle;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.UnexpectedRollbackException;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * Runs the shared Spring transaction tests on MariaDB, with a {@code JdbcTransactionManager} and
 * auto-commit off.
 */
@Tag("long")
class MariaDbSpringTest extends SpringDatabaseContract {
  private static final String BLOCKED =
      "SET STATEMENT innodb_lock_wait_timeout = 0 FOR UPDATE accounts SET cents = 0 WHERE id = 1";

  @SuppressWarnings("NullAway.Init")
  private DatabaseServer server;

  MariaDbSpringTest() {
    super(WITHOUT_JPA, AUTO_COMMIT_OFF);
  }

  @Override
  DatabaseServer startServer() {
    server = DatabaseServer.mariaDb("--innodb-rollback-on-timeout=ON");
    return server;
  }

  @Test
  void anErrorSignalledByATriggerFailsOnce() {
    execute(
        "CREATE TRIGGER frozen BEFORE UPDATE ON accounts FOR EACH ROW SIGNAL SQLSTATE '45000' SET MESSAGE_TEXT = 'frozen'");
    AtomicInteger runs = new AtomicInteger();
    WorkflowHandle<Integer> run =
        inEffect(() ->
            transactions.once(
                Integer.class,
                connection ->
                    jdbc.sql("UPDATE accounts SET cents = ?")
                        .param(runs.incrementAndGet())
                        .update()));
    assertThatThrownBy(run::result).hasMessageContaining("frozen");
    assertThat(runs).hasValue(1);
  }

  private int openAccount(int id) {
    return jdbc.sql("INSERT INTO accounts VALUES (?, 0)").param(id).update();
  }

  /** Opens account 3 after it has caught a lock timeout. */
  private void catchLockTimeoutAfter(Runnable first) throws SQLException {
    try (Connection holder = DriverManager.getConnection(server.url(), server.user(), "");
        Statement statement = holder.createStatement()) {
      holder.setAutoCommit(false);
      statement.execute("UPDATE accounts SET cents = 1 WHERE id = 1");
      transactions.inTransaction(_ -> {
        first.run();
        assertThatThrownBy(() -> jdbc.sql(BLOCKED).update())
            .hasMessageContaining("Lock wait timeout");
        return openAccount(3);
      });
    }
  }

  @Test
  void aBodyThatSwallowsARollbackFromJdbcClientCommitsNothing() {
    assertThatThrownBy(() -> catchLockTimeoutAfter(() -> openAccount(2)))
        .isInstanceOf(OutcomeUnknownException.class);
    assertThat(queryInt("SELECT sum(id) FROM accounts")).isOne();
  }

  @Test
  void aStartWhoseTimeoutIsCaughtCommitsNothing() throws SQLException {
    try (Connection holder = DriverManager.getConnection(server.url(), server.user(), "");
        Statement statement = holder.createStatement()) {
      holder.setAutoCommit(false);
      statement.execute("DELETE FROM raftoral_starts");

      assertThatThrownBy(() ->
              transactions.inTransaction(_ -> {
                openAccount(2);
                jdbc.sql("SET innodb_lock_wait_timeout = 0").update();
                assertThatThrownBy(() -> transactions.start("order", "o-1", "1"))
                    .hasMessageContaining("Lock wait timeout");
                jdbc.sql("SET innodb_lock_wait_timeout = DEFAULT").update();
                return openAccount(3);
              }))
          .isInstanceOf(TransactionFailedException.class)
          .hasMessageContaining("nothing was committed");
    }
    assertThat(queryInt("SELECT count(*) FROM accounts")).isOne();
  }

  @Test
  void anImplicitCommitThroughJdbcClientCannotBeToldFromARollback() {
    assertThatThrownBy(() ->
            transactions.inTransaction(_ -> {
              openAccount(2);
              jdbc.sql("CREATE OR REPLACE TABLE notes (n int)").update();
              return openAccount(3);
            }))
        .isInstanceOf(OutcomeUnknownException.class);
    assertThat(queryInt("SELECT sum(id) FROM accounts")).isEqualTo(1 + 2);
  }

  @Test
  void streamsAndInnerTransactionsKeepTheirMeaningInABody() {
    TransactionTemplate inner =
        new TransactionTemplate(Objects.requireNonNull(template.getTransactionManager()));
    transactions.inTransaction(_ -> {
      try (var ids = jdbc.sql("SELECT id FROM accounts").query(Integer.class).stream()) {
        assertThat(ids.count()).isOne();
      }
      openAccount(2);
      for (int propagation :
          new int[] {
            TransactionDefinition.PROPAGATION_NESTED, TransactionDefinition.PROPAGATION_REQUIRES_NEW
          }) {
        inner.setPropagationBehavior(propagation);
        inner.executeWithoutResult(status -> {
          openAccount(10);
          status.setRollbackOnly();
        });
      }
      return openAccount(3);
    });
    assertThatThrownBy(() ->
            transactions.inTransaction(_ -> {
              template.executeWithoutResult(TransactionStatus::setRollbackOnly);
              return openAccount(20);
            }))
        .isInstanceOf(UnexpectedRollbackException.class);
    assertThat(queryInt("SELECT sum(id) FROM accounts")).isEqualTo(1 + 2 + 3);
  }
}
