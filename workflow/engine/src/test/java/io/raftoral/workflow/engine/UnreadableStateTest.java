package io.raftoral.workflow.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.storage.memory.MemoryDisk;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.wire.Request;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Test;

/**
 * A disk failure affects only its node. The workflow that encounters it continues on another node.
 */
class UnreadableStateTest extends Scenarios {
  private static final Duration NAP = Duration.ofSeconds(2);

  private static void signal(TestCluster three) {
    var _ =
        three
            .engine(1)
            .requests()
            .execute(new Request.Signal("w", "r", "go", json("\"!\""), false));
  }

  /** Corrupts every record on the leader's disk while the workflow sleeps. */
  private static void damage(TestCluster three) {
    three.settle();
    var _ = three.digests();
    MemoryDisk disk = three.node(1).disk;
    for (int record = 0; record < disk.records(); record++) {
      disk.flipBit(record, 0);
    }
    three.advance(2 * NAP.toMillis());
  }

  private static void assertContinuesOnAnotherNode(TestCluster three) {
    assertThat(three.describe(2, "w").summary().status()).isEqualTo(RunStatus.RUNNING);
    assertThat(three.node(1).blocked).singleElement().asString().contains("StorageException");
    three.crash(1);
    three.elect(2);
    three.advance(2 * NAP.toMillis());
    assertThat(three.describe(2, "w").summary().status()).isEqualTo(RunStatus.COMPLETED);
  }

  private TestCluster signalledAndDamaged(WorkflowCode<String, String> afterItsNap) {
    TestCluster three =
        started(
            (context, input) -> {
              context.sleep(NAP);
              return afterItsNap.run(context, input);
            });
    signal(three);
    damage(three);
    return three;
  }

  @Test
  void aSignalThatCannotBeReadFailsNoWorkflow() {
    assertContinuesOnAnotherNode(
        signalledAndDamaged((context, input) -> context.receive("go", String.class)));
  }

  @Test
  void codeThatCatchesEverythingDoesNotDiverge() {
    assertContinuesOnAnotherNode(
        signalledAndDamaged(
            (context, input) -> {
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
        signalledAndDamaged(
            (context, input) ->
                context
                    .all(List.<Callable<String>>of(() -> context.receive("go", String.class)))
                    .getFirst()));
  }

  @Test
  void theResultOfAChildThatCannotBeReadFailsNoParent() {
    TestCluster three =
        started(
            (context, input) -> {
              var child = context.startChild(CHILD, "c", "quick");
              context.sleep(NAP);
              return child.result();
            });
    damage(three);

    assertContinuesOnAnotherNode(three);
  }
}
