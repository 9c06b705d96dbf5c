package io.raftoral.console;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.raftoral.console.ActionRoutes.DoneView;
import io.raftoral.console.web.Call;
import io.raftoral.console.web.Json;
import io.raftoral.console.web.Route;
import io.raftoral.transport.http.HttpAnswer;
import io.raftoral.workflow.QueueDescription;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.QueuePlace;
import io.raftoral.workflow.QueueWait;
import io.raftoral.workflow.Queues;
import io.raftoral.workflow.RaftoralClient;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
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
        Route.get(
            "/queues/{queue}",
            call -> Json.ok(QueueView.of(client.queues().describe(call.path("queue")), true))),
        Route.post("/queues/{queue}", this::put).withMethod("PUT").with("revision"),
        change("", "delete", (queues, name, _) -> queues.delete(name)).withMethod("DELETE"),
        change("/pause", "pause", (queues, name, _) -> queues.pause(name)),
        change("/resume", "resume", (queues, name, _) -> queues.resume(name)),
        change("/drain", "drain", (queues, name, _) -> queues.drain(name)),
        change(
            "/purge", "purge", (queues, name, call) -> queues.purge(name, call.idempotencyKey())));
  }

  /** An operator action on a queue. */
  private interface Change {
    void make(Queues queues, String name, Call call);
  }

  private Route change(String path, String subcommand, Change change) {
    return Route.post(
            "/queues/{queue}" + path,
            call -> {
              String name = call.path("queue");
              if (!call.dryRun()) {
                change.make(queues(call), name, call);
              }
              return Json.ok(
                  new DoneView(
                      !call.dryRun(), Shell.withRevision("queue " + subcommand, call).about(name)));
            })
        .with("revision");
  }

  /** Returns the queue API, conditional on the caller's expected revision if there is one. */
  private Queues queues(Call call) {
    String revision = call.text("revision");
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
    QueueLimits limits = call.body(Limits.class).limits();
    if (!call.dryRun()) {
      queues(call).put(name, limits);
    }
    String command =
        Shell.withRevision("queue put", call)
            .option("running", String.valueOf(limits.running()))
            .option("running-per-key", String.valueOf(limits.runningPerKey()))
            .option("rate", limits.rate() + "/" + limits.period().toMillis() + "ms")
            .option("burst", String.valueOf(limits.burst()))
            .option("waiting", String.valueOf(limits.waiting()))
            .option("kept-for", limits.keptFor().toMillis() + "ms")
            .option("long-sleep", limits.longSleep().toMillis() + "ms")
            .about(name);
    return Json.ok(new DoneView(!call.dryRun(), command));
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
    record PlaceView(String workflow, long run, String effect, String key, Instant since) {
      static PlaceView of(QueuePlace place) {
        return new PlaceView(
            place.workflowId(), place.run(), place.effect(), place.key(), place.since());
      }
    }

    /** A run or side effect that waits for a permit. */
    record WaitView(
        String workflow, long run, String effect, String key, int priority, Instant since) {
      static WaitView of(QueueWait wait) {
        return new WaitView(
            wait.workflowId(),
            wait.run(),
            wait.effect(),
            wait.key(),
            wait.priority(),
            wait.since());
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
