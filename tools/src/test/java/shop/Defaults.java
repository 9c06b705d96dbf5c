package shop;

import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;
import java.util.List;
import shop.woven.Checkout;

/** Workflows whose stored runs rely on the defaults of edition 2. */
final class Defaults {
  static final WorkflowType<Integer, String> BACKOFF =
      WorkflowType.of("key-in-backoff", 1, Integer.class, String.class, Defaults::backoff);
  static final WorkflowType<String, String> IN_FLIGHT =
      WorkflowType.of("key-in-flight", 1, String.class, String.class, Defaults::inFlight);
  static final WorkflowType<String, String> LEAVING =
      WorkflowType.of("leaving", 1, String.class, String.class, Defaults::leaving);
  static final List<WorkflowType<?, ?>> ALL = List.of(BACKOFF, IN_FLIGHT, LEAVING);

  private Defaults() {}

  static void open(RaftoralClient client, String prefix, int pauseSeconds) {
    client.start(BACKOFF, prefix + "key-in-backoff", pauseSeconds);
    client.start(IN_FLIGHT, prefix + "key-in-flight", "");
    client.start(LEAVING, prefix + "leaving", "");
    client.start(Checkout::run, prefix + "checkout", "lamp");
  }

  /** The second attempt is not due yet. In edition 2, it has its own key. */
  private static String backoff(WorkflowContext context, int pauseSeconds) {
    return context
            .sideEffect(
                "charge",
                String.class,
                effect -> afterFailure(effect) + " under " + effect.idempotencyKey())
            .withRetry(RetryPolicy.exponential(2, Duration.ofSeconds(pauseSeconds)))
            .withTimeout(Duration.ofMinutes(1))
            .call()
        + " "
        + context.receive("finish", String.class);
  }

  /** The second attempt has begun. */
  private static String inFlight(WorkflowContext context, String unused) {
    return context
            .sideEffect(
                "charge", String.class, effect -> afterFailure(effect) + " " + Kinds.block(effect))
            .withRetry(RetryPolicy.exponential(2, Duration.ZERO))
            .withTimeout(Kinds.LIMIT)
            .call()
        + " "
        + context.receive("finish", String.class);
  }

  /** Returns while its child is open, which cancels the child. Edition 2 terminates it. */
  private static String leaving(WorkflowContext context, String unused) {
    context.startChild(Kinds.PART, context.workflowId() + "-orphan", 1);
    return context.receive("finish", String.class);
  }

  private static String afterFailure(EffectContext effect) {
    if (effect.attempt() == 1) {
      throw new IllegalStateException("no answer for " + effect.idempotencyKey());
    }
    return "charged for " + effect.operationKey();
  }
}
