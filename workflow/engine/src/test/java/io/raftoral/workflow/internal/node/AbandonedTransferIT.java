package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.raftoral.transport.testing.FreePorts;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.metrics.RaftoralMetrics;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An abandoned snapshot transfer is visible to operators. */
class AbandonedTransferIT {
  private static final Duration DEADLINE = Duration.ofMinutes(1);
  private static final WorkflowType<String, Integer> STORE =
      WorkflowType.of("store", 1, String.class, Integer.class, (_, value) -> value.length());

  @TempDir Path root;

  @Test
  void leaderReportsAFollowerThatDiesDuringItsTransfer() {
    String first = "127.0.0.1:" + FreePorts.next();
    String second = "127.0.0.1:" + FreePorts.next();
    try (RaftoralNode leader = builder("n1", first).peers("n1=" + first).start()) {
      MeterRegistry meters = new SimpleMeterRegistry();
      new RaftoralMetrics(leader).bindTo(meters);
      // A minute's worth of transfer, so that the follower cannot finish before it is killed.
      for (int run = 0; run < 240; run++) {
        leader.client().start(STORE, "run-" + run, "x".repeat(256 << 10)).result();
      }
      leader.client().addNode("n2", second, false);
      try (RaftoralNode follower = builder("n2", second).join(first).start()) {
        await()
            .atMost(DEADLINE)
            .until(() -> meters.get("raftoral.raft.snapshots.sending").gauge().value() == 1);
        follower.kill();
      }

      await()
          .atMost(DEADLINE)
          .until(
              () -> meters.get("raftoral.raft.snapshots.abandoned").functionCounter().count() >= 1);
      assertThat(leader.health().problems())
          .filteredOn(problem -> problem.kind().equals("snapshot-transfer"))
          .singleElement()
          .satisfies(problem -> assertThat(problem.message()).contains("n2", "stopped responding"));
    }
  }

  private NodeBuilder builder(String name, String address) {
    return Raftoral.node(name)
        .listen(address)
        .dataDir(root.resolve(name))
        .register(STORE)
        .clientTimeout(DEADLINE)
        .electionTimeout(Duration.ofMillis(100))
        .logBytes(4 << 20)
        .snapshotTransferBytesPerSecond(1 << 20);
  }
}
