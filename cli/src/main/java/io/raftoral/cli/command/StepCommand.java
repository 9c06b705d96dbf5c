package io.raftoral.cli.command;

import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.internal.client.RunTargets;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code workflow retry-step} and {@code fail-step}. */
abstract class StepCommand extends ClientCommand {

  @Parameters(index = "0", paramLabel = "ID", description = "The workflow ID.")
  private String id = "";

  @Mixin private final TargetRunOptions run = new TargetRunOptions();

  @Command(
      name = "retry-step",
      description = {
        "Retry a failed side effect or task now, with the same operation key.",
        "Ends its backoff or its wait for an operator, or restarts a failed run just before it."
      })
  static final class RetryStep extends StepCommand {
    @Parameters(
        index = "1",
        arity = "0..1",
        paramLabel = "STEP",
        description =
            "The name of the side effect (default: all that wait, or have failed the run).")
    private String step = "";

    @Option(
        names = "--dry-run",
        description =
            "Only check whether the retry of a finished run conflicts with its other steps or its parent.")
    private boolean dryRun;

    @Option(
        names = "--confirm",
        description = "Retry the child of a batch that has returned, which may repeat its work.")
    private boolean confirm;

    @Override
    boolean isAboutBug() {
      return step.startsWith("#");
    }

    @Override
    Decision decide(RaftoralClient cluster, String id, String requestId) {
      if (dryRun) {
        return new Decision(
            false, "was not retried (dry run)", RunTargets.previewRetry(cluster, id, step));
      }
      boolean isHeld =
          cluster.pausedTypes().stream()
              .anyMatch(paused ->
                  !paused.isResuming()
                      && paused.type().equals(cluster.describe(id).summary().type()));
      return new Decision(
          true,
          "retries "
              + (step.isEmpty() ? "its failed step" : step)
              + " with the same operation key"
              + (isHeld ? ", but only when its paused type is resumed" : ""),
          RunTargets.retryStep(cluster, id, step, requestId, confirm));
    }
  }

  @Command(
      name = "fail-step",
      description = {
        "Give up on a side effect or task that waits for a retry.",
        "The workflow code receives its last failure, and a saga compensates.",
        "For a bug, such as '#code' or '#signal NAME', lets its exception through."
      })
  static final class FailStep extends StepCommand {
    @Parameters(index = "1", paramLabel = "STEP", description = "The name of the side effect.")
    private String step = "";

    @Override
    boolean isAboutBug() {
      return step.startsWith("#");
    }

    @Override
    Decision decide(RaftoralClient cluster, String id, String requestId) {
      cluster.failStep(id, step, requestId);
      return new Decision(
          true,
          (step.startsWith("#")
                  ? "continues with the exception of "
                  : "receives the last failure of ")
              + step,
          "");
    }
  }

  record Decision(boolean accepted, String outcome, String warning) {}

  /** Whether the request itself unblocks the run, which the replicas may not show yet. */
  abstract boolean isAboutBug();

  /** Sends the request, unless this is a dry run. */
  abstract Decision decide(RaftoralClient cluster, String id, String requestId);

  @Override
  public Integer call() {
    try (RaftoralClient cluster = client.connect()) {
      Decision decision = decide(run.of(cluster), id, run.requestId());
      var json = Json.object().put("workflow", id).put("accepted", decision.accepted());
      if (!decision.warning().isEmpty()) {
        screen.err().println("raftoral: warning: the " + decision.warning());
        json.put("keyWarning", decision.warning());
      }
      BlockedNotice blocked =
          isAboutBug() ? new BlockedNotice(id, null) : BlockedNotice.of(cluster, id);
      screen.line(client.json() ? Json.text(blocked.addTo(json)) : id + " " + decision.outcome());
      if (!client.json() && decision.accepted()) {
        keyWarnings(cluster).forEach(warning -> screen.line("Warning: " + warning));
        blocked.print(
            screen,
            "The request is recorded, but takes effect only when the run's code can execute.");
      }
    }
    return ExitCode.OK;
  }

  private List<String> keyWarnings(RaftoralClient cluster) {
    try {
      return cluster.warnings(id, cluster.describe(id).summary().run()).stream()
          .filter(warning -> warning.kind().equals(RunWarning.OPERATION_KEY))
          .map(RunWarning::message)
          .toList();
    } catch (RaftoralException unavailable) {
      // The request has succeeded, which the exit code must say.
      return List.of("the run's warnings could not be read: " + unavailable.getMessage());
    }
  }
}
