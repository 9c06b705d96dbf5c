package io.raftoral.spring.boot.transactions;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.transactions.TransactionFailedException;
import io.raftoral.transport.testing.DatabaseServer;
import org.junit.jupiter.api.Test;
import org.springframework.dao.DuplicateKeyException;

/** Runs the shared Spring transaction tests on PostgreSQL, with a {@code JpaTransactionManager}. */
class PostgresSpringJpaTest extends SpringDatabaseContract {
  @Override
  DatabaseServer startServer() {
    return DatabaseServer.postgres();
  }

  @Test
  void aTransactionThatStartsAWorkflowAndCatchesADuplicateKeyFails() {
    assertThatThrownBy(() ->
            template.executeWithoutResult(status -> {
              start("aborted");
              assertThatThrownBy(() -> jdbc.sql("INSERT INTO accounts VALUES (1, 0)").update())
                  .isInstanceOf(DuplicateKeyException.class);
            }))
        .isInstanceOf(TransactionFailedException.class)
        .hasMessageContaining("nothing was committed");
    assertThat(wasStarted("aborted")).isFalse();
  }
}
