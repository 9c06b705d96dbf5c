package io.raftoral.workflow;

import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A read-only view of a run's committed state, which is passed to query handlers. */
public interface RunState {
  /** Returns the workflow ID. */
  String workflowId();

  /** Returns the run's status. */
  RunStatus status();

  /** Returns the run's headers, sorted by name; see {@link StartOptions#withHeader}. */
  Map<String, String> headers();

  /**
   * Returns the scheduled time of the run, if a schedule started it; see {@link
   * WorkflowContext#dueTime}.
   */
  Optional<Instant> dueTime();

  /** Returns the run's input, deserialized from JSON as {@code type}. */
  <I extends @Nullable Object> I input(Class<? super I> type);

  /** Returns the value of a replicated variable, or {@code initial} if it was never assigned. */
  <T extends @Nullable Object> T variable(String name, Class<? super T> type, T initial);

  /** Returns the run's input as a generic type. */
  <I extends @Nullable Object> I input(TypeRef<I> type);

  /**
   * Returns the value of a replicated variable of a generic type, or {@code initial} if it was
   * never assigned.
   */
  <T extends @Nullable Object> T variable(String name, TypeRef<T> type, T initial);
}
