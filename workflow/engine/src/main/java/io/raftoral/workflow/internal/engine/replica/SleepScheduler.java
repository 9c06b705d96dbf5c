package io.raftoral.workflow.internal.engine.replica;

import io.raftoral.workflow.RunActivity;
import java.util.List;

/** Puts idle runs to sleep. Any thread may call it, with a run's lock held. */
public interface SleepScheduler {
  /** Schedules a sweep for idle runs because a thread starts waiting. */
  void scheduleSweep();

  /** Proposes that a run sleeps now, because memory is short. Returns false if it cannot sleep. */
  boolean tryProposeEarlySleep(RunHost host);

  /** Returns what a run's branches wait for, as it is shown while the run has no threads. */
  List<RunActivity> summarizeWaits(RunHost host);
}
