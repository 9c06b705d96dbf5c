package io.raftoral.workflow.internal.engine.operation;

import io.raftoral.workflow.internal.engine.replica.Incarnation;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.wire.Result;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Applies an update's validator. During replay, the recorded decision to accept or reject the
 * update takes precedence, so a deployment may make a validator stricter or more lenient.
 */
final class UpdateValidation {
  /**
   * A marker in a recorded failure's list of supertypes, which means that the handler did not run.
   * Since format 5.
   */
  private static final String REJECTED = "io.raftoral.workflow.Rejected";

  private UpdateValidation() {}

  /** Returns the failure with which the update is answered, or null if its handler must run. */
  static Result.@Nullable Failure rejection(
      RunEnvironment context, String requestId, Runnable validator) {
    Result.Failure validatorFailure = null;
    try {
      // The validator also runs during replay, because existing workflows may change state in a
      // validator.
      validator.run();
    } catch (Incarnation.ThreadDiscarded discarded) {
      throw discarded;
    } catch (Throwable thrown) {
      validatorFailure = context.toFailure(thrown);
    }
    if (context.branch().journal().isPastHandlerEnd()) {
      return null;
    }
    boolean rejects = validatorFailure != null;
    context
        .branch()
        .journal()
        .replayOutOfTurnBefore(outcome ->
            outcome == null || outcome instanceof Outcome.LimitReached
                ? rejects
                : isRejection(outcome, requestId));
    Outcome next = context.branch().journal().peekNext();
    if (next == null || next instanceof Outcome.LimitReached) {
      return validatorFailure == null ? null : marked(validatorFailure);
    }
    if (next instanceof Outcome.Answered answer
        && answer.requestId().equals(requestId)
        && answer.result() instanceof Result.Failure recorded) {
      return validatorFailure != null || recorded.isA(REJECTED) ? recorded : null;
    }
    return null;
  }

  private static boolean isRejection(Outcome outcome, String requestId) {
    return outcome instanceof Outcome.Answered answer
        && answer.requestId().equals(requestId)
        && answer.result() instanceof Result.Failure failure
        && failure.isA(REJECTED);
  }

  private static Result.Failure marked(Result.Failure failure) {
    List<String> supertypes =
        Stream.concat(failure.supertypes().stream(), Stream.of(REJECTED)).toList();
    return new Result.Failure(failure.type(), failure.message(), supertypes, failure.origin());
  }
}
