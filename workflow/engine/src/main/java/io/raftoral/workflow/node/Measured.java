package io.raftoral.workflow.node;

import io.raftoral.workflow.engine.run.LatencyRecorder;

/** A node that can be measured; the metrics ask for it. */
public interface Measured {

  /** What the node has counted up to now; of a node that does not {@linkplain #answers answer}, what is known. */
  Measurements measurements();

  /** Whether the node runs and its loop answers. One that does not leads nothing, whatever it said last. */
  boolean answers();

  /** Where listeners for durations are registered. */
  LatencyRecorder.All latencies();
}
