package io.raftoral.workflow.internal.weave;

import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.internal.base.RecordedRule;
import org.jspecify.annotations.Nullable;

/**
 * The engine's workflow context as annotated workflows use it. It receives their lifecycle
 * callbacks, and exposes the format version in which the run started, whose behavior the run keeps.
 */
public interface RunOfFormat extends WorkflowContext {
  /** One of {@link io.raftoral.workflow.internal.wire.Format}. */
  int format();

  /** Whether the run has a rule that older stored runs lack. */
  boolean has(RecordedRule rule);

  /** Whether the run's steps have the {@linkplain RecordedRule#STEP_DEFAULTS default options}. */
  boolean hasStepDefaults();

  /**
   * Called before the code receives an exception that was rebuilt from a side effect's recorded
   * failure.
   */
  default void onFailureRebuilt(Throwable rebuilt) {}

  /** Called when the object of an annotated workflow has been created. */
  default void setWorkflowObject(Object workflow) {}

  /** The object of an annotated workflow, or null if it has not been created. */
  default @Nullable Object workflowObject() {
    return null;
  }

  /** Called when an exception enters a {@code finally} block of a woven class. Must not throw. */
  default void onFinallyEntered(Throwable thrown) {}

  /**
   * Called when an annotated workflow has registered its handlers, just before its entry method.
   */
  default void beforeEntryMethod() {}

  /** Called when an annotated workflow has assigned a field. */
  default void onFieldAssigned(String name) {}

  /**
   * Reports a problem of the workflow's code. Workflow code may call this on any replica; it takes
   * no journal position. The message must contain no payload values.
   */
  void report(String problem);

  /**
   * Returns a counter that changes whenever workflow code of this run resumes, or -1 if some may be
   * executing. A side effect's body calls this to learn whether it ran alone.
   */
  long turnCount();

  /**
   * Whether a run without {@link RecordedRule#SERVICE_STEPS} records this call of a service all the
   * same, because code of a later edition has taken the run over.
   *
   * @param isNameShared whether the workflow has a step of its own with this name
   */
  boolean recordsServiceCall(String effect, boolean atMostOnce, boolean isNameShared);

  /**
   * Whether the run cannot record this side effect here, because earlier code has continued without
   * it, or because its scheduler allows no step in a handler.
   */
  boolean hasSkipped(String effect, boolean atMostOnce);
}
