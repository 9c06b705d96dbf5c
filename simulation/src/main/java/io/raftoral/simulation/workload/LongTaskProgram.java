package io.raftoral.simulation.workload;

import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.Effect;
import io.raftoral.workflow.OutcomeUnknownException;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.WorkflowCancelledException;
import io.raftoral.workflow.WorkflowContext;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeoutException;

/**
 * Workflows with one task that runs long enough to be recorded in the replicated state, so that a
 * new owner can adopt it (take it over) after a failover. The input of such a workflow is {@link
 * #PREFIX} and the name of a {@link Kind}.
 */
final class LongTaskProgram {
  static final String PREFIX = TaskProgram.PREFIX + TaskProgram.PREFIX;
  static final String QUEUE = "long-tasks";
  static final String COMPENSATION = "compensate-task";

  enum Kind {
    /** Runs at most once. */
    ONCE,
    /** Runs at most once, and every worker declines it after a while. */
    DECLINED,
    /** Exceeds its timeout. */
    OVERDUE,
    /** Has no worker, so only its total timeout ends it. */
    UNHANDLED,
    /** Is cancelled, and the workflow waits for it. */
    CANCELLED,
    /** Holds a permit of a queue that is busy enough for permits to be cached. */
    LIMITED;

    /** The task, whose input is an object with the workflow ID. */
    TaskType<Input, String> type() {
      return TaskType.of(name(), Input.class, String.class)
          .withTimeout(Duration.ofDays(1))
          .withRetry(RetryPolicy.NONE);
    }
  }

  record Input(String workflowId) {}

  private LongTaskProgram() {}

  static Long run(WorkflowContext context, String program) {
    Kind kind = Kind.valueOf(program.substring(PREFIX.length()));
    if (kind == Kind.LIMITED) {
      var _ =
          context.all(
              List.<Callable<Long>>of(() -> call(context, kind), () -> keepQueueBusy(context)));
      return 0L;
    }
    return call(context, kind);
  }

  private static Long keepQueueBusy(WorkflowContext context) {
    for (int i = 0; i < 30; i++) {
      var _ =
          context
              .sideEffect("use-permit", Long.class, _ -> 0L)
              .withTimeout(Program.LONG_TIMEOUT)
              .withLimit(QUEUE)
              .call();
      context.sleep(Duration.ofMillis(50));
    }
    return 0L;
  }

  private static Long call(WorkflowContext context, Kind kind) {
    Effect<String> task = context.task(kind.type(), new Input(context.workflowId()));
    task =
        switch (kind) {
          case ONCE, DECLINED -> task.withDelivery(Delivery.AT_MOST_ONCE);
          case OVERDUE -> task.withTimeout(Duration.ofSeconds(4));
          case UNHANDLED -> task.withTotalTimeout(Duration.ofSeconds(5));
          case CANCELLED -> task.withCancellationWait(Duration.ofMinutes(1));
          case LIMITED -> task.withLimit(QUEUE);
        };
    try {
      if (!task.call().equals(context.workflowId())) {
        throw new IllegalStateException("task " + kind + " has the result of another one");
      }
    } catch (WorkflowCancelledException cancelled) {
      var _ =
          context.shielded(() ->
              context
                  .sideEffect(COMPENSATION, Long.class, _ -> 0L)
                  .withTimeout(Program.LONG_TIMEOUT)
                  .call());
      throw cancelled;
    } catch (OutcomeUnknownException unknown) {
      if (kind != Kind.ONCE && kind != Kind.DECLINED) {
        throw unknown;
      }
    } catch (PayloadException declined) {
      if (kind != Kind.DECLINED) {
        throw declined;
      }
    } catch (SideEffectFailedException failed) {
      if (!failed.is(TimeoutException.class)) {
        throw failed;
      }
    }
    return 0L;
  }
}
