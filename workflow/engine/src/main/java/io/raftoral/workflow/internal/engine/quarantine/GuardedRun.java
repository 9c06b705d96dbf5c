package io.raftoral.workflow.internal.engine.quarantine;

import io.raftoral.workflow.RunProblem;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;

/** The replica of a run whose code may execute only if the {@link CrashGuard} admits it. */
public interface GuardedRun {
  RunInfo info();

  /** Whether this node owns the run. */
  boolean isActive();

  /** Reports the replica as blocked. */
  void block(RunProblem problem);

  /**
   * Called without the run's lock when {@link Probation} allows the run to execute, so that the
   * replica creates its threads.
   */
  void onAdmitted();
}
