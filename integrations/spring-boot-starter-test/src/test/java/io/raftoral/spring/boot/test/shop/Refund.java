package io.raftoral.spring.boot.test.shop;

import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import java.time.Duration;

/** Calls the task that {@link Bank} handles. */
@DistributedWorkflow
public class Refund {
  private static final TaskType<String, String> REFUND =
      TaskType.of("refund", String.class, String.class)
          .withTimeout(Duration.ofDays(1))
          .withRetry(RetryPolicy.NONE);

  public String run(String order) {
    return Workflow.task(REFUND, order).call();
  }
}
