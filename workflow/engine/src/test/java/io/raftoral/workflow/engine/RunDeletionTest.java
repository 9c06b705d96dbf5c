package io.raftoral.workflow.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.ContinueOptions;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.wire.Format;
import io.raftoral.workflow.wire.Request;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** How the replicas apply the deletion of one run. */
class RunDeletionTest extends QueueScenarios {
  private TestCluster open(int format) {
    return open(
        format,
        type(
            (context, input) ->
                switch (input) {
                  case "parent" -> context.startChild(CHILD, "child", "done").result() + context.receive("go", String.class);
                  case "continue" -> context.continueAsNew("wait");
                  case "hand on" -> context.continueAsNew("wait", ContinueOptions.DEFAULT.withChildren());
                  case "wait" -> context.receive("go", String.class);
                  default -> input;
                }),
        CHILD);
  }

  private static long latest(TestCluster three, String id) {
    return three.describe(three.leader(), id).summary().run();
  }

  private Request.Delete delete(String id, long run) {
    return new Request.Delete(id, run, requestId());
  }

  private static void assertRefused(TestCluster three, Request.Delete request, String... parts) {
    assertThat(send(three, request).exceptionNow())
        .isInstanceOfSatisfying(RefusedException.class, refused -> assertThat(refused.code()).isEqualTo(RefusedException.Code.BAD_REQUEST))
        .hasMessageContainingAll(parts);
  }

  private static void assertGone(TestCluster three, String id) {
    for (int node = 1; node <= 3; node++) {
      assertThat(three.engine(node).views().describe(id)).as("on n%s", node).isNull();
    }
    assertReplicasAgree(three);
  }

  @ParameterizedTest
  @EnumSource
  void aRepeatedDeletionLeavesALaterRunOfTheIdAlone(Trouble trouble) {
    TestCluster three = open(Format.NEWEST);
    accepted(three, start("w", "first", null));
    Request.Delete request = delete("w", latest(three, "w"));
    accepted(three, request);
    make(trouble, three);
    assertGone(three, "w");

    accepted(three, start("w", "second", null));
    accepted(three, request);
    assertThat(three.describe(three.leader(), "w").result()).isEqualTo("\"second\"");
    assertReplicasAgree(three);
  }

  @Test
  void theNumberOfAnotherWorkflowsRunDeletesNothing() {
    TestCluster three = open(Format.NEWEST);
    accepted(three, start("w", "first", null));
    accepted(three, delete("other", latest(three, "w")));
    assertThat(status(three, "w")).isEqualTo(RunStatus.COMPLETED);
  }

  @Test
  void anOpenRunAndTheChildOfAnOpenParentAreKept() {
    TestCluster three = open(Format.NEWEST);
    accepted(three, start("w", "parent", null));
    assertRefused(three, delete("w", latest(three, "w")), "still open", "terminate");
    assertRefused(three, delete("child", latest(three, "child")), "its parent is open");

    send(three, "go", requestId(), "!", false);
    accepted(three, delete("w", latest(three, "w")));
    accepted(three, delete("child", latest(three, "child")));
    assertGone(three, "w");
    assertGone(three, "child");
  }

  @Test
  void aRunThatContinuedAsNewIsDeletedWhileItsSuccessorRuns() {
    TestCluster three = open(Format.NEWEST);
    accepted(three, start("w", "continue", null));
    accepted(three, delete("w", latest(three, "w") - 1));
    make(Trouble.ALL_RESTART, three);
    send(three, "go", requestId(), "!", false);
    assertThat(three.describe(1, "w").result()).isEqualTo("\"!\"");
    assertReplicasAgree(three);
  }

  @Test
  void aRunThatHandedOnItsChildrenIsKeptUntilItsSuccessorIsDeleted() {
    TestCluster three = open(Format.NEWEST);
    accepted(three, start("w", "hand on", null));
    long successor = latest(three, "w");
    assertRefused(three, delete("w", successor - 1), "took over its children", "delete the latest run first");
    end(three, "w", true);
    accepted(three, delete("w", successor));
    accepted(three, delete("w", successor - 1));
    assertGone(three, "w");
  }

  @Test
  void aMixedClusterRefusesAndNamesTheOlderMember() {
    TestCluster three = open(Format.THIRD);
    accepted(three, start("w", "first", null));
    assertRefused(three, delete("w", latest(three, "w")), "newer release", "n3");
    upgrade(three);
    accepted(three, delete("w", latest(three, "w")));
    assertGone(three, "w");
  }
}
