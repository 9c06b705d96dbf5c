package io.raftoral.workflow.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.wire.Answer;
import io.raftoral.workflow.wire.Format;
import io.raftoral.workflow.wire.Request;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Helpers for tests of queues on three nodes, one of which may have an older format. Workflows are of type {@code w}. */
abstract class QueueScenarios extends Scenarios {
  private int requests;

  final TestCluster open(int format, WorkflowType<?, ?>... types) {
    TestCluster three = TestCluster.unopened(3, config -> config, types);
    three.node(3).format = format;
    three.open();
    cluster.set(three);
    three.elect(1);
    three.settle();
    three.announceAll();
    assertThat(three.engine(1).views().format()).isEqualTo(format);
    return three;
  }

  /** Restarts the old node with this release. It replays its log, and the cluster raises its format. */
  static void upgrade(TestCluster three) {
    three.crash(3);
    three.node(3).format = Format.NEWEST;
    three.restart(3);
    three.announce(3);
    three.settle();
    assertThat(three.engine(1).views().format()).isEqualTo(Format.NEWEST);
  }

  final String requestId() {
    return "r" + requests++;
  }

  static CompletableFuture<Answer> send(TestCluster three, Request.Command command) {
    CompletableFuture<Answer> answer = three.engine(three.leader()).requests().execute(command);
    three.settle();
    return answer;
  }

  static void accepted(TestCluster three, Request.Command command) {
    assertThat(send(three, command)).as(command.shown()).isCompletedWithValueMatching(any -> true);
  }

  final void putQueue(TestCluster three, String name, QueueLimits limits) {
    accepted(three, new Request.PutQueue(name, limits, false, requestId()));
  }

  final void changeQueue(TestCluster three, String name, Request.ChangeQueue.Kind kind) {
    accepted(three, new Request.ChangeQueue(name, kind, requestId()));
  }

  final Request.StartAgain start(String id, String input, @Nullable QueueEntry entry) {
    return start(id, input, entry, Request.Start.NO_TIMEOUT, 0);
  }

  final Request.StartAgain start(String id, String input, @Nullable QueueEntry entry, long timeoutMs, long delayMs) {
    Request.Start start = new Request.Start("w", 0, id, json("\"" + input + "\""), timeoutMs, Map.of(), delayMs);
    return new Request.StartAgain(start, requestId(), IdReuse.NEVER, "", new byte[0], false, entry);
  }

  final void end(TestCluster three, String id, boolean terminate) {
    accepted(three, new Request.Cancel(id, requestId(), "test", terminate));
  }

  static RunStatus status(TestCluster three, String id) {
    return three.describe(three.leader(), id).summary().status();
  }

  static void assertReplicasAgree(TestCluster three) {
    assertThat(three.digests()).hasSize(3).containsOnly(three.digests().getFirst());
    for (int node = 1; node <= 3; node++) {
      assertThat(three.node(node).blocked).as("blocked runs on n%s", node).isEmpty();
    }
  }
}
