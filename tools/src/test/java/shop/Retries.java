package shop;

import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RetryLaterException;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.ScheduleOptions;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import shop.woven.Purchase;

/**
 * Runs that use what release 0.9.0 added: edition 3 with its default retries, and schedules with a
 * start and an end.
 */
final class Retries {
  static final WorkflowType<Integer, String> BACKOFF =
      WorkflowType.of("default-backoff", 1, Integer.class, String.class, Retries::backoff);
  static final WorkflowType<String, String> WAITING =
      WorkflowType.of("key-while-waiting", 1, String.class, String.class, Retries::waiting);
  static final WorkflowType<String, String> SAGA_WITH_CHILD =
      WorkflowType.of("saga-with-child", 1, String.class, String.class, Retries::sagaWithChild);
  static final WorkflowType<Object, String> NUMBERS =
      WorkflowType.of("numbers", 1, Object.class, String.class, Retries::numbers);
  static final List<WorkflowType<?, ?>> ALL = List.of(BACKOFF, WAITING, SAGA_WITH_CHILD, NUMBERS);

  private Retries() {}

  static void open(RaftoralClient client, String prefix, int pauseSeconds) {
    client.start(BACKOFF, prefix + "default-backoff", pauseSeconds);
    client.start(WAITING, prefix + "key-while-waiting", "");
    client.start(SAGA_WITH_CHILD, prefix + "saga-with-child", "");
    client.start(NUMBERS, prefix + "numbers", Map.of("price", new BigDecimal("19.90")));
    client.start(Purchase::run, prefix + "purchase", "lamp");
    client.start(Purchase::run, prefix + "purchase-declined", "yacht");
  }

  static void schedule(RaftoralClient client) {
    client
        .schedules()
        .create(
            "bounded",
            ScheduleTiming.cron("0 0 4 L 2 ?", ZoneOffset.UTC),
            Kinds.PART,
            9,
            ScheduleOptions.DEFAULT
                .withStart(Instant.parse("2100-01-01T00:00:00Z"))
                .withEnd(Instant.parse("2110-01-01T00:00:00Z")));
  }

  static void finish(RaftoralClient client, String prefix) {
    client.retryStep(prefix + "key-while-waiting", "charge");
  }

  /** The second attempt, which has the key of the first, is not due yet. */
  private static String backoff(WorkflowContext context, int pauseSeconds) {
    return context
            .sideEffect(
                "charge",
                String.class,
                effect -> charge(effect, 1, Duration.ofSeconds(pauseSeconds)))
            .withTimeout(Duration.ofMinutes(1))
            .call()
        + " "
        + context.receive("finish", String.class);
  }

  /**
   * Uses up its attempts, and waits for an operator. The attempt after the decision has the same
   * key.
   */
  private static String waiting(WorkflowContext context, String unused) {
    return context
            .sideEffect("charge", String.class, effect -> charge(effect, 2, Duration.ZERO))
            .withTimeout(Duration.ofMinutes(1))
            .withRetry(RetryPolicy.exponential(2, Duration.ZERO))
            .thenWait()
            .call()
        + " "
        + context.receive("finish", String.class);
  }

  /** Fails while its child is open, which cancels the child before the compensation runs. */
  private static String sagaWithChild(WorkflowContext context, String unused) {
    return context.saga(saga -> {
      saga.compensateWith(() ->
          context
              .sideEffect("undo", String.class, effect -> "undone")
              .withTimeout(Duration.ofMinutes(1))
              .call());
      context.startChild(Kinds.PART, context.workflowId() + "-orphan", 1);
      throw new IllegalStateException(context.receive("finish", String.class));
    });
  }

  /** A number without a declared type keeps its digits. */
  private static String numbers(WorkflowContext context, Object input) {
    return input + " " + context.receive("finish", String.class);
  }

  private static String charge(EffectContext effect, int failures, Duration delay) {
    if (effect.attempt() <= failures) {
      throw new RetryLaterException(
          delay, new IllegalStateException("no response for " + effect.attemptKey()));
    }
    return "charged in attempt " + effect.attempt() + " under " + effect.idempotencyKey();
  }
}
