package io.raftoral.spring.boot;

import io.raftoral.workflow.NodeHealth;
import io.raftoral.workflow.NodeStoppedException;
import io.raftoral.workflow.RaftoralNode;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.availability.AvailabilityState;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.boot.health.application.ReadinessStateHealthIndicator;

/**
 * Replaces Boot's readiness indicator, and also requires that the node has caught up with a leader.
 * It stays ready if the leader is lost, because all instances would otherwise become unready
 * together; requests wait for the next leader. With {@code raftoral.replay-check=enforce}, the node
 * is also unready ("gated") until its build has replayed the open runs successfully.
 */
final class NodeReadiness extends ReadinessStateHealthIndicator {
  private final RaftoralNode node;
  private final long maxApplyLag;
  private volatile boolean caughtUp;

  NodeReadiness(ApplicationAvailability availability, RaftoralNode node, long maxApplyLag) {
    super(availability);
    this.node = node;
    this.maxApplyLag = maxApplyLag;
  }

  @Override
  protected AvailabilityState getState(ApplicationAvailability availability) {
    return isReady() ? super.getState(availability) : ReadinessState.REFUSING_TRAFFIC;
  }

  private boolean isReady() {
    try {
      NodeHealth health = node.health();
      caughtUp |= health.caughtUp();
      return caughtUp
          && !health.gated()
          && health.failure() == null
          && health.applyLag() <= maxApplyLag;
    } catch (NodeStoppedException notRunning) {
      // A restarted node must catch up again.
      caughtUp = false;
      return false;
    }
  }
}
