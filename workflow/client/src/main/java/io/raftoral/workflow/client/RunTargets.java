package io.raftoral.workflow.client;

import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.wire.FormatFeature;

/** Tells the operator tools whether they can use {@link RaftoralClient#forRun}. */
public final class RunTargets {
  private RunTargets() {}

  /** Whether the cluster's format lets a request name its run. */
  public static boolean areSupported(RaftoralClient client) {
    return client.clusterStatus(false).nodes().stream()
        .anyMatch(node -> FormatFeature.RUN_TARGETS.isIn(node.format()));
  }
}
