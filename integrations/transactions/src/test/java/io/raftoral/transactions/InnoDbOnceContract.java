package io.raftoral.transactions;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.transport.testing.DatabaseServer;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests transactional steps on MariaDB and MySQL. */
abstract class InnoDbOnceContract extends ServerOnceContract {
  InnoDbOnceContract(DatabaseServer server) {
    super(server);
  }

  @ParameterizedTest
  @ValueSource(strings = {"45000", "44000", "02000", "U0001"})
  void anErrorSignalledByATriggerFailsOnce(String state) {
    new Database(source())
        .execute(
            "CREATE TRIGGER no_payments BEFORE INSERT ON payments FOR EACH ROW SIGNAL SQLSTATE '"
                + state
                + "' SET MESSAGE_TEXT = 'closed'");
    AtomicInteger runs = new AtomicInteger();
    assertThatThrownBy(() ->
            Transactions.of(source())
                .withPatience(Duration.ofSeconds(2))
                .step(
                    effect("shop/signal/1/" + state, true),
                    Integer.class,
                    connection -> {
                      runs.incrementAndGet();
                      Database.update(connection, "INSERT INTO payments VALUES ('o-1', 1)");
                      return 1;
                    }))
        .isInstanceOf(TransactionFailedException.class)
        .hasMessageContaining("closed");
    assertThat(runs).hasValue(1);
  }

  @Override
  String terminateSql(long number) {
    return "KILL " + number;
  }

  @Override
  String connectionIdQuery() {
    return "SELECT connection_id()";
  }

  @Override
  String runningUpdatesQuery() {
    return "SELECT count(*) FROM information_schema.processlist WHERE info LIKE 'UPDATE accounts%'";
  }
}
