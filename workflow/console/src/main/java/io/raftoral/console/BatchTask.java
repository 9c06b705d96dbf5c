package io.raftoral.console;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.raftoral.console.web.Problem.ProblemException;
import io.raftoral.workflow.LaterSignals;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RefusedException.RefusalDetail;
import io.raftoral.workflow.RestartPlan;
import io.raftoral.workflow.RunActivity;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.internal.client.RunTargets;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * The action that a batch applies to each run.
 *
 * @param reason the reason for {@code CANCEL} and {@code TERMINATE}
 * @param position for {@code RESTART}; null to restart each run at its suggested point
 * @param signal the signal's name, for {@code SIGNAL}
 * @param value the signal's value
 * @param onlyIfSafe false if {@code RETRY_STEP} also retries the runs that need a confirmation
 * @param step the side effect's name, for {@code RETRY_STEP} and {@code FAIL_STEP}
 */
record BatchTask(
    BatchAction action,
    @Nullable String reason,
    @Nullable Long position,
    @Nullable String signal,
    @Nullable JsonNode value,
    @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable Boolean onlyIfSafe,
    @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable String step) {
  private static final Pattern PLACEHOLDER = Pattern.compile("\\{\\d*}");

  BatchTask(
      BatchAction action,
      @Nullable String reason,
      @Nullable Long position,
      @Nullable String signal,
      @Nullable JsonNode value) {
    this(action, reason, position, signal, value, null, null);
  }

  BatchTask {
    if (action == BatchAction.FAIL_STEP && (step == null || step.isEmpty())) {
      throw ProblemException.badRequest("the body needs \"step\", the side effect's name");
    }
    if (position != null && position < 0) {
      throw ProblemException.badRequest("position must not be negative, and is " + position);
    }
    if (action == BatchAction.SIGNAL && (signal == null || signal.isEmpty())) {
      throw ProblemException.badRequest("the body needs \"signal\", the signal's name");
    }
  }

  /**
   * Applies the action to one run.
   *
   * @param wasOpen whether the run is known to have been open when it was selected
   * @param key the request ID, which deduplicates retries
   * @return a warning about the applied action; null if there is none
   */
  @Nullable String apply(RaftoralClient client, String workflow, boolean wasOpen, String key) {
    switch (action) {
      case CANCEL -> client.cancel(workflow, reasonOrDefault(), key);
      case TERMINATE -> client.terminate(workflow, reasonOrDefault(), key);
      case RETRY -> {
        var _ = client.retry(workflow);
      }
      case RESTART -> {
        if (position == null) {
          RunTargets.restartAsPlanned(
              client, workflow, plan(client, workflow), LaterSignals.DELIVER_AGAIN, key);
        } else {
          client.restart(workflow, position, key);
        }
      }
      case RETRY_STEP -> {
        RunTargets.requireUnpaused(client, () -> client.describe(workflow).summary().type());
        if (!wasOpen) {
          return retryStep(client, workflow, key);
        }
        RunTargets.retryOpenStep(client, workflow, stepOrAll(), key);
      }
      case FAIL_STEP -> client.failStep(workflow, stepOrAll(), key);
      case SIGNAL -> client.signal(workflow, name(), key, json());
    }
    return null;
  }

  private @Nullable String retryStep(RaftoralClient client, String workflow, String key) {
    String warning = RunTargets.retryStep(client, workflow, stepOrAll(), key, isConfirmed());
    return warning.isEmpty() ? null : "warning: the " + warning;
  }

  private boolean isConfirmed() {
    return action == BatchAction.RETRY_STEP && Boolean.FALSE.equals(onlyIfSafe);
  }

  private static RestartPlan plan(RaftoralClient client, String workflow) {
    RestartPlan plan = client.restartPlan(workflow, 0);
    if (plan.positionRequired()) {
      throw new RefusedException(
          RefusedException.Code.BAD_REQUEST, plan.warning() + ". Restart it individually");
    }
    return plan;
  }

  /** Whether an action on a step was refused only because the run no longer waits. */
  boolean hasMovedOn(RaftoralClient client, String workflow, RaftoralException failure) {
    if (action != BatchAction.RETRY_STEP && action != BatchAction.FAIL_STEP
        || !(failure instanceof RefusedException refused)
        || refused.retryable()
        || RefusalDetail.of(refused) != RefusalDetail.NONE) {
      return false;
    }
    try {
      RunDescription run = client.describe(workflow);
      RunStatus status = run.summary().status();
      return status == RunStatus.COMPLETED
          || !status.ended()
              && refused.code() == RefusedException.Code.BAD_REQUEST
              && run.activities().stream().noneMatch(this::needsOperator);
    } catch (RaftoralException unreadable) {
      return false;
    }
  }

  /** Whether a run waits at some step, or still executes the step that should have failed. */
  private boolean needsOperator(RunActivity activity) {
    return activity.kind().equals("retry")
        || action == BatchAction.FAIL_STEP
            && (activity.name().equals(step) || activity.failingSince() != null);
  }

  /** Whether the action ends runs, which releases their queue permits. */
  boolean ends() {
    return action == BatchAction.CANCEL || action == BatchAction.TERMINATE;
  }

  /** Returns the equivalent shell command, which reads NUL-terminated IDs from standard input. */
  String command() {
    return commandWith(placeholder());
  }

  /** Returns the command as releases before 0.8.0 stored it with a batch. */
  String legacyCommand() {
    return commandWith("{}");
  }

  private String commandWith(String id) {
    Shell shell =
        Shell.command("workflow " + action.name().toLowerCase(Locale.ROOT).replace('_', '-'));
    if (isConfirmed()) {
      shell.flag("confirm");
    }
    String command =
        switch (action) {
          case CANCEL, TERMINATE -> shell.option("reason", reasonOrDefault()).about(id);
          case RESTART ->
              (position == null ? shell : shell.option("position", position.toString())).about(id);
          case SIGNAL -> shell.option("value", json()).about(id, name());
          case RETRY -> shell.about(id);
          case RETRY_STEP, FAIL_STEP ->
              stepOrAll().isEmpty() ? shell.about(id) : shell.about(id, stepOrAll());
        };
    return "xargs -0 -I" + id + " " + command.replace("'" + id + "'", id);
  }

  /** Returns a placeholder that no argument contains, because xargs replaces every occurrence. */
  private String placeholder() {
    Set<String> used =
        PLACEHOLDER
            .matcher(commandWith("ID"))
            .results()
            .map(MatchResult::group)
            .collect(Collectors.toSet());
    String placeholder = "{}";
    for (int i = 1; used.contains(placeholder); i++) {
      placeholder = "{" + i + "}";
    }
    return placeholder;
  }

  /** Replaces the signal's value in a batch's whole command with a shell variable. */
  String withoutValue(String batchCommand) {
    if (action != BatchAction.SIGNAL) {
      return batchCommand;
    }
    String option = " --value=";
    String id = batchCommand.endsWith(legacyCommand()) ? "{}" : placeholder();
    String blank = new BatchTask(action, reason, position, signal, null).commandWith(id);
    return batchCommand.substring(0, Math.max(0, batchCommand.indexOf(option)))
        + option
        + "\"${VALUE:?}\""
        + blank.substring(blank.indexOf(option) + (option + "null").length());
  }

  private String reasonOrDefault() {
    return reason == null || reason.isBlank() ? ActionRoutes.DEFAULT_REASON : reason;
  }

  private String stepOrAll() {
    return Objects.requireNonNullElse(step, "");
  }

  private String name() {
    return String.valueOf(signal);
  }

  private String json() {
    return String.valueOf(Objects.requireNonNullElse(value, "null"));
  }

  enum BatchAction {
    CANCEL,
    TERMINATE,
    RESTART,
    SIGNAL,
    RETRY,
    RETRY_STEP,
    FAIL_STEP
  }
}
