package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.storage.memory.MemoryDisk;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.internal.wire.Request;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Test;

/**
 * A disk failure affects only its node. The workflow that encounters it continues on another node.
 */
class UnreadableStateTest extends Scenarios {
  private static final Duration SLEEP_DURATION = Duration.ofSeconds(2);

  private static void signal(TestCluster threeNodes) {
    var _ =
        threeNodes
            .engine(1)
            .requests()
            .execute(new Request.Signal("w", "r", "go", json("\"!\""), false));
  }

  /** Corrupts every record on the leader's disk while the workflow sleeps. */
  private static void corruptLeaderDisk(TestCluster threeNodes) {
    threeNodes.settle();
    var _ = threeNodes.digests();
    MemoryDisk disk = threeNodes.node(1).disk;
    for (int record = 0; record < disk.records(); record++) {
      disk.flipBit(record, 0);
    }
    threeNodes.advance(2 * SLEEP_DURATION.toMillis());
  }

  private static void assertContinuesOnAnotherNode(TestCluster threeNodes) {
    assertThat(threeNodes.describe(2, "w").summary().status()).isEqualTo(RunStatus.RUNNING);
    assertThat(threeNodes.node(1).blocked).singleElement().asString().contains("StorageException");
    threeNodes.crash(1);
    threeNodes.elect(2);
    threeNodes.advance(2 * SLEEP_DURATION.toMillis());
    assertThat(threeNodes.describe(2, "w").summary().status()).isEqualTo(RunStatus.COMPLETED);
  }

  private TestCluster startSignalAndCorruptDisk(WorkflowCode<String, String> codeAfterSleep) {
    TestCluster threeNodes =
        started((context, input) -> {
          context.sleep(SLEEP_DURATION);
          return codeAfterSleep.run(context, input);
        });
    signal(threeNodes);
    corruptLeaderDisk(threeNodes);
    return threeNodes;
  }

  @Test
  void aSignalThatCannotBeReadFailsNoWorkflow() {
    assertContinuesOnAnotherNode(
        startSignalAndCorruptDisk((context, input) -> context.receive("go", String.class)));
  }

  @Test
  void codeThatCatchesEverythingDoesNotDiverge() {
    assertContinuesOnAnotherNode(
        startSignalAndCorruptDisk((context, input) -> {
          try {
            return context.receive("go", String.class);
          } catch (RuntimeException any) {
            return "without it";
          }
        }));
  }

  @Test
  void aBranchThatCannotReadFailsNoWorkflow() {
    assertContinuesOnAnotherNode(
        startSignalAndCorruptDisk((context, input) ->
            context
                .all(List.<Callable<String>>of(() -> context.receive("go", String.class)))
                .getFirst()));
  }

  @Test
  void theResultOfAChildThatCannotBeReadFailsNoParent() {
    TestCluster threeNodes =
        started((context, input) -> {
          var child = context.startChild(CHILD, "c", "quick");
          context.sleep(SLEEP_DURATION);
          return child.result();
        });
    corruptLeaderDisk(threeNodes);

    assertContinuesOnAnotherNode(threeNodes);
  }
}
