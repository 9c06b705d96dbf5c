package io.raftoral.workflow.client;

import io.raftoral.workflow.ClientProvider;
import io.raftoral.workflow.LaterSignals;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RestartPlan;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.wire.FormatFeature;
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

  /** Checks the retry of a finished run, and returns its warning; empty if there is none. */
  public static String previewRetry(RaftoralClient client, String id, String step) {
    StringJoiner warnings = new StringJoiner("; ");
    RunDescription run = client.describe(id);
    if (run.summary().status().ended()) {
      var ignored = ClientProvider.retryPoint(client, run, step, warnings::add);
    }
    return warnings.toString();
  }

  /** Whether the cluster's format lets a request name its run. */
  public static boolean areSupported(RaftoralClient client) {
    return client.clusterStatus(false).nodes().stream()
        .anyMatch(node -> FormatFeature.RUN_TARGETS.isIn(node.format()));
  }
}
