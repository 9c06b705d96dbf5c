package io.raftoral.workflow.internal.base;

import java.util.function.BooleanSupplier;

/** The engine's workflow context as the bulk operations of a replicated list use it. */
public interface BulkCheckpoints {
  /** Returns false if the run's journal is older, and has a checkpoint per changed element. */
  boolean hasBulkCheckpoints();

  /**
   * Runs {@code changes}, and calls {@code checkpoint} whenever they are about to wait, fork,
   * commit or call a side effect. Other code can observe a variable only at those points.
   */
  boolean deferCheckpoint(BooleanSupplier changes, Runnable checkpoint);
}
