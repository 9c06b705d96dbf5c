package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.WorkflowType;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** The process logs to a pipe that is never read, so every log write blocks. */
@Isolated("sets System.err, where the log goes")
@Timeout(120)
class HangingLogTest {
  private static final WorkflowType<String, String> GREETING =
      WorkflowType.of(
          "greeting",
          1,
          String.class,
          String.class,
          (context, whom) ->
              context
                  .sideEffect("greet", String.class, effect -> "hello " + whom)
                  .withTimeout(Duration.ofMinutes(10))
                  .call());

  private final CountDownLatch pipeUnblocked = new CountDownLatch(1);

  @TempDir private Path directory;

  /** Blocks every write until the test releases it. */
  private final class FullPipe extends OutputStream {
    @Override
    public void write(int b) {
      try {
        pipeUnblocked.await();
      } catch (InterruptedException e) {
        pipeUnblocked.countDown();
        Thread.currentThread().interrupt();
      }
    }
  }

  @Test
  void nodesElectALeaderRunWorkflowsAndCloseWhileLoggingBlocks() {
    PrintStream original = System.err;
    try (TestCluster cluster = new TestCluster(directory, 3, GREETING)) {
      cluster.startAll();
      System.setErr(new PrintStream(new FullPipe(), true, StandardCharsets.UTF_8));
      for (int i = 0; i < 3; i++) {
        RaftoralNode leader = cluster.leader();
        cluster.kill(leader);
        // The other nodes log the disconnect, the election and the reconnect.
        assertThat(cluster.leader().client().start(GREETING, "after-" + i, "you").result())
            .isEqualTo("hello you");
        cluster.start(leader.name());
      }
      RaftoralNode any = cluster.leader();
      await()
          .atMost(TestCluster.MAX_WAIT)
          .until(() ->
              any.client()
                  .clusterStatus()
                  .nodes()
                  .getFirst()
                  .warnings()
                  .toString()
                  .contains("its log output has been stalled"));
      cluster.stop(cluster.leader());
      assertThat(cluster.leader().client().start(GREETING, "last", "you").result())
          .isEqualTo("hello you");
    } finally {
      pipeUnblocked.countDown();
      System.setErr(original);
    }
  }
}
