package io.raftoral.workflow.internal.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.WorkflowType;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** The log names the remedy where a request has a surprising result but no error. */
@Isolated
class LoggedRemediesIT {
  private static final Duration PATIENCE = Duration.ofMinutes(1);

  @TempDir private Path directory;

  private static WorkflowType<String, String> order(String effect) {
    return WorkflowType.of(
        "order",
        1,
        String.class,
        String.class,
        (context, _) ->
            context
                    .sideEffect(effect, String.class, _ -> "")
                    .withTimeout(Duration.ofMinutes(10))
                    .call()
                + context.receive("never", String.class));
  }

  private NodeBuilder builder() {
    return Raftoral.node("n1").listen("127.0.0.1:0").peers("n1=127.0.0.1:0").dataDir(directory);
  }

  private RaftoralNode node(String effect) {
    return builder().register(order(effect)).start();
  }

  @Test
  void anOverdueBlockedRunIsExplained() {
    try (RaftoralNode node = node("charge")) {
      var _ =
          node.client()
              .with(StartOptions.DEFAULT.withTimeout(Duration.ofSeconds(10)))
              .start(order("charge"), "a", "");
      await().atMost(PATIENCE).until(() -> !node.client().describe("a").journal().isEmpty());
    }
    PrintStream err = System.err;
    ByteArrayOutputStream log = new ByteArrayOutputStream();
    System.setErr(new PrintStream(log, true, UTF_8));
    try (RaftoralNode node = node("renamed")) {
      await()
          .atMost(PATIENCE)
          .untilAsserted(() ->
              assertThat(log.toString(UTF_8)).contains("past its timeout", "workflow terminate"));
      node.client().terminate("a", "overdue");
      assertThat(node.client().describe("a").summary().status()).isEqualTo(RunStatus.TERMINATED);
    } finally {
      System.setErr(err);
    }
  }
}
