package io.raftoral.benchmarks.peers.temporal;

import io.raftoral.benchmarks.load.SampleOrder;
import io.temporal.activity.ActivityInterface;

/** One step: returns a value, which the history keeps. */
@ActivityInterface
public interface Step {
  SampleOrder make();
}
