package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.ContinueOptions;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.internal.wire.Request;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * How the replicas apply the deletion of one run.
 *
 * <p>{@link Scenarios#make} injects a leader crash, a full restart or a snapshot installation.
 */
class RunDeletionTest extends QueueScenarios {
  private TestCluster open() {
    return three(
        type((context, input) ->
            switch (input) {
              case "parent" ->
                  context.startChild(CHILD, "child", "done").result()
                      + context.receive("go", String.class);
              case "continue" -> context.continueAsNew("wait");
              case "hand on" ->
                  context.continueAsNew("wait", ContinueOptions.DEFAULT.withChildren());
              case "wait" -> context.receive("go", String.class);
              default -> input;
            }),
        CHILD);
  }

  private static long latest(TestCluster testCluster, String id) {
    return testCluster.describe(testCluster.leader(), id).summary().run();
  }

  private Request.Delete delete(String id, long run) {
    return new Request.Delete(id, run, requestId());
  }

  private static void assertRefused(
      TestCluster testCluster, Request.Delete request, String... parts) {
    assertThat(send(testCluster, request).exceptionNow())
        .isInstanceOfSatisfying(
            RefusedException.class,
            refused -> assertThat(refused.code()).isEqualTo(RefusedException.Code.BAD_REQUEST))
        .hasMessageContainingAll(parts);
  }

  private static void assertGone(TestCluster testCluster, String id) {
    for (int node = 1; node <= 3; node++) {
      assertThat(testCluster.engine(node).views().describe(id)).as("on n%s", node).isNull();
    }
    assertReplicasAgree(testCluster);
  }

  @ParameterizedTest
  @EnumSource
  void aRepeatedDeletionLeavesALaterRunOfTheIdAlone(Trouble trouble) {
    TestCluster testCluster = open();
    accepted(testCluster, start("w", "first", null));
    Request.Delete request = delete("w", latest(testCluster, "w"));
    accepted(testCluster, request);
    make(trouble, testCluster);
    assertGone(testCluster, "w");

    accepted(testCluster, start("w", "second", null));
    accepted(testCluster, request);
    assertThat(testCluster.describe(testCluster.leader(), "w").result()).isEqualTo("\"second\"");
    assertReplicasAgree(testCluster);
  }

  @Test
  void theNumberOfAnotherWorkflowsRunDeletesNothing() {
    TestCluster testCluster = open();
    accepted(testCluster, start("w", "first", null));
    accepted(testCluster, delete("other", latest(testCluster, "w")));
    assertThat(status(testCluster, "w")).isEqualTo(RunStatus.COMPLETED);
  }

  @Test
  void anOpenRunAndTheChildOfAnOpenParentAreKept() {
    TestCluster testCluster = open();
    accepted(testCluster, start("w", "parent", null));
    assertRefused(testCluster, delete("w", latest(testCluster, "w")), "still open", "terminate");
    assertRefused(testCluster, delete("child", latest(testCluster, "child")), "its parent is open");

    send(testCluster, "go", requestId(), "!", false);
    accepted(testCluster, delete("w", latest(testCluster, "w")));
    accepted(testCluster, delete("child", latest(testCluster, "child")));
    assertGone(testCluster, "w");
    assertGone(testCluster, "child");
  }

  @Test
  void aRunThatContinuedAsNewIsDeletedWhileItsSuccessorRuns() {
    TestCluster testCluster = open();
    accepted(testCluster, start("w", "continue", null));
    accepted(testCluster, delete("w", latest(testCluster, "w") - 1));
    make(Trouble.ALL_RESTART, testCluster);
    send(testCluster, "go", requestId(), "!", false);
    assertThat(testCluster.describe(1, "w").result()).isEqualTo("\"!\"");
    assertReplicasAgree(testCluster);
  }

  @Test
  void aRunWhoseSuccessorInheritedItsChildrenIsKeptUntilThatSuccessorIsDeleted() {
    TestCluster testCluster = open();
    accepted(testCluster, start("w", "hand on", null));
    long successor = latest(testCluster, "w");
    assertRefused(
        testCluster,
        delete("w", successor - 1),
        "took over its children",
        "delete the latest run first");
    end(testCluster, "w", true);
    accepted(testCluster, delete("w", successor));
    accepted(testCluster, delete("w", successor - 1));
    assertGone(testCluster, "w");
  }
}
