package io.raftoral.console;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.raftoral.console.ActionRoutes.DoneView;
import io.raftoral.console.Values.Payload;
import io.raftoral.console.web.Call;
import io.raftoral.console.web.Json;
import io.raftoral.console.web.Problem.ProblemException;
import io.raftoral.console.web.Route;
import io.raftoral.transport.http.HttpAnswer;
import io.raftoral.workflow.OverlapPolicy;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.ScheduleDescription;
import io.raftoral.workflow.ScheduleOptions;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.Schedules;
import io.raftoral.workflow.client.ProtocolSchedules;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/** The routes for schedules. */
final class ScheduleRoutes {
  private static final int MAX_UPCOMING = 100;

  /** The maximum number of runs in a backfill. */
  private static final int MAX_BACKFILL = 1000;

  private final RaftoralClient client;

  ScheduleRoutes(RaftoralClient client) {
    this.client = client;
  }

  List<Route> routes() {
    return List.of(
        Route.get("/schedules", this::list, "upcoming"),
        Route.get("/schedules/{schedule}", this::describe, "upcoming", "values", "valueChars"),
        Route.post("/schedules/{schedule}", this::create)
            .withMethod("PUT")
            .with("replace")
            .with("revision"),
        change("", "delete", (call, id) -> schedules(call).delete(id)).withMethod("DELETE"),
        change("/pause", "pause", (call, id) -> schedules(call).pause(id)),
        change("/resume", "resume", (call, id) -> schedules(call).resume(id)),
        change("/trigger", "trigger", this::trigger),
        Route.post("/schedules/{schedule}/backfill", this::backfill).with("revision"));
  }

  private Route change(String path, String subcommand, BiConsumer<Call, String> change) {
    return Route.post(
            "/schedules/{schedule}" + path,
            call -> {
              String id = call.path("schedule");
              if (!call.dryRun()) {
                change.accept(call, id);
              }
              return Json.ok(
                  new DoneView(!call.dryRun(), shell("schedule " + subcommand, call).about(id)));
            })
        .with("revision");
  }

  private void trigger(Call call, String id) {
    Schedules schedules = schedules(call);
    if (schedules instanceof ProtocolSchedules cluster) {
      cluster.trigger(id, call.idempotencyKey());
    } else {
      schedules.trigger(id);
    }
  }

  /** Returns the schedule API, conditional on the caller's expected revision if there is one. */
  private Schedules schedules(Call call) {
    String revision = call.text("revision");
    return revision == null ? client.schedules() : client.schedules().ifUnchanged(revision);
  }

  private static Shell shell(String command, Call call) {
    String revision = call.text("revision");
    return revision == null
        ? Shell.command(command)
        : Shell.command(command).option("revision", revision);
  }

  private HttpAnswer list(Call call) {
    int upcoming = call.number("upcoming", 0, MAX_UPCOMING, 5);
    Map<String, List<String>> warnings = client.schedules().warnings();
    return Json.ok(
        new ScheduleView.All(
            client.schedules().list().stream()
                .map(schedule -> ScheduleView.of(schedule, warnings, upcoming, null))
                .toList()));
  }

  private HttpAnswer describe(Call call) {
    return Json.ok(
        ScheduleView.of(
            client.schedules().describe(call.path("schedule")),
            client.schedules().warnings(),
            call.number("upcoming", 0, MAX_UPCOMING, 5),
            Values.of(call)));
  }

  private record Create(
      @Nullable String type,
      @Nullable JsonNode input,
      @Nullable String cron,
      @Nullable String zone,
      @Nullable Long everyMs,
      @Nullable OverlapPolicy overlap,
      @Nullable Long catchUpMs,
      @Nullable Long runTimeoutMs,
      @Nullable Map<String, String> headers,
      @Nullable QueueBody queue) {}

  private HttpAnswer create(Call call) {
    String id = call.path("schedule");
    Create request = call.body(Create.class);
    if (request.type() == null || (request.cron() == null) == (request.everyMs() == null)) {
      throw ProblemException.badRequest(
          "the body needs \"type\", and either \"cron\" or \"everyMs\"");
    }
    String input = String.valueOf(Objects.requireNonNullElse(request.input(), "null"));
    Shell shell =
        shell("schedule create", call).option("type", request.type()).json("input", input);
    ScheduleTiming timing;
    if (request.cron() != null) {
      String zone = Objects.requireNonNullElse(request.zone(), "UTC");
      timing = new ScheduleTiming.Cron(request.cron(), zone);
      shell.option("cron", request.cron()).option("zone", zone);
    } else {
      timing = ScheduleTiming.every(Duration.ofMillis(Objects.requireNonNull(request.everyMs())));
      shell.option("every", request.everyMs() + "ms");
    }
    ScheduleOptions options = ScheduleOptions.DEFAULT;
    if (request.overlap() != null) {
      options = options.withOverlap(request.overlap());
      shell.option("overlap", request.overlap().name().toLowerCase(Locale.ROOT).replace('_', '-'));
    }
    if (request.catchUpMs() != null) {
      options = options.withCatchUp(Duration.ofMillis(request.catchUpMs()));
      shell.option("catch-up", request.catchUpMs() + "ms");
    }
    if (request.runTimeoutMs() != null) {
      options = options.withRunTimeout(Duration.ofMillis(request.runTimeoutMs()));
      shell.option("run-timeout", request.runTimeoutMs() + "ms");
    }
    if (request.headers() != null) {
      options = options.withHeaders(request.headers());
      options.headers().forEach((name, value) -> shell.option("header", name + "=" + value));
    }
    if (request.queue() != null) {
      options = options.withQueue(request.queue().entry(shell));
    }
    if (call.flag("replace")) {
      shell.flag("replace");
      if (!call.dryRun()) {
        schedules(call).put(id, timing, request.type(), input, options);
      }
    } else if (!call.dryRun()) {
      schedules(call).create(id, timing, request.type(), input, options);
    }
    return Json.ok(new DoneView(!call.dryRun(), shell.about(id)));
  }

  private record Range(@Nullable Instant from, @Nullable Instant before) {}

  private record Backfilled(
      boolean done,
      String command,
      List<Instant> times,
      @JsonInclude(JsonInclude.Include.NON_EMPTY) String warning) {}

  private HttpAnswer backfill(Call call) {
    String id = call.path("schedule");
    Range range = call.body(Range.class);
    if (range.from() == null || range.before() == null) {
      throw ProblemException.badRequest("the body needs \"from\" and \"before\"");
    }
    List<Instant> times =
        times(client.schedules().describe(id).timing(), range.from(), range.before());
    String warning = client.schedules().backfillWarning(id, range.from()).orElse("");
    if (!call.dryRun()) {
      schedules(call).backfill(id, range.from(), range.before());
    }
    String command =
        shell("schedule backfill", call)
            .option("from", range.from().toString())
            .option("to", range.before().toString())
            .about(id);
    return Json.ok(new Backfilled(!call.dryRun(), command, times, warning));
  }

  private static List<Instant> times(ScheduleTiming timing, Instant from, Instant before) {
    List<Instant> times = new ArrayList<>();
    Instant next = timing.next(from.minusMillis(1));
    Instant now = Instant.now();
    while (next != null && next.isBefore(before) && (from.isAfter(now) || !next.isAfter(now))) {
      if (times.size() == MAX_BACKFILL) {
        throw ProblemException.badRequest(
            "there are more than " + MAX_BACKFILL + " times in this range: choose a shorter one");
      }
      times.add(next);
      next = timing.next(next);
    }
    return times;
  }

  record ScheduleView(
      String schedule,
      String type,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable Payload input,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable String cron,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable String zone,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable Long everyMs,
      OverlapPolicy overlap,
      long catchUpMs,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable Long runTimeoutMs,
      @JsonInclude(JsonInclude.Include.NON_EMPTY) Map<String, String> headers,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable QueueBody queue,
      Instant createdAt,
      boolean paused,
      @Nullable Instant nextAt,
      List<Instant> upcoming,
      @Nullable Instant lastAt,
      @Nullable String lastWorkflow,
      long started,
      long skipped,
      int waiting,
      String revision,
      @JsonInclude(JsonInclude.Include.NON_EMPTY) List<String> warnings) {

    /** All schedules. */
    record All(List<ScheduleView> schedules) {}

    /**
     * Converts a description.
     *
     * @param values null to leave its input out
     */
    static ScheduleView of(
        ScheduleDescription schedule,
        Map<String, List<String>> warnings,
        int upcoming,
        @Nullable Values values) {
      ScheduleTiming.Cron cron =
          schedule.timing() instanceof ScheduleTiming.Cron found ? found : null;
      Duration runTimeout = schedule.options().runTimeout();
      return new ScheduleView(
          schedule.id(),
          schedule.type(),
          values == null ? null : values.show(schedule.input()),
          cron == null ? null : cron.expression(),
          cron == null ? null : cron.zone(),
          schedule.timing() instanceof ScheduleTiming.Every every
              ? every.period().toMillis()
              : null,
          schedule.options().overlap(),
          schedule.options().catchUp().toMillis(),
          runTimeout == null ? null : runTimeout.toMillis(),
          schedule.options().headers(),
          QueueBody.of(schedule.options().queue()),
          schedule.created(),
          schedule.paused(),
          schedule.next(),
          schedule.upcoming(upcoming),
          schedule.last(),
          schedule.lastWorkflowId().isEmpty() ? null : schedule.lastWorkflowId(),
          schedule.started(),
          schedule.skipped(),
          schedule.waiting(),
          schedule.revision(),
          warnings.getOrDefault(schedule.id(), List.of()));
    }
  }
}
