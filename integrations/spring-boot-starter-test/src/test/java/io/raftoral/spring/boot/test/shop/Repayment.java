package io.raftoral.spring.boot.test.shop;

import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import java.time.Duration;

/** Retries the task that {@link Bank} handles. */
@DistributedWorkflow
public class Repayment {
  private static final TaskType<String, String> REFUND =
      TaskType.of("refund", String.class, String.class)
          .withRetry(RetryPolicy.exponential(4, Duration.ofSeconds(1)));

  public String run(String order) {
    return Workflow.task(REFUND, order).withTimeout(Duration.ofSeconds(30)).call();
  }
}
