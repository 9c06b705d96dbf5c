package io.raftoral.console;

import io.raftoral.console.web.Problem.ProblemException;
import io.raftoral.workflow.RaftoralClient;
import java.util.Locale;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * What a batch does to each of its runs.
 *
 * @param reason of {@code CANCEL} and {@code TERMINATE}
 * @param position for {@code RESTART}; null for the one before what has failed last, in each run
 * @param signal its name, for {@code SIGNAL}
 * @param value of the signal
 */
record BatchTask(
    BatchAction action, @Nullable String reason, @Nullable Long position, @Nullable String signal, @Nullable JsonNode value) {
  BatchTask {
    if (position != null && position < 0) {
      throw ProblemException.badRequest("position must not be negative, and is " + position);
    }
    if (action == BatchAction.SIGNAL && (signal == null || signal.isEmpty())) {
      throw ProblemException.badRequest("the body needs \"signal\", the signal's name");
    }
  }

  /**
   * Does it to one run.
   *
   * @param key makes it happen once, however often it is tried
   */
  void carryOut(RaftoralClient client, String workflow, String key) {
    switch (action) {
      case CANCEL -> client.cancel(workflow, why(), key);
      case TERMINATE -> client.terminate(workflow, why(), key);
      case RETRY -> {
        var _ = client.retry(workflow);
      }
      case RESTART -> client.restart(workflow, position == null ? client.restartPoint(workflow) : position, key);
      case SIGNAL -> client.signal(workflow, name(), key, json());
    }
  }

  /** Whether it ends runs, whose places in queues go to others then. */
  boolean ends() {
    return action == BatchAction.CANCEL || action == BatchAction.TERMINATE;
  }

  /** The same as a command for the run {@code {}}, as {@code xargs} replaces it. */
  String command() {
    Shell each = Shell.command("workflow " + action.name().toLowerCase(Locale.ROOT));
    String command =
        switch (action) {
          case CANCEL, TERMINATE -> each.option("reason", why()).about("{}");
          case RESTART -> (position == null ? each : each.option("position", position.toString())).about("{}");
          case SIGNAL -> each.option("value", json()).about("{}", name());
          case RETRY -> each.about("{}");
        };
    return command.replace("'{}'", "{}");
  }

  private String why() {
    return reason == null || reason.isBlank() ? ActionRoutes.DEFAULT_REASON : reason;
  }

  private String name() {
    return String.valueOf(signal);
  }

  private String json() {
    return String.valueOf(Objects.requireNonNullElse(value, "null"));
  }

  /** What can be done to many runs. */
  enum BatchAction {
    CANCEL,
    TERMINATE,
    RESTART,
    SIGNAL,
    RETRY
  }
}
