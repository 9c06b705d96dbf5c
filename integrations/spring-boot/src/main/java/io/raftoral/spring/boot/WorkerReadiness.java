package io.raftoral.spring.boot;

import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.availability.AvailabilityState;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.boot.health.application.ReadinessStateHealthIndicator;

/**
 * The readiness indicator for client mode. An application with a worker is ready only after that
 * worker has first connected to a node, so that a rollout with a wrong address or certificate does
 * not replace healthy workers.
 */
final class WorkerReadiness extends ReadinessStateHealthIndicator {
  private final WorkerLifecycle worker;

  WorkerReadiness(ApplicationAvailability availability, WorkerLifecycle worker) {
    super(availability);
    this.worker = worker;
  }

  @Override
  protected AvailabilityState getState(ApplicationAvailability availability) {
    return worker.isConnecting() ? ReadinessState.REFUSING_TRAFFIC : super.getState(availability);
  }
}
