package io.raftoral.workflow.node.kubernetes;

import io.raftoral.workflow.internal.node.kubernetes.JobRunner;
import java.io.IOException;

/**
 * The entry point of the Helm chart's Kubernetes jobs. They run in the service's image, without
 * starting the service. Copies of the chart depend on this class's name and on its environment
 * variables.
 */
public final class ChartJobs {
  private ChartJobs() {}

  /** See {@link JobRunner#run}. */
  public static void main(String[] arguments) throws IOException, InterruptedException {
    JobRunner.run(arguments);
  }
}
