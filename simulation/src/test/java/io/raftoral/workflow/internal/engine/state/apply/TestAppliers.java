package io.raftoral.workflow.internal.engine.state.apply;

import io.raftoral.storage.StateStore;
import io.raftoral.workflow.internal.engine.state.codec.KeyLayout;

/** Gives the simulator's properties an applier whose budget little data can exceed. */
public final class TestAppliers {
  private TestAppliers() {}

  public static Applier withBudget(
      KeyLayout keys, StateStore store, long stepBytes, long cacheBytes) {
    return new Applier(keys, store, stepBytes, cacheBytes);
  }
}
