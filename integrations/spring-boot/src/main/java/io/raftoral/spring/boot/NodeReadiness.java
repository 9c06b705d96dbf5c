package io.raftoral.spring.boot;

import io.raftoral.workflow.RaftoralNode;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.availability.AvailabilityState;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.boot.health.application.ReadinessStateHealthIndicator;

/**
 * Replaces Boot's readiness indicator, and also requires that the node is {@linkplain NodeProbes
 * ready}.
 */
final class NodeReadiness extends ReadinessStateHealthIndicator {
  private final NodeProbes probes;
  private final long maxApplyLag;

  NodeReadiness(ApplicationAvailability availability, RaftoralNode node, long maxApplyLag) {
    super(availability);
    probes = new NodeProbes(node);
    this.maxApplyLag = maxApplyLag;
  }

  @Override
  protected AvailabilityState getState(ApplicationAvailability availability) {
    return probes.isReady(maxApplyLag)
        ? super.getState(availability)
        : ReadinessState.REFUSING_TRAFFIC;
  }
}
