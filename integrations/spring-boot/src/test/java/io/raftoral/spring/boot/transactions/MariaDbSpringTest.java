package io.raftoral.spring.boot.transactions;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.transport.testing.DatabaseServer;
import io.raftoral.workflow.WorkflowHandle;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs the shared Spring transaction tests on MariaDB, with a {@code JdbcTransactionManager} and
 * auto-commit off.
 */
@Tag("long")
class MariaDbSpringTest extends SpringDatabaseContract {
  MariaDbSpringTest() {
    super(WITHOUT_JPA, AUTO_COMMIT_OFF);
  }

  @Override
  DatabaseServer startServer() {
    return DatabaseServer.mariaDb();
  }

  @Test
  void anErrorSignalledByATriggerFailsOnce() {
    execute(
        "CREATE TRIGGER frozen BEFORE UPDATE ON accounts FOR EACH ROW SIGNAL SQLSTATE '45000' SET MESSAGE_TEXT = 'frozen'");
    AtomicInteger runs = new AtomicInteger();
    WorkflowHandle<Integer> run =
        inEffect(
            () ->
                transactions.once(
                    Integer.class,
                    connection ->
                        jdbc.sql("UPDATE accounts SET cents = ?")
                            .param(runs.incrementAndGet())
                            .update()));
    assertThatThrownBy(run::result).hasMessageContaining("frozen");
    assertThat(runs).hasValue(1);
  }
}
