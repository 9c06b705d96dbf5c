package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.ParentClosePolicy;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowFailedException;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.Request.ChangeQueue.Kind;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * A parent sees how its child ended, on every replica and on every replay.
 *
 * <p>{@link Scenarios#make} injects a leader crash, a full restart or a snapshot installation.
 */
class ChildStatusTest extends QueueScenarios {
  private TestCluster withQueue() {
    TestCluster testCluster = three(type(ChildStatusTest::parent), CHILD);
    putQueue(testCluster, "q", QueueLimits.NONE);
    return testCluster;
  }

  /**
   * Names a side effect after the child's status, so a replica that sees another status diverges.
   */
  private static String parent(WorkflowContext context, String input) {
    Callable<String> child =
        () ->
            context
                .startChild(
                    CHILD,
                    "c",
                    input.equals("fail") ? input : "wait",
                    ParentClosePolicy.TERMINATE,
                    QueueEntry.in("q"))
                .result();
    String childStatus;
    try {
      childStatus = input.equals("branch") ? context.all(List.of(child)).getFirst() : child.call();
    } catch (WorkflowFailedException ended) {
      childStatus = ended.status().name();
    } catch (Exception unexpected) {
      throw new IllegalStateException(unexpected);
    }
    context
        .sideEffect(childStatus, Boolean.class, effect -> true)
        .withTimeout(Duration.ofHours(1))
        .call();
    context.receive("go", String.class);
    return childStatus;
  }

  private void assertParentSaw(TestCluster testCluster, String status) {
    accepted(testCluster, new Request.Signal("w", requestId(), "go", json("\"\""), false));
    assertThat(testCluster.describe(testCluster.leader(), "w").result())
        .isEqualTo("\"" + status + "\"");
    assertReplicasAgree(testCluster);
  }

  @ParameterizedTest
  @CsvSource({
    "main, false, CANCELLED",
    "main, true, TERMINATED",
    "branch, false, CANCELLED",
    "branch, true, TERMINATED"
  })
  void aParentSeesTheStatusOfAnExternallyEndedChild(
      String input, boolean terminate, String status) {
    for (Trouble trouble : Trouble.values()) {
      TestCluster testCluster = withQueue();
      accepted(testCluster, start("w", input, null));
      end(testCluster, "c", terminate);
      make(trouble, testCluster);
      assertParentSaw(testCluster, status);
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"NONE", "ALL_RESTART"})
  void aChildThatThrowsHasFailed(Trouble trouble) {
    TestCluster testCluster = withQueue();
    accepted(testCluster, start("w", "fail", null));
    make(trouble, testCluster);
    assertParentSaw(testCluster, "FAILED");
  }

  @ParameterizedTest
  @CsvSource({"true, TERMINATED", "false, CANCELLED"})
  void aParentSeesTheStatusOfAChildThatEndsWhileQueued(boolean purge, String status) {
    TestCluster testCluster = withQueue();
    changeQueue(testCluster, "q", Kind.PAUSE);
    accepted(testCluster, start("w", "main", null));
    if (purge) {
      changeQueue(testCluster, "q", Kind.PURGE);
    } else {
      end(testCluster, "c", false);
    }
    assertParentSaw(testCluster, status);
  }
}
