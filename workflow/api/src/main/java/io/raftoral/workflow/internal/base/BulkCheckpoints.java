package io.raftoral.workflow.internal.base;

import java.util.function.BooleanSupplier;

/** The engine's workflow context as replicated collections use it. */
public interface BulkCheckpoints {
  /** Whether the run has a rule that older stored runs lack. */
  boolean has(RecordedRule rule);

  /** Assigns a collection's variable, in a run with {@link RecordedRule#COLLECTION_CHANGES}. */
  <T> void recordChange(String variable, Class<? super T> type, CollectionChange<T> change);

  /** Returns false if the run's journal is older, and has a checkpoint per changed element. */
  boolean hasBulkCheckpoints();

  /**
   * Runs {@code changes}, and calls {@code checkpoint} whenever they are about to wait, fork,
   * commit or call a side effect. Other code can observe a variable only at those points.
   */
  boolean deferCheckpoint(BooleanSupplier changes, Runnable checkpoint);
}
