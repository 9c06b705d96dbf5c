package io.raftoral.simulation.workload;

import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.Effect;
import io.raftoral.workflow.OutcomeUnknownException;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.WorkflowContext;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeoutException;

/**
 * A workflow that calls one task for each letter of its program, and fails if a task has an outcome
 * that no worker could have given it. Workers echo their input, which contains a random value that
 * the workflow has just recorded.
 */
final class TaskProgram {
  /** The prefix of this workflow's input. */
  static final String PREFIX = "@";

  /** The ID prefix of workflows whose tasks a new owner may adopt (take over) after a failover. */
  static final String ADOPTABLE = "adoptable";

  /**
   * The letters from which programs are generated: {@code a} is a plain task, {@code n} has no
   * retries, {@code t} has a timeout, and {@code b} runs two tasks in parallel. {@link Input}
   * describes the others.
   */
  static final String STEPS = "aaoonftlpb";

  private static final RetryPolicy RETRY =
      RetryPolicy.exponential(6, Duration.ofMillis(5))
          .notOn(List.of(IllegalArgumentException.class));

  /** The task that the first workers handle. */
  static final TaskType<Input, String> WORK =
      TaskType.of("work", Input.class, String.class)
          .withTimeout(Duration.ofDays(1))
          .withRetry(RETRY);

  /** A task that has no worker until the cluster is healed. */
  static final TaskType<Input, String> LATE =
      TaskType.of("late", Input.class, String.class)
          .withTimeout(Duration.ofDays(1))
          .withRetry(RETRY);

  /**
   * The input of a task.
   *
   * @param step identifies the call among those of all workflows
   * @param kind {@code o} and {@code l} run at most once, {@code f} fails, and {@code p} reports
   *     progress
   */
  record Input(String step, char kind, String nonce) {
    String echo() {
      return step + " " + nonce;
    }

    boolean isAtMostOnce() {
      return kind == 'o' || kind == 'l';
    }
  }

  private TaskProgram() {}

  /** The workflow code. */
  static Long run(WorkflowContext context, String program) {
    if (program.startsWith(LongTaskProgram.PREFIX)) {
      return LongTaskProgram.run(context, program);
    }
    for (int i = PREFIX.length(); i < program.length(); i++) {
      String step = context.workflowId() + "/" + i;
      char kind = program.charAt(i);
      if (kind == 'b') {
        var _ =
            context.all(
                List.<Callable<Long>>of(
                    () -> call(context, step + "x", 'a'), () -> call(context, step + "y", 'o')));
      } else {
        var _ = call(context, step, kind);
      }
    }
    return 0L;
  }

  private static Long call(WorkflowContext context, String step, char kind) {
    Input input = new Input(step, kind, context.randomUuid().toString());
    TaskType<Input, String> type = kind == 'l' ? LATE : WORK;
    Effect<String> task =
        context.task(step.startsWith(ADOPTABLE) ? type : type.withoutAdoption(), input);
    task =
        switch (kind) {
          case 'o', 'l' -> task.withDelivery(Delivery.AT_MOST_ONCE);
          case 'n' -> task.withRetry(RetryPolicy.NONE);
          case 't' -> task.withTimeout(Duration.ofMillis(100));
          default -> task;
        };
    try {
      String result = task.call();
      require(kind != 'f' && result.equals(input.echo()), input, "returned " + result);
    } catch (OutcomeUnknownException unknown) {
      require(input.isAtMostOnce(), input, "has an unknown outcome");
    } catch (SideEffectFailedException failed) {
      boolean own =
          kind == 'f'
              && failed.is(NumberFormatException.class)
              && failed.failureMessage().equals(input.echo());
      require(
          own || !input.isAtMostOnce() && failed.is(TimeoutException.class),
          input,
          "failed: " + failed.getMessage());
    }
    return 0L;
  }

  private static void require(boolean possible, Input input, String outcome) {
    if (!possible) {
      throw new IllegalStateException("task " + input + " " + outcome);
    }
  }
}
