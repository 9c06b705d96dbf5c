package io.raftoral.spring.boot;

import io.raftoral.workflow.NodeStoppedException;
import io.raftoral.workflow.RaftoralNode;

/** Decides whether the node is ready and live, also before it has started. */
final class NodeProbes {
  private final RaftoralNode node;

  NodeProbes(RaftoralNode node) {
    this.node = node;
  }

  boolean isReady(long maxApplyLag) {
    try {
      return node.isReady() && node.health().applyLag() <= maxApplyLag;
    } catch (NodeStoppedException notRunning) {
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
