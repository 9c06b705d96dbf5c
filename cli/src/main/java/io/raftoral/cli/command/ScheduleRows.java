package io.raftoral.cli.command;

import io.raftoral.workflow.OverlapPolicy;
import io.raftoral.workflow.ScheduleDescription;
import io.raftoral.workflow.ScheduleOptions;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.ScheduledRun;
import io.raftoral.workflow.internal.base.Durations;
import io.raftoral.workflow.internal.wire.ScheduleWindow;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/** Formats schedules for output. */
final class ScheduleRows {
  private ScheduleRows() {}

  static ObjectNode json(ScheduleDescription schedule, List<String> warnings) {
    ObjectNode json = Json.object().put("schedule", schedule.id()).put("type", schedule.type());
    switch (schedule.timing()) {
      case ScheduleTiming.Cron cron -> json.put("cron", cron.expression()).put("zone", cron.zone());
      case ScheduleTiming.Every every -> json.put("everyMs", every.period().toMillis());
    }
    if (schedule.options().runTimeout() != null) {
      json.put("runTimeoutMs", schedule.options().runTimeout().toMillis());
    }
    if (schedule.options().start() != null) {
      json.put("startAt", text(schedule.options().start()));
    }
    if (schedule.options().end() != null) {
      json.put("endAt", text(schedule.options().end()));
    }
    warnings.forEach(json.putArray("warnings")::add);
    ArrayNode ended = json.putArray("ended");
    for (ScheduledRun run : schedule.ended()) {
      ended
          .addObject()
          .put("workflow", run.workflowId())
          .put("dueAt", run.due().toString())
          .put("status", run.status().name())
          .put("endedAt", run.ended().toString());
    }
    return json.put("overlap", schedule.options().overlap().name())
        .put("catchUpMs", schedule.options().catchUp().toMillis())
        .put("createdAt", schedule.created().toString())
        .put("paused", schedule.paused())
        .put("nextAt", text(schedule.next()))
        .put("lastAt", text(schedule.last()))
        .put("lastWorkflow", schedule.lastWorkflowId().isEmpty() ? null : schedule.lastWorkflowId())
        .put("started", schedule.started())
        .put("skipped", schedule.skipped())
        .put("waiting", schedule.waiting())
        .put("revision", schedule.revision());
  }

  private static @Nullable String text(@Nullable Instant time) {
    return time == null ? null : time.toString();
  }

  /** Returns the status of the latest finished run, or an empty string if there is none. */
  static String lastEnd(ScheduleDescription schedule) {
    return schedule.ended().isEmpty() ? "" : RunRows.status(schedule.ended().getFirst().status());
  }

  static String timing(ScheduleTiming timing, ScheduleOptions options) {
    String window = ScheduleWindow.of(options).suffix();
    return switch (timing) {
      case ScheduleTiming.Cron cron -> cron + window;
      case ScheduleTiming.Every every -> "every " + Durations.text(every.period()) + window;
    };
  }

  static String next(ScheduleDescription schedule) {
    if (schedule.paused()) {
      return "paused";
    }
    String none = schedule.options().end() == null ? "never" : "ended";
    return schedule.next() == null ? none : Times.seconds(schedule.next());
  }

  static String overlap(OverlapPolicy policy) {
    return policy.name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
