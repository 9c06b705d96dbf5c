package io.raftoral.spring.boot;

import io.raftoral.workflow.NodeHealth;
import io.raftoral.workflow.NodeStoppedException;
import io.raftoral.workflow.RaftoralNode;

/**
 * Decides whether the node is ready and live. It is ready once it has caught up with a leader. It
 * stays ready if the leader is lost, because all instances would otherwise become unready together;
 * requests wait for the next leader. With {@code raftoral.replay-check=enforce}, the node is also
 * unready ("gated") until its build has replayed the open runs successfully. With {@code
 * raftoral.avoid-slow-nodes}, it is unready while only its peers can serve.
 */
final class NodeProbes {
  private final RaftoralNode node;
  private volatile boolean caughtUp;

  NodeProbes(RaftoralNode node) {
    this.node = node;
  }

  boolean isReady(long maxApplyLag) {
    try {
      NodeHealth health = node.health();
      caughtUp |= health.caughtUp();
      return caughtUp
          && !health.gated()
          && health.problems().stream().noneMatch(problem -> problem.kind().equals("not-serving"))
          && health.failure() == null
          && health.applyLag() <= maxApplyLag;
    } catch (NodeStoppedException notRunning) {
      // A restarted node must catch up again.
      caughtUp = false;
      return false;
    }
  }

  boolean hasFailed() {
    try {
      return node.health().failure() != null;
    } catch (NodeStoppedException notRunning) {
      return false;
    }
  }
}
