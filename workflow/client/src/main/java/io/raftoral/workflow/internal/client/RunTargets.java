package io.raftoral.workflow.internal.client;

import io.raftoral.workflow.LaterSignals;
import io.raftoral.workflow.PausedType;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RestartPlan;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.RunSummary;
import io.raftoral.workflow.WorkflowHandle;
import io.raftoral.workflow.internal.payload.DecodingErrors;
import io.raftoral.workflow.internal.restart.RestartPoint;
import io.raftoral.workflow.internal.wire.Request;
import java.util.Objects;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Binds the requests of operator tools to the run that they have inspected. */
public final class RunTargets {
  private RunTargets() {}

  /**
   * Restarts a workflow from its suggested point. It is refused if a step has made it unsafe since.
   */
  public static void restartAsPlanned(
      RaftoralClient client, String id, RestartPlan plan, LaterSignals later, String requestId) {
    if (client instanceof ProtocolClient protocol) {
      long steps =
          plan.steps().stream()
              .filter(
                  step -> step.state() != RestartPlan.State.FAILED || !step.kind().equals("effect"))
              .count();
      protocol.restart(id, plan.position(), later, requestId, steps);
    } else {
      client.restart(id, plan.position(), later, requestId);
    }
  }

  /** Retries a step, and returns the risk that the caller has confirmed; empty if there is none. */
  public static String retryStep(
      RaftoralClient client, String id, String step, String requestId, boolean confirmed) {
    StringJoiner warnings = new StringJoiner("; ");
    if (client instanceof ProtocolClient protocol) {
      protocol.retryStep(id, step, requestId, confirmed, warnings::add);
    } else {
      client.retryStep(id, step, requestId, confirmed);
    }
    return warnings.toString();
  }

  /** Refuses an action whose risk the operator has not confirmed. */
  static void refuseUnconfirmed(String risk) {
    throw new RefusedException(
        RefusedException.Code.BAD_REQUEST,
        "nothing was done, because the "
            + risk
            + ". To accept that, repeat the request with --confirm, \"confirm\": true or the argument confirmed");
  }

  /**
   * Retries a step of a run that was open when an operator selected it. A run that has ended since
   * is not restarted: a colleague may have failed it on purpose.
   */
  public static void retryOpenStep(
      RaftoralClient client, String id, String step, String requestId) {
    try {
      if (client instanceof ProtocolClient protocol) {
        protocol.endBackoff(id, step, false, requestId, false);
      } else if (client.describe(id).summary().status().ended()) {
        throw new RefusedException(RefusedException.Code.RUN_ENDED, id);
      } else {
        client.retryStep(id, step, requestId);
      }
    } catch (RefusedException refused) {
      throw refused.code() == RefusedException.Code.RUN_ENDED
          ? new RefusedException(
              refused.code(), "workflow \"" + id + "\" was not retried: the selected run has ended")
          : refused;
    }
  }

  /** Returns a workflow's latest run; null if it has none. */
  static @Nullable RunSummary latestRun(RaftoralClient client, String id) {
    try {
      return client.describe(id).summary();
    } catch (RefusedException refused) {
      if (refused.code() == RefusedException.Code.UNKNOWN_WORKFLOW) {
        return null;
      }
      throw refused;
    }
  }

  /**
   * Sends a start, and returns whether it has created a run, as opposed to finding one that existed
   * before. Empty if the caller may not read runs.
   */
  public static Optional<Boolean> startsNewRun(
      RaftoralClient client, String id, Supplier<WorkflowHandle<?>> start) {
    RunSummary before;
    try {
      before = latestRun(client, id);
    } catch (RaftoralException unreadable) {
      if (unreadable instanceof RefusedException refused && refused.retryable()) {
        throw refused;
      }
      var _ = start.get();
      return Optional.empty();
    }
    long run = start.get().startedRun();
    return Optional.of(before == null || before.status().ended() && run > before.run());
  }

  /**
   * Refuses to retry a group while its type is paused. The pause would hold the attempts, and then
   * release them together instead of at the group's rate.
   */
  public static void requireUnpaused(RaftoralClient client, Supplier<@Nullable String> type) {
    for (PausedType paused : client.pausedTypes()) {
      if (!paused.isResuming() && paused.type().equals(type.get())) {
        throw new RefusedException(
            RefusedException.Code.UNAVAILABLE,
            "workflow type "
                + paused.type()
                + " is paused, so its steps cannot be retried; resume the type first, with a rate for its held steps");
      }
    }
  }

  /**
   * Has a waiting call check a result, without completing it.
   *
   * @param json null to check nothing
   * @return the call's result type or {@code void}; empty if the node cannot check results
   */
  public static String previewResult(
      RaftoralClient client, String id, String step, String at, @Nullable String json) {
    if (!(client instanceof ProtocolClient protocol)) {
      return "";
    }
    Request.CompleteStep.Response preview =
        protocol.sendCompletion(
            id,
            step,
            Request.Command.ANY_RUN,
            at,
            Objects.requireNonNullElse(json, "null"),
            Request.CompleteStep.PREVIEW_ID);
    if (json != null && preview.problem() != null) {
      throw new RefusedException(
          RefusedException.Code.BAD_REQUEST,
          DecodingErrors.open(preview.problem(), protocol.envelopes()));
    }
    return Objects.requireNonNullElse(preview.resultType(), "");
  }

  /** Returns the position of the call that {@code completeStep} would complete. */
  public static String findWaitingCall(RaftoralClient client, String id, String step, String at) {
    return client instanceof ProtocolClient protocol
        ? protocol
            .sendCompletion(
                id, step, Request.Command.ANY_RUN, at, "null", ProtocolClient.requestId())
            .at()
        : at;
  }

  /** Checks the retry of a finished run, and returns its warning; empty if there is none. */
  public static String previewRetry(RaftoralClient client, String id, String step) {
    StringJoiner warnings = new StringJoiner("; ");
    RunDescription run = client.describe(id);
    if (run.summary().status().ended()) {
      var ignored = RestartPoint.forRetry(client, run, step, warnings::add);
    }
    return warnings.toString();
  }
}
