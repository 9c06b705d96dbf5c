package io.raftoral.benchmarks.workflow;

import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Replicated;
import java.util.function.IntSupplier;

/** The workflow that {@link FieldWriteBenchmark} measures. It increments a replicated field. */
@DistributedWorkflow
public class CountingWorkflow implements IntSupplier {
  @Replicated private int count;

  @Override
  public int getAsInt() {
    count++;
    return count;
  }
}
