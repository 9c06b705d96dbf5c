package io.raftoral.workflow.engine;

import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.payload.Payloads;
import io.raftoral.workflow.wire.Answer;
import io.raftoral.workflow.wire.Result;
import org.jspecify.annotations.Nullable;

/** How a run ended: with what came of it. */
public record RunEnd(String workflowId, long run, RunStatus status, Result outcome) {
  /** What it returned, as JSON; null unless it completed. */
  public @Nullable String result() {
    return outcome instanceof Result.Value value ? Payloads.text(value.json()) : null;
  }

  /** Class name of what it failed with, null unless it failed. */
  public @Nullable String failureType() {
    return outcome instanceof Result.Failure failure ? failure.type() : null;
  }

  /** Null unless it failed. */
  public @Nullable String failureMessage() {
    return outcome instanceof Result.Failure failure ? failure.message() : null;
  }

  /** What callers that wait for the end are told. */
  public Answer answer() {
    return switch (outcome) {
      case Result.Value value -> new Answer.Completed(value.json());
      case Result.Failure failure -> Answer.Failed.of(status, failure);
      case Result.Unknown _ -> throw new IllegalStateException("the end of \"" + workflowId + "\" is recorded as unknown");
    };
  }
}
