package io.raftoral.examples.samples;

import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import java.time.Duration;
import java.time.Instant;

/** Sleeps and returns the actual duration, which is longer if the cluster was down. */
@DistributedWorkflow(name = Sleeper.TYPE)
public final class Sleeper {
  /** The name under which the workflow is registered. */
  public static final String TYPE = "sleeper";

  Sleeper() {}

  /** How long to sleep; a negative time fails the run. */
  public record Request(long millis) {}

  /** The measured duration of the sleep. */
  public record Answer(long sleptMillis) {}

  /** Returns the workflow type. */
  @SuppressWarnings("unchecked") // the types of the entry method
  public static WorkflowType<Request, Answer> type() {
    return (WorkflowType<Request, Answer>) WorkflowType.of(Sleeper.class);
  }

  /** The workflow. */
  public Answer run(Request request) {
    if (request.millis() < 0) {
      throw new IllegalArgumentException("cannot sleep for " + request.millis() + " ms");
    }
    Instant asleep = Workflow.now();
    Workflow.sleep(Duration.ofMillis(request.millis()));
    return new Answer(Duration.between(asleep, Workflow.now()).toMillis());
  }
}
