package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Helpers for tests of queues on three nodes. Workflows are of type {@code w}. */
abstract class QueueScenarios extends Scenarios {
  private int requests;

  final String requestId() {
    return "r" + requests++;
  }

  static CompletableFuture<Answer> send(TestCluster testCluster, Request.Command command) {
    CompletableFuture<Answer> answer =
        testCluster.engine(testCluster.leader()).requests().execute(command);
    testCluster.settle();
    return answer;
  }

  /** Sends a command to the leader, and asserts that it succeeds. */
  static void accepted(TestCluster testCluster, Request.Command command) {
    assertThat(send(testCluster, command))
        .as(command.shown())
        .isCompletedWithValueMatching(any -> true);
  }

  final void putQueue(TestCluster testCluster, String name, QueueLimits limits) {
    accepted(testCluster, new Request.PutQueue(name, limits, false, requestId()));
  }

  final void changeQueue(TestCluster testCluster, String name, Request.ChangeQueue.Kind kind) {
    accepted(testCluster, new Request.ChangeQueue(name, kind, requestId()));
  }

  final Request.StartAgain start(String id, String input, @Nullable QueueEntry entry) {
    return start(id, input, entry, Request.Start.NO_TIMEOUT, 0);
  }

  final Request.StartAgain start(
      String id, String input, @Nullable QueueEntry entry, long timeoutMs, long delayMs) {
    Request.Start start =
        new Request.Start("w", 0, id, json("\"" + input + "\""), timeoutMs, Map.of(), delayMs);
    return new Request.StartAgain(start, requestId(), IdReuse.NEVER, "", new byte[0], false, entry);
  }

  /** Terminates or cancels a run. */
  final void end(TestCluster testCluster, String id, boolean terminate) {
    accepted(testCluster, new Request.Cancel(id, requestId(), "test", terminate));
  }

  static RunStatus status(TestCluster testCluster, String id) {
    return testCluster.describe(testCluster.leader(), id).summary().status();
  }

  static void assertReplicasAgree(TestCluster testCluster) {
    assertThat(testCluster.digests()).hasSize(3).containsOnly(testCluster.digests().getFirst());
    for (int node = 1; node <= 3; node++) {
      assertThat(testCluster.node(node).blocked).as("blocked runs on n%s", node).isEmpty();
    }
  }
}
