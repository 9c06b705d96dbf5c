package io.raftoral.workflow.client;

import io.raftoral.workflow.LaterSignals;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RestartPlan;
import io.raftoral.workflow.wire.FormatFeature;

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

  /** Whether the cluster's format lets a request name its run. */
  public static boolean areSupported(RaftoralClient client) {
    return client.clusterStatus(false).nodes().stream()
        .anyMatch(node -> FormatFeature.RUN_TARGETS.isIn(node.format()));
  }
}
