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
import io.raftoral.workflow.internal.client.ProtocolSchedules;
import io.raftoral.workflow.internal.client.ScheduleStarts;
import io.raftoral.workflow.internal.client.ScheduleStarts.Report;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/** The routes for schedules. */
final class ScheduleRoutes {
  private static final int DEFAULT_UPCOMING = 5;
  private static final int MAX_UPCOMING = 100;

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
        Route.post("/schedules/{schedule}/trigger", this::trigger).with("revision"),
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
                  new DoneView(
                      !call.dryRun(),
                      Shell.withRevision("schedule " + subcommand, call).about(id)));
            })
        .with("revision");
  }

  private record StartsView(int started, int buffered, int existing, String summary) {
    static @Nullable StartsView of(Report report) {
      ScheduleStarts starts = report.starts();
      return starts == null
          ? null
          : new StartsView(
              starts.started(), starts.buffered(), starts.existing(), starts.summary());
    }
  }

  private record Triggered(
      boolean done,
      String command,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable StartsView starts,
      @JsonInclude(JsonInclude.Include.NON_EMPTY) String warning) {}

  private HttpAnswer trigger(Call call) {
    String id = call.path("schedule");
    Report report =
        call.dryRun()
            ? new Report(null, "")
            : ScheduleStarts.trigger(schedules(call), id, call.idempotencyKey());
    String command = Shell.withRevision("schedule trigger", call).about(id);
    return Json.ok(new Triggered(!call.dryRun(), command, StartsView.of(report), report.warning()));
  }

  /** Returns the schedule API, conditional on the caller's expected revision if there is one. */
  private ProtocolSchedules schedules(Call call) {
    String revision = call.condition("revision");
    return (ProtocolSchedules)
        (revision == null ? client.schedules() : client.schedules().ifUnchanged(revision));
  }

  private HttpAnswer list(Call call) {
    int upcoming = call.number("upcoming", 0, MAX_UPCOMING, DEFAULT_UPCOMING);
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
            call.number("upcoming", 0, MAX_UPCOMING, DEFAULT_UPCOMING),
            Values.of(call)));
  }

  private record Create(
      @Nullable String type,
      @Nullable JsonNode input,
      @Nullable String cron,
      @Nullable String zone,
      @Nullable Long everyMs,
      @Nullable Instant startAt,
      @Nullable Instant endAt,
      @Nullable OverlapPolicy overlap,
      @Nullable Long catchUpMs,
      @Nullable Long runTimeoutMs,
      @Nullable Map<String, String> headers,
      @Nullable QueueBody queue) {}

  /** The response to a dry run of {@link Create}. */
  private record Planned(boolean done, String command, List<Instant> upcoming) {}

  private HttpAnswer create(Call call) {
    String id = call.path("schedule");
    Create request = call.body(Create.class);
    if (request.type() == null || (request.cron() == null) == (request.everyMs() == null)) {
      throw ProblemException.badRequest(
          "the body needs \"type\", and either \"cron\" or \"everyMs\"");
    }
    // Stored schedules have this spelling of numbers, so a repeated request must get it too.
    String input = String.valueOf(Objects.requireNonNullElse(request.input(), "null"));
    Shell shell =
        Shell.withRevision("schedule create", call)
            .option("type", request.type())
            .json("input", input);
    ScheduleTiming timing;
    if (request.cron() != null) {
      String zone = Objects.requireNonNullElse(request.zone(), "UTC");
      timing = new ScheduleTiming.Cron(request.cron(), zone);
      shell.option("cron", request.cron()).option("zone", zone);
    } else {
      timing = ScheduleTiming.every(Duration.ofMillis(Objects.requireNonNull(request.everyMs())));
      shell.option("every", request.everyMs() + "ms");
    }
    ScheduleOptions options =
        ScheduleOptions.DEFAULT.withStart(request.startAt()).withEnd(request.endAt());
    if (request.startAt() != null) {
      shell.option("start", request.startAt().toString());
    }
    if (request.endAt() != null) {
      shell.option("end", request.endAt().toString());
    }
    if (request.overlap() != null) {
      options = options.withOverlap(request.overlap());
      shell.option("overlap", request.overlap().name().toLowerCase(Locale.ROOT).replace('_', '-'));
    }
    if (request.catchUpMs() != null) {
      options = options.withCatchUp(Duration.ofMillis(request.catchUpMs()));
      if (!options.catchUp().equals(ScheduleOptions.UNLIMITED)) {
        shell.option("catch-up", request.catchUpMs() + "ms");
      }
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
    }
    if (call.dryRun()) {
      List<Instant> upcoming =
          times(timing, options, Instant.now()).limit(DEFAULT_UPCOMING).toList();
      return Json.ok(new Planned(false, shell.about(id), upcoming));
    }
    if (call.flag("replace")) {
      schedules(call).put(id, timing, request.type(), input, options);
    } else {
      schedules(call).create(id, timing, request.type(), input, options);
    }
    return Json.ok(new DoneView(true, shell.about(id)));
  }

  private static Stream<Instant> times(
      ScheduleTiming timing, ScheduleOptions options, Instant after) {
    return Stream.iterate(
        timing.next(after, options), Objects::nonNull, time -> timing.next(time, options));
  }

  private record Range(
      @Nullable Instant from, @Nullable Instant before, @Nullable Boolean confirm) {}

  private record Backfilled(
      boolean done,
      String command,
      List<Instant> times,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable StartsView starts,
      @JsonInclude(JsonInclude.Include.NON_EMPTY) String warning) {}

  private HttpAnswer backfill(Call call) {
    String id = call.path("schedule");
    Range range = call.body(Range.class);
    if (range.from() == null || range.before() == null) {
      throw ProblemException.badRequest("the body needs \"from\" and \"before\"");
    }
    boolean confirmed = Boolean.TRUE.equals(range.confirm());
    List<Instant> times = schedules(call).backfillTimes(id, range.from(), range.before());
    Report report =
        call.dryRun()
            ? new Report(null, client.schedules().backfillWarning(id, range.from()).orElse(""))
            : ScheduleStarts.backfill(
                client, schedules(call), id, range.from(), range.before(), confirmed);
    Shell shell = Shell.withRevision("schedule backfill", call);
    String command =
        (confirmed ? shell.flag("confirm") : shell)
            .option("from", range.from().toString())
            .option("to", range.before().toString())
            .about(id);
    return Json.ok(
        new Backfilled(!call.dryRun(), command, times, StartsView.of(report), report.warning()));
  }

  record ScheduleView(
      String schedule,
      String type,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable Payload input,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable String cron,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable String zone,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable Long everyMs,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable Instant startAt,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable Instant endAt,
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
          schedule.options().start(),
          schedule.options().end(),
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
