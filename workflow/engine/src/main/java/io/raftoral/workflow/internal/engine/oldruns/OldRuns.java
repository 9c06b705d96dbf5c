package io.raftoral.workflow.internal.engine.oldruns;

import io.raftoral.workflow.internal.engine.operation.BranchScheduler;
import io.raftoral.workflow.internal.engine.operation.OldRunSupport;
import io.raftoral.workflow.internal.engine.operation.RunContext;

/** The entry point of this package. */
public enum OldRuns implements OldRunSupport {
  SUPPORT;

  @Override
  public BranchScheduler threadScheduler(RunContext context) {
    return new ThreadScheduler(context);
  }

  @Override
  public StartMessages startMessages(RunContext context) {
    return new EarlyStartMessages(context);
  }
}
