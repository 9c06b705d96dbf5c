package io.raftoral.workflow.internal.engine.replica;

import io.raftoral.workflow.internal.engine.state.model.RunInfo;

/**
 * A branch that runs a side effect or waits to start one, as the node's admission control sees it.
 */
interface EffectCaller {
  /** Returns the slot that determines the owner of the branch's run. */
  int ownerSlot();

  RunInfo runInfo();

  /** Lets a waiting branch try again. */
  void wakeUp();

  /** Interrupts the running effect, if there is one. */
  void onLeaseLost();
}
