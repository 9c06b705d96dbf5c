package io.raftoral.workflow.internal.engine.read;

import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.internal.base.RecordedRule;
import io.raftoral.workflow.internal.payload.Payloads;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Result;
import org.jspecify.annotations.Nullable;

/**
 * The final status and result of a run.
 *
 * @param resultType the name of the result type that this node has registered; empty if unknown
 */
public record RunEnd(
    String workflowId, long run, RunStatus status, Result outcome, int format, String resultType) {
  /** An end whose result type is unknown. */
  public RunEnd(String workflowId, long run, RunStatus status, Result outcome, int format) {
    this(workflowId, run, status, outcome, format, "");
  }

  /** Returns the result as JSON; null unless the run completed. */
  public @Nullable String result() {
    return outcome instanceof Result.Value value ? Payloads.text(value.json()) : null;
  }

  /** Returns the class name of the failure; null unless the run failed. */
  public @Nullable String failureType() {
    return outcome instanceof Result.Failure failure ? failure.type() : null;
  }

  /** Returns the message of the failure; null unless the run failed. */
  public @Nullable String failureMessage() {
    return outcome instanceof Result.Failure failure ? failure.message() : null;
  }

  /** Returns the response for clients that await the run's result. */
  public Answer answer() {
    return switch (outcome) {
      case Result.Value value ->
          new Answer.Completed(value.json(), RecordedRule.SCHEMA_CHECKS.isIn(format), resultType);
      case Result.Failure failure -> Answer.Failed.of(status, failure);
      case Result.Unknown _ ->
          throw new IllegalStateException(
              "the end of \"" + workflowId + "\" is recorded as unknown");
    };
  }
}
