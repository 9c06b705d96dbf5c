package io.raftoral.console;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.raftoral.console.ActionRoutes.DoneView;
import io.raftoral.console.web.Call;
import io.raftoral.console.web.Json;
import io.raftoral.console.web.Problem.ProblemException;
import io.raftoral.console.web.Route;
import io.raftoral.transport.http.HttpAnswer;
import io.raftoral.workflow.QueueDescription;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.QueuePlace;
import io.raftoral.workflow.QueueWait;
import io.raftoral.workflow.Queues;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.internal.client.QueuePurge;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/** The routes for queues. */
final class QueueRoutes {
  private final RaftoralClient client;

  QueueRoutes(RaftoralClient client) {
    this.client = client;
  }

  List<Route> routes() {
    return List.of(
        Route.get(
            "/queues",
            _ ->
                Json.ok(
                    new QueueView.All(
                        client.queues().list().stream()
                            .map(queue -> QueueView.of(queue, false))
                            .toList()))),
        Route.get("/queues/{queue}", call -> Json.ok(QueueView.of(describe(call), true)), "after"),
        Route.post("/queues/{queue}", this::put).withMethod("PUT").with("revision"),
        change("", "delete", Queues::delete).withMethod("DELETE"),
        change("/pause", "pause", Queues::pause),
        change("/resume", "resume", Queues::resume),
        change("/drain", "drain", Queues::drain),
        Route.post("/queues/{queue}/purge", this::purge).with("revision").with("preview"));
  }

  private QueueDescription describe(Call call) {
    return client
        .queues()
        .describe(call.path("queue"), Objects.requireNonNullElse(call.text("after"), ""));
  }

  private record PurgePreview(boolean done, String command, long total, String preview) {}

  private HttpAnswer purge(Call call) {
    String name = call.path("queue");
    // An empty token, as from an unset variable, must not mean "purge everything".
    String token =
        call.has("preview") ? Objects.requireNonNullElse(call.text("preview"), "") : null;
    QueuePurge purge = new QueuePurge(client.actingFor(call.caller().user()), name);
    if (token != null && (call.dryRun() || call.condition("revision") != null)) {
      throw ProblemException.badRequest(
          "preview confirms a dry run, and includes the revision: omit dryRun and revision");
    }
    if (call.dryRun()) {
      QueuePurge.Preview preview = purge.preview();
      return Json.ok(
          new PurgePreview(
              false, purgeCommand(name, preview.token()), preview.total(), preview.token()));
    }
    if (token != null) {
      purge.confirm(token, call.idempotencyKey());
      return Json.ok(new DoneView(true, purgeCommand(name, token)));
    }
    queues(call).purge(name, call.idempotencyKey());
    return Json.ok(new DoneView(true, Shell.withRevision("queue purge", call).about(name)));
  }

  private static String purgeCommand(String name, String token) {
    return Shell.command("queue purge").option("preview", token).about(name);
  }

  private Route change(String path, String subcommand, BiConsumer<Queues, String> change) {
    return Route.post(
            "/queues/{queue}" + path,
            call -> {
              String name = call.path("queue");
              if (!call.dryRun()) {
                change.accept(queues(call), name);
              }
              return Json.ok(
                  new DoneView(
                      !call.dryRun(), Shell.withRevision("queue " + subcommand, call).about(name)));
            })
        .with("revision");
  }

  /** Returns the queue API, conditional on the caller's expected revision if there is one. */
  private Queues queues(Call call) {
    String revision = call.condition("revision");
    return revision == null ? client.queues() : client.queues().ifUnchanged(revision);
  }

  /** The requested limits. Omitted ones get their defaults. */
  private record Limits(
      @Nullable Integer running,
      @Nullable Integer runningPerKey,
      @Nullable Integer rate,
      @Nullable Long periodMs,
      @Nullable Integer burst,
      @Nullable Long waiting,
      @Nullable Long keptForMs,
      @Nullable Long longSleepMs) {

    QueueLimits limits() {
      QueueLimits limits =
          QueueLimits.atMost(Objects.requireNonNullElse(running, 0))
              .withRunningPerKey(Objects.requireNonNullElse(runningPerKey, 0))
              .withRate(
                  Objects.requireNonNullElse(rate, 0),
                  Duration.ofMillis(Objects.requireNonNullElse(periodMs, 1_000L)))
              .withWaiting(Objects.requireNonNullElse(waiting, QueueLimits.DEFAULT_WAITING))
              .withKeptFor(
                  keptForMs == null ? QueueLimits.DEFAULT_KEPT : Duration.ofMillis(keptForMs))
              .withLongSleep(Duration.ofMillis(Objects.requireNonNullElse(longSleepMs, 0L)));
      return burst == null ? limits : limits.withBurst(burst);
    }
  }

  private HttpAnswer put(Call call) {
    String name = call.path("queue");
    Limits given = call.body(Limits.class);
    QueueLimits limits = given.limits();
    requireNoNewZero(name, "running", given.running(), QueueLimits::running);
    requireNoNewZero(name, "runningPerKey", given.runningPerKey(), QueueLimits::runningPerKey);
    requireNoNewZero(name, "rate", given.rate(), QueueLimits::rate);
    if (!call.dryRun()) {
      queues(call).put(name, limits);
    }
    String command =
        Shell.withRevision("queue put", call)
            .option("running", orUnlimited(limits.running(), ""))
            .option("running-per-key", orUnlimited(limits.runningPerKey(), ""))
            .option("rate", orUnlimited(limits.rate(), "/" + limits.period().toMillis() + "ms"))
            .option("burst", String.valueOf(limits.burst()))
            .option("waiting", String.valueOf(limits.waiting()))
            .option("kept-for", limits.keptFor().toMillis() + "ms")
            .option("long-sleep", limits.longSleep().toMillis() + "ms")
            .about(name);
    return Json.ok(new DoneView(!call.dryRun(), command));
  }

  /**
   * Refuses a limit of 0, which reads as "none may run" but is stored for "unlimited". A client may
   * still send back the 0 that it has read.
   */
  private void requireNoNewZero(
      String name, String field, @Nullable Integer given, ToIntFunction<QueueLimits> limit) {
    if (given != null
        && given == 0
        && client.queues().list().stream()
            .noneMatch(
                queue -> queue.name().equals(name) && limit.applyAsInt(queue.limits()) == 0)) {
      throw ProblemException.badRequest(
          field
              + " must be at least 1. To stop dispatching, pause the queue. For no limit, omit "
              + field);
    }
  }

  private static String orUnlimited(int limit, String unit) {
    return limit == 0 ? "unlimited" : limit + unit;
  }

  record QueueView(
      String queue,
      LimitsView limits,
      boolean paused,
      boolean draining,
      Instant createdAt,
      long waiting,
      long running,
      long begun,
      double begunPerSecond,
      @Nullable Instant oldestAt,
      String revision,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable List<PlaceView> places,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable List<WaitView> waits) {

    /** All queues. */
    record All(List<QueueView> queues) {}

    record LimitsView(
        int running,
        int runningPerKey,
        int rate,
        long periodMs,
        int burst,
        long waiting,
        long keptForMs,
        long longSleepMs) {}

    /** A permit holder. */
    record PlaceView(
        String workflow, long run, String effect, String key, Instant since, String cursor) {
      static PlaceView of(QueuePlace place) {
        return new PlaceView(
            place.workflowId(),
            place.run(),
            place.effect(),
            place.key(),
            place.since(),
            place.cursor());
      }
    }

    /** A run or side effect that waits for a permit. */
    record WaitView(
        String workflow,
        long run,
        String effect,
        String key,
        int priority,
        Instant since,
        String cursor) {
      static WaitView of(QueueWait wait) {
        return new WaitView(
            wait.workflowId(),
            wait.run(),
            wait.effect(),
            wait.key(),
            wait.priority(),
            wait.since(),
            wait.cursor());
      }
    }

    /**
     * Converts a description. Permit holders and waiters are included only if {@code withDetails}
     * is set.
     */
    static QueueView of(QueueDescription queue, boolean withDetails) {
      QueueLimits limits = queue.limits();
      return new QueueView(
          queue.name(),
          new LimitsView(
              limits.running(),
              limits.runningPerKey(),
              limits.rate(),
              limits.period().toMillis(),
              limits.burst(),
              limits.waiting(),
              limits.keptFor().toMillis(),
              limits.longSleep().toMillis()),
          queue.paused(),
          queue.draining(),
          queue.createdAt(),
          queue.waiting(),
          queue.running(),
          queue.begun(),
          queue.begunPerSecond(),
          queue.oldest(),
          queue.revision(),
          withDetails ? queue.places().stream().map(PlaceView::of).toList() : null,
          withDetails ? queue.waits().stream().map(WaitView::of).toList() : null);
    }
  }
}
