package io.raftoral.workflow.internal.engine.operation;

import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs the branches and handlers of a run. Every new run uses {@link CooperativeScheduler}; see
 * {@link OldRunSupport} for stored runs.
 */
public interface BranchScheduler {
  /**
   * Runs at least one branch, and returns all results for {@code ALL}, or else the deciding one.
   */
  <T extends @Nullable Object> List<T> fork(
      Outcome.Join join, List<? extends Callable<? extends T>> branches, int maxConcurrency);

  /** Called before the current branch registers a handler. */
  void prepareForHandlers();

  /** Starts a handler, and returns once it waits or has ended. */
  void startHandler(String name, Runnable handler);

  /** Implements {@code WorkflowContext.handlersFinished}. */
  boolean handlersFinished();

  /** Runs all attempts of a side effect call. */
  <T extends @Nullable Object> T callEffect(Delivery delivery, Supplier<T> attempts);

  /** Whether a branch may use the variables and completions of other branches. */
  boolean sharesState();

  /** Whether handlers may wait and call side effects. */
  boolean allowsStepsInHandlers();
}
