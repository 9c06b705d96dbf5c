package io.raftoral.transactions;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.WorkflowType;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.atomic.AtomicInteger;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class RetriedStepsTest {
  @Test
  void theRowOfAFailedStepIsKeptWhileARetryCanUseIt(@TempDir Path directory) {
    JdbcDataSource source = new JdbcDataSource();
    source.setURL("jdbc:h2:mem:retried-steps;DB_CLOSE_DELAY=-1");
    Transactions transactions = Transactions.of(source);
    transactions.createTables();
    AtomicInteger bookings = new AtomicInteger();
    AtomicInteger failures = new AtomicInteger(2);
    WorkflowType<String, Integer> type =
        WorkflowType.of(
            "order",
            1,
            String.class,
            Integer.class,
            (context, _) -> {
              context
                  .sideEffect(
                      "reserve", Integer.class, _ -> transactions.once(Integer.class, _ -> 0))
                  .withTimeout(Duration.ofMinutes(1))
                  .call();
              return context
                  .sideEffect(
                      "book",
                      Integer.class,
                      _ -> {
                        int booking =
                            transactions.once(Integer.class, _ -> bookings.incrementAndGet());
                        if (failures.getAndDecrement() > 0) {
                          throw new IllegalStateException("failed after the commit");
                        }
                        return booking;
                      })
                  .withTimeout(Duration.ofMinutes(1))
                  .withRetry(RetryPolicy.NONE)
                  .call();
            });
    try (RaftoralNode node =
        Raftoral.node("n1")
            .listen("127.0.0.1:0")
            .peers("n1=127.0.0.1:0")
            .dataDir(directory)
            .register(type)
            .start()) {
      RaftoralClient client = node.client();
      assertThatThrownBy(client.start(type, "o", "")::result)
          .hasMessageContaining("after the commit");
      new Database(source).execute("UPDATE raftoral_steps SET recorded_ms = 1, run_ended_ms = 1");
      assertThat(transactions.purgeSteps(client, Instant.now())).as("the successful step").isOne();

      client.retryStep("o", "book");
      assertThatThrownBy(client.handle("o")::result).hasMessageContaining("after the commit");
      assertThat(transactions.purgeSteps(client, Instant.now())).isZero();
      client.retryStep("o", "book");
      assertThat(client.handle("o", Integer.class).result()).isOne();

      client.erase("o");
      assertThat(transactions.purgeSteps(client, Instant.now())).isOne();
    }
  }
}
