package shop;

import io.raftoral.workflow.Completion;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.Worker;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Runs that use what release 0.4.0 added: tasks, completions, the asynchronous client and run
 * deletion.
 */
final class Tasks {
  record Label(String text, int copies) {}

  private static final RetryPolicy RETRY = RetryPolicy.exponential(5, Duration.ofMillis(10));
  private static final TaskType<String, Label> DESIGN =
      TaskType.of("design", String.class, Label.class)
          .withTimeout(Duration.ofDays(1))
          .withRetry(RETRY);
  private static final TaskType<Label, String> PRINT =
      TaskType.of("print", Label.class, String.class)
          .withTimeout(Duration.ofDays(1))
          .withRetry(RETRY);

  static final WorkflowType<String, String> LABEL =
      WorkflowType.of("label", 1, String.class, String.class, Tasks::label);
  static final WorkflowType<String, String> APPROVAL =
      WorkflowType.of("approval", 1, String.class, String.class, Tasks::approval);
  static final List<WorkflowType<?, ?>> ALL = List.of(LABEL, APPROVAL);

  private Tasks() {}

  /**
   * Leaves a run with one retried task recorded and another waiting for a worker, and a run that
   * awaits a completion.
   */
  static void open(RaftoralClient client, String prefix) throws InterruptedException {
    Worker designer =
        client
            .worker()
            .handle(
                DESIGN,
                (text, effect) -> {
                  if (effect.attempt() == 1) {
                    throw new IllegalStateException("the font is not loaded");
                  }
                  return new Label(text, 2);
                })
            .start();
    try (designer) {
      client.startAsync(LABEL, prefix + "label", "fragile").join();
      client.start(APPROVAL, prefix + "approval", "");
      while (recorded(client, prefix + "label", "designed").isEmpty()
          || recorded(client, prefix + "approval", "request").isEmpty()) {
        Thread.sleep(10);
      }
    }
    client.start(Kinds.PART, prefix + "deleted", 1).signal("finish", "request-20", "");
    client.handle(prefix + "deleted").result();
    client.delete(prefix + "deleted");
  }

  /** Responds to the completion, and starts the worker for the waiting task. */
  static Worker finish(RaftoralClient client, String prefix) {
    String token = recorded(client, prefix + "approval", "request").orElseThrow().replace("\"", "");
    client.complete(token, "approved");
    return client
        .worker()
        .handle(PRINT, (label, effect) -> label + " under " + effect.operationKey())
        .start();
  }

  private static Optional<String> recorded(RaftoralClient client, String id, String step) {
    return client
        .history(id)
        .filter(entry -> entry.name().equals(step))
        .map(entry -> entry.value())
        .findFirst();
  }

  private static String label(WorkflowContext context, String text) {
    Label label = context.task(DESIGN, text).withTimeout(Kinds.LIMIT).call();
    context
        .sideEffect("designed", String.class, effect -> label.text())
        .withPlatformThread()
        .withTimeout(Kinds.LIMIT)
        .call();
    return context.task(PRINT, label).withTimeout(Kinds.LIMIT).call()
        + " "
        + context.receive("finish", String.class);
  }

  private static String approval(WorkflowContext context, String unused) {
    Completion<String> decision = context.completion("decision", String.class);
    String token = decision.token();
    context.sideEffect("request", String.class, effect -> token).withTimeout(Kinds.LIMIT).call();
    return decision.await() + " " + context.receive("finish", String.class);
  }
}
