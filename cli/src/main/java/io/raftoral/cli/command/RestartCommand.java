package io.raftoral.cli.command;

import io.raftoral.cli.text.ScreenTable;
import io.raftoral.cli.text.ScreenTable.Cell;
import io.raftoral.cli.text.ScreenTable.Column;
import io.raftoral.workflow.LaterSignals;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RestartPlan;
import io.raftoral.workflow.internal.client.RunTargets;
import io.raftoral.workflow.internal.restart.RestartPoint;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code workflow restart} command. */
@Command(
    name = "restart",
    description = {
      "Restart a workflow from a journal position, for example after a bug fix.",
      "Starts a new run with the same ID, and ends the previous run if it is open.",
      "Steps up to the position are kept; later steps are executed again, with new operation keys.",
      "To repeat a failed step with the same key, use retry-step."
    })
final class RestartCommand extends ClientCommand {
  @Parameters(index = "0", paramLabel = "ID", description = "The workflow ID.")
  private String id = "";

  @Option(
      names = "--position",
      paramLabel = "N",
      description = {
        "The last journal position to keep; 0 restarts from the beginning (default: just before the last"
            + " unhandled failure, or its saga).",
        "\"raftoral workflow history ID\" shows the position at the start of each line."
      })
  private @Nullable Long givenPosition;

  @Option(
      names = "--drop-signals",
      description =
          "Do not redeliver signals and updates that the run received after the position.")
  private boolean dropSignals;

  @Option(
      names = "--dry-run",
      description = "Only show which steps are kept, which were undone and which run again.")
  private boolean dryRun;

  @Mixin private final TargetRunOptions run = new TargetRunOptions();

  @Override
  public Integer call() {
    String requestId = run.requestId();
    LaterSignals later = dropSignals ? LaterSignals.DROP : LaterSignals.DELIVER_AGAIN;
    long position;
    BlockedNotice blocked;
    try (RaftoralClient cluster = client.connect()) {
      if (dryRun) {
        preview(run.restartPlan(cluster, id));
        return ExitCode.OK;
      }
      if (givenPosition == null) {
        run.pin(cluster, id);
        RestartPlan plan = run.restartPlan(cluster, id);
        if (plan.positionRequired() && RestartPoint.isRepeatedRestart(cluster, id, requestId)) {
          screen.line(
              client.json()
                  ? Json.text(
                      Json.object().put("workflow", id).putNull("position").put("accepted", true))
                  : id + " was already restarted by this request");
          return ExitCode.OK;
        }
        position = suggestedPosition(plan);
        RunTargets.restartAsPlanned(run.of(cluster), id, plan, later, requestId);
      } else {
        position = givenPosition;
        run.of(cluster).restart(id, position, later, requestId);
      }
      blocked = BlockedNotice.of(cluster, id);
    }
    screen.line(
        client.json()
            ? Json.text(
                blocked.addTo(
                    Json.object()
                        .put("workflow", id)
                        .put("position", position)
                        .put("accepted", true)))
            : id
                + (position == 0
                    ? " is restarted from the beginning"
                    : " is restarted after position " + position));
    if (!client.json()) {
      blocked.print(screen, "The restart has not unblocked the run.");
    }
    return ExitCode.OK;
  }

  private long suggestedPosition(RestartPlan plan) {
    if (plan.positionRequired()) {
      throw new RefusedException(
          RefusedException.Code.BAD_REQUEST,
          plan.warning() + ". List its steps with --dry-run, and pass --position");
    }

    plan.steps().stream()
        .filter(
            step -> step.state() == RestartPlan.State.UNDONE && step.position() > plan.position())
        .map(step -> step.kind() + " " + step.name())
        .distinct()
        .forEach(step ->
            screen
                .err()
                .println(
                    "raftoral: note: " + step + " runs again, because its compensation has run"));
    return plan.position();
  }

  private void preview(RestartPlan plan) {
    long position = givenPosition == null ? plan.position() : givenPosition;
    var json = Json.object().put("workflow", id).put("position", position).put("accepted", false);
    var steps = json.put("warning", plan.warning()).putArray("steps");
    ScreenTable table =
        new ScreenTable(
            List.of(
                Column.number("position"),
                Column.text("step"),
                Column.text("state"),
                Column.text("restart")));
    for (RestartPlan.Step step : plan.steps()) {
      boolean kept = step.position() <= position;
      String fate =
          kept
              ? "kept"
              : step.state() == RestartPlan.State.COMPENSATION
                  ? "only if the saga fails again"
                  : "runs again";
      table.row(
          Stream.of(
                  step.position(),
                  step.kind() + " " + step.name(),
                  step.state().name().toLowerCase(Locale.ROOT),
                  fate)
              .map(Cell::of)
              .toList());
      steps.addPOJO(step);
    }
    if (client.json()) {
      screen.line(Json.text(json));
      return;
    }
    screen.line("Preview of --position " + position + "; " + id + " was not restarted.");
    screen.table(table);
    if (!plan.warning().isEmpty()) {
      screen.line("Warning: " + plan.warning());
    }
  }
}
