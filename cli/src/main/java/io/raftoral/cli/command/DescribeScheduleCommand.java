package io.raftoral.cli.command;

import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.ScheduleDescription;
import io.raftoral.workflow.ScheduleOptions;
import io.raftoral.workflow.ScheduledRun;
import io.raftoral.workflow.internal.base.Durations;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/** The {@code schedule describe} command. */
@Command(
    name = "describe",
    description = "Show a schedule: its workflow type, upcoming occurrences and recent runs.")
final class DescribeScheduleCommand extends ClientCommand {
  private static final int MAX_TIMES = 1_000;

  @Parameters(index = "0", paramLabel = "ID", description = "The schedule ID.")
  private String id = "";

  @Option(
      names = "--times",
      paramLabel = "N",
      description = "Number of upcoming occurrences to show (default: ${DEFAULT-VALUE}).")
  private int times = 5;

  @Override
  public Integer call() {
    if (times < 0 || times > MAX_TIMES) {
      throw new UsageException("--times must be 0 to " + MAX_TIMES + ", but is " + times);
    }
    ScheduleDescription schedule;
    RunDescription last;
    boolean queueMissing;
    List<String> warnings;
    try (RaftoralClient cluster = client.connect()) {
      schedule = cluster.schedules().describe(id);
      warnings = cluster.schedules().warnings().getOrDefault(id, List.of());
      last = latestRun(cluster, schedule.lastWorkflowId());
      queueMissing = isMissing(cluster, schedule.options().queue());
    }
    List<Instant> upcoming = schedule.upcoming(times);
    if (client.json()) {
      ObjectNode json = ScheduleRows.json(schedule, warnings);
      json.set("input", Json.payload(schedule.input()));
      ObjectNode headers = json.putObject("headers");
      schedule.options().headers().forEach(headers::put);
      if (schedule.options().queue() != null) {
        json.put("queue", schedule.options().queue().queue()).put("queueMissing", queueMissing);
      }
      ArrayNode array = json.putArray("upcoming");
      upcoming.forEach(time -> array.add(time.toString()));
      if (last != null) {
        json.put("lastStatus", last.summary().status().name())
            .put("lastFailure", last.failureMessage());
      }
      screen.line(Json.text(json));
    } else {
      print(schedule, last, upcoming, queueMissing);
      warnings.forEach(each -> screen.line("warning: " + id + " " + each));
    }
    return ExitCode.OK;
  }

  /** Returns the schedule's latest run, or null if there is none or it was deleted. */
  private static @Nullable RunDescription latestRun(RaftoralClient cluster, String workflow) {
    try {
      return workflow.isEmpty() ? null : cluster.describe(workflow);
    } catch (RefusedException deleted) {
      return null;
    }
  }

  private static boolean isMissing(RaftoralClient cluster, @Nullable QueueEntry entry) {
    return entry != null
        && cluster.queues().list().stream().noneMatch(queue -> queue.name().equals(entry.queue()));
  }

  private void print(
      ScheduleDescription schedule,
      @Nullable RunDescription last,
      List<Instant> upcoming,
      boolean queueMissing) {
    DetailTable details = new DetailTable();
    details.add("schedule", schedule.id());
    details.add("type", schedule.type());
    details.add("input", schedule.input());
    if (!schedule.options().headers().isEmpty()) {
      details.add("headers", RunRows.headers(schedule.options().headers()));
    }
    details.add("when", ScheduleRows.timing(schedule.timing(), schedule.options()));
    details.add("overlap", ScheduleRows.overlap(schedule.options().overlap()));
    Duration catchUp = schedule.options().catchUp();
    details.add(
        "catch-up",
        catchUp.equals(ScheduleOptions.UNLIMITED) ? "unlimited" : Durations.text(catchUp));
    if (schedule.options().runTimeout() != null) {
      details.add("timeout", Durations.text(schedule.options().runTimeout()));
    }
    if (schedule.options().queue() != null) {
      details.add(
          "queue",
          schedule.options().queue().queue()
              + (queueMissing ? " (does not exist: every run is skipped)" : ""));
    }
    details.add("created", Times.seconds(schedule.created()));
    details.add(
        "runs",
        schedule.started()
            + " started, "
            + schedule.skipped()
            + " skipped, "
            + schedule.waiting()
            + " waiting");
    if (!schedule.lastWorkflowId().isEmpty()) {
      details.add(
          "last run",
          schedule.lastWorkflowId() + (last == null ? "" : ", " + RunRows.status(last.summary())));
      if (last != null && last.failureMessage() != null) {
        details.add("", last.failureMessage());
      }
    }
    String title = "ended";
    for (ScheduledRun run : schedule.ended()) {
      details.add(title, RunRows.status(run.status()) + ", due " + Times.seconds(run.due()));
      title = "";
    }
    if (!schedule.revision().isEmpty()) {
      details.add("revision", schedule.revision());
    }
    details.add("next", ScheduleRows.next(schedule));
    upcoming.stream().skip(1).forEach(time -> details.add("", Times.seconds(time)));
    details.print(screen);
  }
}
