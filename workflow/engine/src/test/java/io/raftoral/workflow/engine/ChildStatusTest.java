package io.raftoral.workflow.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.ParentClosePolicy;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowFailedException;
import io.raftoral.workflow.wire.Format;
import io.raftoral.workflow.wire.Request;
import io.raftoral.workflow.wire.Request.ChangeQueue.Kind;
import java.util.List;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** A parent sees how its child ended, on every replica and on every replay. */
class ChildStatusTest extends QueueScenarios {
  private TestCluster open(int format) {
    TestCluster three = open(format, type(ChildStatusTest::parent), CHILD);
    putQueue(three, "q", QueueLimits.NONE);
    return three;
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
    String seen;
    try {
      seen = input.equals("branch") ? context.all(List.of(child)).getFirst() : child.call();
    } catch (WorkflowFailedException ended) {
      seen = ended.status().name();
    } catch (Exception unexpected) {
      throw new IllegalStateException(unexpected);
    }
    context.sideEffect(seen, Boolean.class, effect -> true).call();
    context.receive("go", String.class);
    return seen;
  }

  private void assertParentSaw(TestCluster three, String status) {
    accepted(three, new Request.Signal("w", requestId(), "go", json("\"\""), false));
    assertThat(three.describe(three.leader(), "w").result()).isEqualTo("\"" + status + "\"");
    assertReplicasAgree(three);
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
      TestCluster three = open(Format.NEWEST);
      accepted(three, start("w", input, null));
      end(three, "c", terminate);
      make(trouble, three);
      assertParentSaw(three, status);
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"NONE", "ALL_RESTART"})
  void aChildThatThrowsHasFailed(Trouble trouble) {
    TestCluster three = open(Format.NEWEST);
    accepted(three, start("w", "fail", null));
    make(trouble, three);
    assertParentSaw(three, "FAILED");
  }

  @ParameterizedTest
  @CsvSource({"true, TERMINATED", "false, CANCELLED"})
  void aParentSeesTheStatusOfAChildThatEndsWhileQueued(boolean purge, String status) {
    TestCluster three = open(Format.NEWEST);
    changeQueue(three, "q", Kind.PAUSE);
    accepted(three, start("w", "main", null));
    if (purge) {
      changeQueue(three, "q", Kind.PURGE);
    } else {
      end(three, "c", false);
    }
    assertParentSaw(three, status);
  }

  @Test
  void anEndThatWasRecordedInAMixedClusterReplaysAsFailed() {
    TestCluster three = open(Format.THIRD);
    accepted(three, start("w", "main", null));
    end(three, "c", true);
    upgrade(three);
    make(Trouble.ALL_RESTART, three);
    assertParentSaw(three, "FAILED");
  }

  @Test
  void aParentFromBeforeTheUpgradeSeesTheStatusOfAChildThatEndsAfterIt() {
    TestCluster three = open(Format.THIRD);
    accepted(three, start("w", "main", null));
    upgrade(three);
    end(three, "c", true);
    make(Trouble.ALL_RESTART, three);
    assertParentSaw(three, "TERMINATED");
  }
}
