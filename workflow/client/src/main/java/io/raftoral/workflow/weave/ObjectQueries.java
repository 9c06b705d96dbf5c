package io.raftoral.workflow.weave;

import org.jspecify.annotations.Nullable;
import io.raftoral.workflow.RunState;
/** Workflow code whose queries are methods of its workflow object. */
public interface ObjectQueries {
  /** Calls a query method on an object that a replay has built, and that no other thread uses. */
  @Nullable Object query(Object workflow, String name, RunState run, @Nullable Object argument) throws Exception;
}
