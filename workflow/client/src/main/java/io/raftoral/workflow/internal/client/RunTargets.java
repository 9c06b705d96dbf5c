package io.raftoral.workflow.internal.client;

import io.raftoral.workflow.LaterSignals;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RestartPlan;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.internal.restart.RestartPoint;
import io.raftoral.workflow.internal.wire.Request;
import java.util.StringJoiner;
import java.util.function.Consumer;

/** Binds the requests of operator tools to the run that they have inspected. */
public final class RunTargets {
  private RunTargets() {}

  /**
   * Restarts a workflow from its suggested point. A point without a warning is refused if a step
   * has made it unsafe since.
   */
  public static void restartAsPlanned(
      RaftoralClient client, String id, RestartPlan plan, LaterSignals later, String requestId) {
    if (plan.warning().isEmpty() && client instanceof ProtocolClient protocol) {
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

  /** Retries a step, and returns the warning instead of logging it; empty if there is none. */
  public static String retryStep(RaftoralClient client, String id, String step, String requestId) {
    StringJoiner warnings = new StringJoiner("; ");
    retryStep(client, id, step, requestId, warnings::add);
    return warnings.toString();
  }

  /** Retries a step. {@code onWarning} is called first, and can prevent the retry by throwing. */
  public static void retryStep(
      RaftoralClient client, String id, String step, String requestId, Consumer<String> onWarning) {
    if (client instanceof ProtocolClient protocol) {
      protocol.retryStep(id, step, requestId, onWarning);
    } else {
      client.retryStep(id, step, requestId);
    }
  }

  /**
   * Retries a step of a run that was open when an operator selected it. A run that has ended since
   * is not restarted: a colleague may have failed it on purpose.
   */
  public static void retryOpenStep(
      RaftoralClient client, String id, String step, String requestId) {
    try {
      if (client instanceof ProtocolClient protocol) {
        protocol.endBackoff(id, step, false, requestId);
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
