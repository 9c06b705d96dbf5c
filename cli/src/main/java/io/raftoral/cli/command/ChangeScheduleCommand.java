package io.raftoral.cli.command;

import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.Schedules;
import io.raftoral.workflow.internal.client.ProtocolSchedules;
import io.raftoral.workflow.internal.client.ScheduleStarts;
import io.raftoral.workflow.internal.client.ScheduleStarts.Report;
import java.time.Instant;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code schedule pause}, {@code resume}, {@code trigger}, {@code backfill} and {@code delete}. */
abstract class ChangeScheduleCommand extends ClientCommand {
  @Parameters(index = "0", paramLabel = "ID", description = "The schedule ID.")
  private String id = "";

  @Mixin private final RevisionOption revision = new RevisionOption();

  Report report = new Report(null, "");

  @Command(name = "pause", description = "Pause a schedule: it starts no runs until it is resumed.")
  static final class Pause extends ChangeScheduleCommand {
    @Override
    String change(RaftoralClient cluster, Schedules schedules, String id) {
      schedules.pause(id);
      return "is paused";
    }
  }

  @Command(
      name = "resume",
      description =
          "Resume a paused schedule. Occurrences missed while it was paused are skipped; see backfill.")
  static final class Resume extends ChangeScheduleCommand {
    @Override
    String change(RaftoralClient cluster, Schedules schedules, String id) {
      schedules.resume(id);
      return "is resumed";
    }
  }

  @Command(
      name = "trigger",
      description = {
        "Start an extra run now, even if the schedule is paused.",
        "If the previous run is still open, the new run waits for it, unless the schedule allows overlap."
      })
  static final class Trigger extends ChangeScheduleCommand {
    @Mixin private final RequestIdOption requestId = new RequestIdOption();

    @Override
    String change(RaftoralClient cluster, Schedules schedules, String id) {
      report = ScheduleStarts.trigger((ProtocolSchedules) schedules, id, requestId.value());
      return "is triggered";
    }
  }

  @Command(
      name = "backfill",
      description = {
        "Start runs for past occurrences that have no run, at most 1000 per call.",
        "An occurrence whose run has expired or was deleted is executed again.",
        "The runs execute sequentially, unless the schedule allows overlap."
      })
  static final class Backfill extends ChangeScheduleCommand {
    @Option(
        names = "--from",
        required = true,
        paramLabel = "TIME",
        description = "Start of the time range, inclusive: " + Times.SYNTAX + ".")
    private String from = "";

    @Option(
        names = "--to",
        paramLabel = "TIME",
        description = "End of the time range, exclusive, in the same format (default: now).")
    private @Nullable String to;

    @Option(
        names = "--confirm",
        description = "Accept a range that reaches back further than the retention period.")
    private boolean confirm;

    @Override
    String change(RaftoralClient cluster, Schedules schedules, String id) {
      Instant first = Times.argument("--from", from);
      Instant end = to == null ? Instant.now() : Times.argument("--to", to);
      if (!first.isBefore(end)) {
        throw new UsageException(
            "--from must be before --to, but " + first + " is not before " + end);
      }
      report =
          ScheduleStarts.backfill(cluster, (ProtocolSchedules) schedules, id, first, end, confirm);
      Instant now = Instant.now();
      return "is backfilling from "
          + Times.seconds(first)
          + " until "
          + Times.seconds(end.isAfter(now) && !first.isAfter(now) ? now : end);
    }
  }

  @Command(
      name = "delete",
      description = "Delete a schedule. Started runs continue; buffered runs are not started.")
  static final class Delete extends ChangeScheduleCommand {
    @Override
    String change(RaftoralClient cluster, Schedules schedules, String id) {
      schedules.delete(id);
      return "is deleted";
    }
  }

  /** Applies the change, and returns a description of the result. */
  abstract String change(RaftoralClient cluster, Schedules schedules, String id);

  @Override
  public Integer call() {
    String outcome;
    try (RaftoralClient cluster = client.connect()) {
      outcome = change(cluster, revision.of(cluster.schedules()), id);
    }
    var json = Json.object().put("schedule", id).put("accepted", true);
    ScheduleStarts starts = report.starts();
    if (starts != null) {
      json.set(
          "starts",
          Json.object()
              .put("started", starts.started())
              .put("buffered", starts.buffered())
              .put("existing", starts.existing()));
      outcome += "\n" + starts.summary() + ".";
    }
    String warning = report.warning();
    if (!warning.isEmpty()) {
      json.put("warning", warning);
      screen.err().println("raftoral: warning: " + warning);
    }
    screen.line(client.json() ? Json.text(json) : id + " " + outcome);
    return ExitCode.OK;
  }
}
