package shop;

import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/**
 * Runs that use what release 0.10.0 added: failing steps, completed steps, a paused type and
 * read-only steps.
 */
final class Operators {
  static final WorkflowType<Boolean, String> REPAIRED =
      WorkflowType.of("repaired", 1, Boolean.class, String.class, Operators::repaired);
  static final WorkflowType<String, String> PAUSED =
      WorkflowType.of("paused-type", 1, String.class, String.class, Operators::paused);
  static final List<WorkflowType<?, ?>> ALL = List.of(REPAIRED, PAUSED);

  private Operators() {}

  static void open(RaftoralClient client, String prefix) throws InterruptedException {
    client.start(REPAIRED, prefix + "failing-in-backoff", false);
    client.start(REPAIRED, prefix + "failing-to-complete", true);
    client.start(REPAIRED, prefix + "step-completed", true);
    Outages.whenWaiting(
        () -> client.completeStep(prefix + "step-completed", "charge", "charged by hand"));

    client.pauseType(PAUSED.name());
    client.start(PAUSED, prefix + "paused-type", "");
  }

  static void finish(RaftoralClient client, String prefix) {
    client.retryStep(prefix + "failing-in-backoff", "charge");
    client.completeStep(prefix + "failing-to-complete", "charge", "charged by hand");
    if (!client.pausedTypes().isEmpty()) {
      client.resumeType(PAUSED.name());
    }
  }

  /** Returns a line for each group of failing steps, and for each paused type. */
  static List<String> picture(RaftoralClient client) {
    return Stream.concat(
            client.failingSteps().stream()
                .filter(group -> group.workflowType().equals(REPAIRED.name()))
                .map(group ->
                    "failing "
                        + group.workflowType()
                        + " "
                        + group.step()
                        + " "
                        + group.failureType()
                        + " "
                        + group.count()
                        + " "
                        + group.waiting()
                        + " "
                        + group.since()),
            client.pausedTypes().stream().map(type -> "paused " + type.type() + " " + type.since()))
        .toList();
  }

  /** The first attempt fails. The step then waits for an operator, or is in a backoff of years. */
  private static String repaired(WorkflowContext context, boolean awaitsOperator) {
    String price =
        context
            .sideEffect("quote", String.class, effect -> "7 euros")
            .withTimeout(Duration.ofMinutes(1))
            .readOnly()
            .call();
    String receipt =
        context
            .sideEffect("charge", String.class, Operators::charge)
            .withTimeout(Duration.ofMinutes(1))
            .withRetry(RetryPolicy.exponential(awaitsOperator ? 1 : 2, Duration.ofDays(3650)))
            .thenWait()
            .call();
    return price + " " + receipt + " " + context.receive("finish", String.class);
  }

  private static String charge(EffectContext effect) {
    if (effect.attempt() == 1) {
      throw new IllegalStateException("the bank is down");
    }
    return "charged in attempt " + effect.attempt() + " under " + effect.idempotencyKey();
  }

  private static String paused(WorkflowContext context, String unused) {
    return context
            .sideEffect("mail", String.class, effect -> "mailed under " + effect.idempotencyKey())
            .withTimeout(Duration.ofMinutes(1))
            .call()
        + " "
        + context.receive("finish", String.class);
  }
}
