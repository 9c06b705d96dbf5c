package io.raftoral.examples.load;

import io.raftoral.examples.service.Ledger;
import io.raftoral.examples.service.ServiceCall;
import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.OutcomeUnknownException;
import io.raftoral.workflow.ReplicatedVar;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Exercises the operations that a node failure can affect: repeatable and at-most-once side
 * effects, checkpoints, timers and signals. The {@code raftoral storm} chaos test runs thousands of
 * these, and compares their results with the side effects that the {@link Ledger} recorded.
 */
public final class Errand {
  /** The name under which the workflow is registered. */
  public static final String TYPE = "errand";

  /** The effect that runs at most once. */
  public static final String ONCE = "once";

  /** The signal that is received {@link Request#signals()} times; its value is a number. */
  public static final String SIGNAL = "number";

  private Errand() {}

  /**
   * The workflow's input.
   *
   * @param steps the number of at-least-once side effects, each followed by a checkpoint and a
   *     sleep
   * @param pauseMs the duration of each sleep
   * @param signals the number of signals to wait for
   */
  public record Request(int steps, long pauseMs, int signals) {}

  /**
   * The workflow's result.
   *
   * @param onceKnown whether the at-most-once side effect is known to have run
   * @param numbers the signals' values, in arrival order
   */
  public record Answer(int steps, boolean onceKnown, List<Integer> numbers) {}

  /** Returns the side effect name for a step. Steps are numbered from 1. */
  public static String step(int number) {
    return "step-" + number;
  }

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
    ReplicatedVar<Integer> done = workflow.replicated("done", Integer.class, 0);
    while (done.get() < request.steps()) {
      int step = done.get() + 1;
      call(workflow, step(step), Delivery.AT_LEAST_ONCE, ledger);
      done.set(step);
      workflow.sleep(Duration.ofMillis(request.pauseMs()));
    }
    boolean onceKnown = true;
    try {
      call(workflow, ONCE, Delivery.AT_MOST_ONCE, ledger);
    } catch (OutcomeUnknownException e) {
      onceKnown = false;
    }
    List<Integer> numbers = new ArrayList<>();
    while (numbers.size() < request.signals()) {
      numbers.add(workflow.receive(SIGNAL, Integer.class));
    }
    return new Answer(done.get(), onceKnown, numbers);
  }

  private static void call(
      WorkflowContext workflow, String name, Delivery delivery, Ledger ledger) {
    workflow
        .sideEffect(
            name,
            Void.class,
            call -> {
              ledger.record(ServiceCall.of(call));
              return null;
            })
        .withDelivery(delivery)
        .withTimeout(Duration.ofMinutes(5)) // longer than a ledger retries a request
        .call();
  }
}
