package io.raftoral.workflow.internal.engine.operation;

import io.raftoral.workflow.internal.analysis.Initialization;

/** Creates the parts of a run's context that only stored runs need, from the layer above. */
public interface OldRunSupport {
  /** Returns the scheduler of a run that is not cooperative. */
  BranchScheduler threadScheduler(RunContext context);

  /** Returns the handling of a run that handles its start messages before its first wait. */
  StartMessages startMessages(RunContext context);

  /** The points in the main code at which such a run may handle them. Others ignore these. */
  interface StartMessages {
    StartMessages NONE = new StartMessages() {};

    /** Called before the entry method, or when plain code registers its first handler. */
    default void decide() {}

    /** Called after a step of the initialization, which may record nothing. */
    default void onStep(Initialization.End kind, String name) {}

    default void beforeOperation() {}

    /** Called when the code reaches a wait, side effect or fork. */
    default void onYield() {}
  }
}
