package io.raftoral.workflow.internal.engine.replica;

import io.raftoral.workflow.internal.base.RecordedRule;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Holds what a branch's signal handlers have thrown, until that branch can rethrow it. Except in an
 * edition 1 run, that is only ever a {@link ContinueAsNew}.
 */
public final class HandlerFailures {
  private final RunInfo run;
  private final BooleanSupplier inCleanup;

  /**
   * An exception that a signal handler has thrown, and that has yet to be rethrown in this branch.
   */
  private volatile @Nullable Throwable handlerFailure;

  /**
   * Like {@link #handlerFailure}, for a handler's failed step. It must not pass for the failure of
   * one of this branch's steps, so only a wait or the end of a saga body or branch rethrows it.
   */
  private @Nullable Throwable handlerStepFailure;

  /** Whether a wait for a child rethrows {@link #handlerStepFailure} too. */
  public boolean stepFailureEndsChildWait;

  HandlerFailures(RunInfo run, BooleanSupplier inCleanup) {
    this.run = run;
    this.inCleanup = inCleanup;
  }

  /**
   * Keeps the first exception of this branch's signal handlers. The journal records all of them.
   */
  public void addHandlerFailure(Throwable thrown) {
    if (handlerFailure == null) {
      handlerFailure = thrown;
    }
  }

  /** Keeps the first failed step of this branch's signal handlers. */
  public void addHandlerStepFailure(Throwable thrown) {
    if (handlerStepFailure == null) {
      handlerStepFailure = thrown;
    }
  }

  /** Whether the exceptions of handlers have to wait, because they would abandon cleanup. */
  public boolean defersHandlerFailures() {
    return inCleanup.getAsBoolean() && run.has(RecordedRule.DEFERRED_HANDLER_FAILURES);
  }

  /** Whether a handler has fixed the next run's input, and this branch has yet to end the run. */
  public boolean hasPendingContinuation() {
    return handlerFailure instanceof ContinueAsNew;
  }

  /** Throws a handler's continuation instead of starting further work. */
  public void throwIfPreempted() {
    if (hasPendingContinuation()
        && run.has(RecordedRule.CONTINUATIONS_COMPENSATE)
        && takeHandlerFailure(false) instanceof ContinueAsNew continuation) {
      throw continuation;
    }
  }

  /** Whether an exception of a signal handler can be rethrown now. */
  public boolean hasHandlerFailure(boolean includingSteps) {
    return (handlerFailure != null || includingSteps && handlerStepFailure != null)
        && !defersHandlerFailures();
  }

  /** Returns and clears an exception of a signal handler; null if none can be rethrown now. */
  public @Nullable Throwable takeHandlerFailure(boolean includingSteps) {
    if (!hasHandlerFailure(includingSteps)) {
      return null;
    }
    Throwable failure = handlerFailure;
    handlerFailure = null;
    if (failure == null) {
      failure = handlerStepFailure;
      handlerStepFailure = null;
      stepFailureEndsChildWait = false;
    }
    return failure;
  }
}
