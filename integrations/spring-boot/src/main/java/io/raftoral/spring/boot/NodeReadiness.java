package io.raftoral.spring.boot;

import io.raftoral.workflow.NodeHealth;
import io.raftoral.workflow.NodeStoppedException;
import io.raftoral.workflow.RaftoralNode;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.availability.AvailabilityState;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.boot.health.application.ReadinessStateHealthIndicator;

/**
 * In place of Boot's own readiness: the application is ready when it says so and its node has
 * caught up with a leader. It stays ready when the leader is lost, which all instances notice at
 * once: requests wait for the next one. An enforced replay check withholds readiness until the
 * build has passed.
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
      // It starts again from the beginning.
      caughtUp = false;
      return false;
    }
  }
}
