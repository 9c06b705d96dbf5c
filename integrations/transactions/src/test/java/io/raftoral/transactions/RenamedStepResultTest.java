package io.raftoral.transactions;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.annotation.JsonAlias;
import io.raftoral.transport.testing.FreePorts;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowType;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A deployment renames a property between a step's commit and the recording of its outcome. */
@Timeout(180)
class RenamedStepResultTest {
  record Booking(String code) {}

  record Renamed(String reference) {}

  record Aliased(@JsonAlias("code") String reference) {}

  private final Transactions transactions = Transactions.of(H2OnceTest.database("renamed"));
  private final String address = "127.0.0.1:" + FreePorts.next();
  @TempDir private Path directory;

  private RaftoralNode deploy(Callable<String> step) {
    return Raftoral.node("n1")
        .listen(address)
        .peers("n1=" + address)
        .dataDir(directory)
        .register(
            WorkflowType.of(
                    "booking",
                    1,
                    String.class,
                    String.class,
                    (context, _) ->
                        context
                            .sideEffect("book", String.class, _ -> step.call())
                            .withRetry(RetryPolicy.exponential(2, Duration.ofDays(1)))
                            .call())
                .withEdition(2))
        .start();
  }

  @Test
  void theRunIsBlockedUntilABuildCanReadTheResult() {
    transactions.createTables();
    try (RaftoralNode node =
        deploy(
            () -> {
              transactions.once(Booking.class, _ -> new Booking("first"));
              throw new IllegalStateException("failed after the commit");
            })) {
      node.client().start("booking", "b", "\"\"");
      await()
          .atMost(Duration.ofMinutes(1))
          .until(
              () ->
                  node.client().describe("b").activities().stream()
                      .anyMatch(activity -> activity.kind().equals("retry")));
    }

    try (RaftoralNode node =
        deploy(() -> transactions.once(Renamed.class, _ -> new Renamed("second")).reference())) {
      await()
          .atMost(Duration.ofMinutes(1))
          .ignoreException(RefusedException.class)
          .untilAsserted(() -> node.client().retryStep("b", "book", "retry"));
      var run =
          await()
              .atMost(Duration.ofMinutes(1))
              .until(
                  () -> node.client().describe("b"),
                  each -> each.problem() != null || each.summary().status().ended());
      assertThat(run.summary().status()).isEqualTo(RunStatus.RUNNING);
      assertThat(run.problem()).contains("@JsonAlias(\"code\")");
    }

    try (RaftoralNode node =
        deploy(() -> transactions.once(Aliased.class, _ -> new Aliased("third")).reference())) {
      assertThat(node.client().handle("b", String.class).result(Duration.ofMinutes(1)))
          .isEqualTo("first");
    }
  }
}
