package io.raftoral.workflow.internal.metrics;

import io.raftoral.workflow.internal.engine.cluster.LatencyRecorder;

/** A node as a source of metrics. */
public interface MetricsSource {

  /**
   * Returns the current values, or the last known ones if the node is not {@linkplain #isResponsive
   * responsive}.
   */
  Measurements measurements();

  /**
   * Whether the node is running and its driver loop responds. If not, its last reported role is
   * meaningless.
   */
  boolean isResponsive();

  /** Returns the registry for latency recorders. */
  LatencyRecorder.Composite latencies();
}
