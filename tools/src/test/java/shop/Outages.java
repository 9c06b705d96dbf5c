package shop;

import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowFailedException;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;
import java.util.List;
import shop.woven.Refund;

/**
 * Runs that use what release 0.7.0 added: waits for an operator, retried steps, and warnings about
 * compensations.
 */
final class Outages {
  static final WorkflowType<Integer, String> WAITING =
      WorkflowType.of("waiting", 1, Integer.class, String.class, Outages::waiting);
  static final WorkflowType<String, String> FAILING =
      WorkflowType.of("failing", 1, String.class, String.class, Outages::failing);
  static final WorkflowType<String, String> DOUBTFUL =
      WorkflowType.of("doubtful", 1, String.class, String.class, Outages::doubtful);
  static final List<WorkflowType<?, ?>> ALL = List.of(WAITING, FAILING, DOUBTFUL);

  private Outages() {}

  static void open(RaftoralClient client, String prefix) throws InterruptedException {
    for (String id : List.of("step-to-retry", "step-to-fail", "step-retried", "step-failed")) {
      client.start(WAITING, prefix + id, 1);
    }
    whenWaiting(() -> client.retryStep(prefix + "step-retried", "charge"));
    whenWaiting(() -> client.failStep(prefix + "step-failed", "charge"));

    try {
      client.start(FAILING, prefix + "step-restarted", "").result();
    } catch (WorkflowFailedException expected) {
      client.retryStep(prefix + "step-restarted", "charge");
    }
    client.start(DOUBTFUL, prefix + "doubtful", "");
    client.start(Refund::run, prefix + "refund", "lamp");
  }

  static void finish(RaftoralClient client, String prefix) {
    client.retryStep(prefix + "step-to-retry", "charge");
    client.failStep(prefix + "step-to-fail", "charge");
  }

  /** Repeats an operator's decision, which is refused until the step waits. */
  static void whenWaiting(Runnable decision) throws InterruptedException {
    for (int attempt = 0; ; attempt++) {
      try {
        decision.run();
        return;
      } catch (RefusedException refused) {
        if (attempt == 3000) {
          throw refused;
        }
        Thread.sleep(20);
      }
    }
  }

  private static String waiting(WorkflowContext context, int failures) {
    String outcome;
    try {
      outcome =
          context
              .sideEffect(
                  "charge",
                  String.class,
                  effect ->
                      effect.attempt() <= failures ? fail(effect) : "charged " + effect.attempt())
              .withRetry(RetryPolicy.exponential(1, Duration.ofSeconds(1)))
              .thenWait()
              .withTimeout(Kinds.LIMIT)
              .call();
    } catch (SideEffectFailedException failed) {
      outcome = "not charged";
    }
    return outcome + " " + context.receive("finish", String.class);
  }

  /** Fails, and fails again in the run that inherits its operation key. */
  private static String failing(WorkflowContext context, String unused) {
    return context
            .sideEffect(
                "charge", String.class, effect -> effect.attempt() == 1 ? fail(effect) : "charged ")
            .withTimeout(Kinds.LIMIT)
            .withRetry(RetryPolicy.NONE)
            .call()
        + context.receive("finish", String.class);
  }

  /** A charge times out, and its refund fails. */
  private static String doubtful(WorkflowContext context, String unused) {
    try {
      return context.saga(saga -> {
        saga.compensateWith(() ->
            context
                .sideEffect("refund", String.class, Outages::fail)
                .withTimeout(Kinds.LIMIT)
                .withRetry(RetryPolicy.NONE)
                .call());
        return context
            .sideEffect("charge", String.class, Outages::hang)
            .withTimeout(Duration.ofMillis(100))
            .withRetry(RetryPolicy.NONE)
            .withFinishOnCancel()
            .call();
      });
    } catch (RuntimeException failed) {
      return failed.getClass().getSimpleName() + " " + context.receive("finish", String.class);
    }
  }

  private static String hang(EffectContext effect) throws InterruptedException {
    Thread.sleep(Duration.ofDays(1));
    return "late";
  }

  private static String fail(EffectContext effect) {
    throw new IllegalStateException(effect.effect() + " is down");
  }
}
