package io.raftoral.spring.boot;

import io.raftoral.workflow.RaftoralNode;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.availability.AvailabilityState;
import org.springframework.boot.availability.LivenessState;
import org.springframework.boot.health.application.LivenessStateHealthIndicator;

/**
 * Replaces Boot's liveness indicator, because a node that has stopped itself needs a process
 * restart.
 */
final class NodeLiveness extends LivenessStateHealthIndicator {
  private final NodeProbes probes;

  NodeLiveness(ApplicationAvailability availability, RaftoralNode node) {
    super(availability);
    probes = new NodeProbes(node);
  }

  @Override
  protected AvailabilityState getState(ApplicationAvailability availability) {
    return probes.hasFailed() ? LivenessState.BROKEN : super.getState(availability);
  }
}
