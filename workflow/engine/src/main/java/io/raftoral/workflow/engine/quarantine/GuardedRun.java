package io.raftoral.workflow.engine.quarantine;

import io.raftoral.workflow.RunProblem;
import io.raftoral.workflow.engine.state.model.RunInfo;

/** The replica of a run whose code may execute only if the {@link CrashGuard} admits it. */
public interface GuardedRun {
  RunInfo info();

  /** Whether this node owns the run. */
  boolean isActive();

  /** Reports the replica as blocked. */
  void block(RunProblem problem);

  /** Called without the run's lock when the run's trial starts, so that it loads its threads. */
  void onAdmitted();
}
