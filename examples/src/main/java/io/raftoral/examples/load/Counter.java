package io.raftoral.examples.load;

import io.raftoral.examples.service.Ledger;
import io.raftoral.examples.service.ServiceCall;
import io.raftoral.workflow.ReplicatedVar;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;

/** Counts up with one side effect per step. Useful for trying node failures. */
public final class Counter {
  /** The name under which the workflow is registered. */
  public static final String TYPE = "counter";

  private Counter() {}

  /**
   * The workflow's input.
   *
   * @param steps the number to count to
   * @param pauseMs the durable sleep after each step; 0 for none
   */
  public record Request(int steps, long pauseMs) {}

  /** The final count. */
  public record Answer(int count) {}

  /** Returns the workflow type, whose side effects call {@code ledger}. */
  public static WorkflowType<Request, Answer> type(Ledger ledger) {
    return WorkflowType.of(
        TYPE,
        1,
        Request.class,
        Answer.class,
        (workflow, request) -> run(workflow, request, ledger));
  }

  private static Answer run(WorkflowContext workflow, Request request, Ledger ledger) {
    ReplicatedVar<Integer> count = workflow.replicated("count", Integer.class, 0);
    while (count.get() < request.steps()) {
      int step = count.get() + 1;
      workflow
          .sideEffect(
              "step-" + step,
              Integer.class,
              call -> {
                ledger.record(ServiceCall.of(call));
                return step;
              })
          .withTimeout(Duration.ofMinutes(5))
          .call();
      count.set(step);
      if (request.pauseMs() > 0) {
        workflow.sleep(Duration.ofMillis(request.pauseMs()));
      }
    }
    return new Answer(count.get());
  }
}
