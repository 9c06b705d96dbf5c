package shop;

import io.raftoral.workflow.ChildWorkflow;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.ReplicatedVar;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import shop.woven.Dispatch;

/**
 * Runs that use what release 0.6.0 added: edition 2, marked compensations, shielded cleanup,
 * warnings and watches.
 */
final class Editions {
  private static final Duration YEARS = Duration.ofDays(3650);

  /** Where a saga is left open. */
  public enum Stop {
    BACKOFF,
    LAST_BACKOFF,
    LONG_BACKOFF,
    EFFECT,
    WAIT,
    COMPENSATION_BACKOFF,
    COMPENSATION_EFFECT,
    COMPENSATION_WAIT,
    CLEANUP
  }

  public record Order(Stop stop, int pauseSeconds) {}

  static final WorkflowType<Order, String> SAGA =
      WorkflowType.of("saga", 1, Order.class, String.class, Editions::saga);
  static final WorkflowType<String, String> RACE =
      WorkflowType.of("race", 1, String.class, String.class, Editions::race);
  static final WorkflowType<String, String> DEFERRED =
      WorkflowType.of("deferred", 1, String.class, String.class, Editions::deferred);
  static final List<WorkflowType<?, ?>> ALL = List.of(SAGA, RACE, DEFERRED);

  private Editions() {}

  static void open(RaftoralClient client, String prefix, int pauseSeconds) {
    for (Stop stop : Stop.values()) {
      client.start(SAGA, prefix + "saga-" + stop, new Order(stop, pauseSeconds));
    }
    awaitStep(client, prefix + "saga-CLEANUP", "charge");
    client.cancel(prefix + "saga-CLEANUP", "not wanted");

    client.startAndUpdate(Dispatch::run, prefix + "dispatch", "books", Dispatch::insure, 40);
    client
        .handle(prefix + "dispatch")
        .awaitValue(
            "status",
            String.class,
            status -> status.startsWith("unlabelled"),
            Duration.ofMinutes(1));
    client.find(Dispatch.class, prefix + "dispatch").signal(Dispatch::invoice);
    client.find(Dispatch.class, prefix + "dispatch").signal(Dispatch::bookAtClose, "lamp");
    client.handle(prefix + "dispatch").signal("insure", -1);

    client.start(RACE, prefix + "race", "");
  }

  static void finish(RaftoralClient client, String prefix) {
    client.cancel(prefix + "saga-LONG_BACKOFF", "too slow");
  }

  private static void awaitStep(RaftoralClient client, String id, String step) {
    client
        .handle(id)
        .awaitValue("steps", String.class, steps -> steps.contains(step), Duration.ofMinutes(1));
  }

  private static String saga(WorkflowContext context, Order order) {
    ReplicatedVar<String> steps = context.replicated("steps", String.class, "");
    Duration pause = Duration.ofSeconds(order.pauseSeconds());
    try {
      return context.saga(saga -> {
        saga.compensateWith(() -> note(steps, call(context, "release", 0, pause)));
        note(steps, call(context, "reserve", 0, pause));
        saga.compensateWith(() -> note(steps, refund(context, order.stop(), pause)));
        note(steps, call(context, "charge", 0, pause));
        note(steps, ship(context, order.stop(), pause));
        return steps.get();
      });
    } finally {
      context.shielded(() -> {
        if (order.stop() != Stop.WAIT && order.stop() != Stop.COMPENSATION_WAIT) {
          context.receive("finish", String.class);
        }
        note(steps, call(context, "close", 0, pause));
        return true;
      });
    }
  }

  private static String ship(WorkflowContext context, Stop stop, Duration pause) {
    return switch (stop) {
      case BACKOFF -> call(context, "ship", 1, pause);
      case LAST_BACKOFF -> call(context, "ship", 2, pause);
      // A cancelled saga would wait for a step in doubt, unless it started before format 11.
      case LONG_BACKOFF ->
          context
              .sideEffect("ship", String.class, effect -> attempt(effect, 1))
              .withRetry(RetryPolicy.exponential(2, YEARS))
              .notExecutedOn(List.of(IllegalStateException.class))
              .withTimeout(Kinds.LIMIT)
              .call();
      case EFFECT ->
          context.sideEffect("ship", String.class, Kinds::block).withTimeout(Kinds.LIMIT).call();
      case WAIT, CLEANUP -> context.receive("finish", String.class);
      case COMPENSATION_BACKOFF, COMPENSATION_EFFECT, COMPENSATION_WAIT ->
          call(context, "ship", 2, Duration.ZERO);
    };
  }

  private static String refund(WorkflowContext context, Stop stop, Duration pause) {
    return switch (stop) {
      case COMPENSATION_EFFECT ->
          context.sideEffect("refund", String.class, Kinds::block).withTimeout(Kinds.LIMIT).call();
      case COMPENSATION_WAIT -> context.receive("finish", String.class);
      default -> call(context, "refund", stop == Stop.COMPENSATION_BACKOFF ? 1 : 0, pause);
    };
  }

  /** The losing branch cancels its child. */
  private static String race(WorkflowContext context, String unused) {
    String winner =
        context.race(
            List.<Callable<String>>of(
                () -> context.startChild(Kinds.PART, context.workflowId() + "-loser", 1).result(),
                () -> call(context, "quote", 0, Duration.ZERO)));
    return winner + " " + context.receive("finish", String.class);
  }

  /**
   * Only stored edition 1 runs use this type. They wait for a child, and have yet to throw the
   * failure of a handler's step.
   */
  private static String deferred(WorkflowContext context, String unused) {
    ReplicatedVar<String> steps = context.replicated("steps", String.class, "");
    context.onSignal("mail", String.class, text -> call(context, "mail", 2, Duration.ZERO));
    ChildWorkflow<String> child =
        context.startChild(Kinds.PART, context.workflowId() + "-child", 1);
    note(steps, "start");
    note(steps, child.result());
    try {
      context.sleep(YEARS);
    } catch (SideEffectFailedException failed) {
      note(steps, "not mailed");
    }
    return steps.get() + context.receive("finish", String.class);
  }

  /** Calls a side effect with two attempts, of which the first {@code failures} fail. */
  private static String call(WorkflowContext context, String name, int failures, Duration backoff) {
    return context
        .sideEffect(name, String.class, effect -> attempt(effect, failures))
        .withRetry(RetryPolicy.exponential(2, backoff))
        .withTimeout(Kinds.LIMIT)
        .call();
  }

  private static String attempt(EffectContext effect, int failures) {
    if (effect.attempt() <= failures) {
      throw new IllegalStateException(effect.effect() + " is down");
    }
    return effect.effect() + " " + effect.attempt();
  }

  private static void note(ReplicatedVar<String> steps, String step) {
    steps.set(steps.get() + step + ", ");
  }
}
