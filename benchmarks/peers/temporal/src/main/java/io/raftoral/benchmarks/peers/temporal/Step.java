package io.raftoral.benchmarks.peers.temporal;

import io.raftoral.benchmarks.load.SampleOrder;
import io.temporal.activity.ActivityInterface;

/**
 * The activity that the benchmark workflows call for each step. Temporal stores its result in the
 * event history.
 */
@ActivityInterface
public interface Step {
  SampleOrder make();
}
