package io.raftoral.transactions;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.simulation.junit.VirtualCluster;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.WorkflowFailedException;
import io.raftoral.workflow.WorkflowType;
import java.lang.reflect.Proxy;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.time.Duration;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A run's history never stores the password of a JDBC URL that a driver has quoted. */
class FailedStepSecretsTest {
  @ParameterizedTest
  @ValueSource(
      strings = {
        "jdbc:absent://127.0.0.1/shop?user=shop&password=hunter2",
        "jdbc:absent://shop:hunter2@127.0.0.1/shop",
        "jdbc:absent://127.0.0.1;PWD=hunter2"
      })
  @Tag("long")
  void aFailedStepIsRecordedWithoutThePassword(String url) {
    DataSource database =
        (DataSource)
            Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {DataSource.class},
                (_, method, _) ->
                    switch (method.getName()) {
                      case "hashCode" -> 0;
                      default -> DriverManager.getConnection(url);
                    });
    Transactions transactions = Transactions.of(database).withPatience(Duration.ZERO);
    WorkflowType<String, String> type =
        WorkflowType.of(
            "order",
            1,
            String.class,
            String.class,
            (context, _) ->
                context
                    .sideEffect(
                        "store", String.class, _ -> transactions.once(String.class, _ -> "stored"))
                    .withTimeout(Duration.ofMinutes(1))
                    .withRetry(RetryPolicy.NONE)
                    .call());

    try (VirtualCluster cluster = SimulatedCluster.of(1).register(type).build()) {
      cluster.open();
      RaftoralClient client = cluster.client();
      assertThatThrownBy(() -> client.start(type, "order-1", "").result())
          .isInstanceOf(WorkflowFailedException.class);

      assertThat(client.describe("order-1") + " " + client.history("order-1").toList())
          .contains("No suitable driver found for jdbc:absent:")
          .doesNotContain("hunter2");
    }
  }

  @Test
  void aCauseWithoutAPasswordIsKept() {
    SQLException cause =
        new SQLTransientConnectionException("jdbc:absent://127.0.0.1/shop is down");

    assertThat(new TransactionFailedException("failed: " + cause.getMessage(), cause))
        .hasMessageEndingWith("shop is down")
        .cause()
        .isSameAs(cause);
  }

  @Test
  void theMessageMayBeMissing() {
    SQLException cause = new SQLException();

    assertThat(new TransactionFailedException(cause.getMessage(), cause)).hasCause(cause);
  }

  @Test
  void aRedactedCauseKeepsItsStateAndCode() {
    SQLException cause =
        new SQLException(
            "the pool is empty", "08001", 7, new SQLException("jdbc:absent:shop?password=hunter2"));

    Throwable redacted = new TransactionFailedException("failed", cause).getCause();

    assertThat(redacted)
        .hasMessageContaining("the pool is empty")
        .cause()
        .hasMessageNotContaining("hunter2");
    assertThat(redacted).extracting("SQLState", "errorCode").containsExactly("08001", 7);
  }

  @Test
  void aRedactedCauseKeepsItsJdbcClass() {
    SQLException cause =
        new SQLTransientConnectionException(
            "the pool is empty", "08001", new SQLException("jdbc:absent:shop?password=hunter2"));

    assertThat(new TransactionFailedException("failed", cause))
        .hasCauseExactlyInstanceOf(SQLTransientConnectionException.class);
  }
}
