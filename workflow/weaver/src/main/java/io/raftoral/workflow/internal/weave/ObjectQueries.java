package io.raftoral.workflow.internal.weave;

import io.raftoral.workflow.RunState;
import org.jspecify.annotations.Nullable;

/** Workflow code whose queries are methods of its workflow object. */
public interface ObjectQueries {
  /** Calls a query method on an object that a replay has built, and that no other thread uses. */
  @Nullable Object query(Object workflow, String name, RunState run, @Nullable Object argument)
      throws Exception;
}
