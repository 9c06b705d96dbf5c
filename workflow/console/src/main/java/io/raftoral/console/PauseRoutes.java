package io.raftoral.console;

import io.raftoral.console.ActionRoutes.DoneView;
import io.raftoral.console.web.Call;
import io.raftoral.console.web.Json;
import io.raftoral.console.web.Problem.ProblemException;
import io.raftoral.console.web.Route;
import io.raftoral.transport.http.HttpAnswer;
import io.raftoral.workflow.PausedType;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.RaftoralClient;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The routes that pause and resume workflow types. */
final class PauseRoutes {
  private final RaftoralClient client;

  PauseRoutes(RaftoralClient client) {
    this.client = client;
  }

  List<Route> routes() {
    return List.of(
        Route.get(
            "/paused-types",
            _ -> Json.ok(new All(client.pausedTypes().stream().map(PausedView::of).toList()))),
        Route.post("/types/{type}/pause", this::pause),
        Route.post("/types/{type}/resume", this::resume));
  }

  private HttpAnswer pause(Call call) {
    String type = call.path("type");
    if (!call.dryRun()) {
      client.pauseType(type);
    }
    return Json.ok(new DoneView(!call.dryRun(), Shell.command("workflow pause-type").about(type)));
  }

  private HttpAnswer resume(Call call) {
    String type = call.path("type");
    QueueLimits limits = call.body(Rate.class).limits();
    Shell shell = Shell.command("workflow resume-type");
    if (limits.rate() > 0) {
      shell.option("rate", limits.rate() + "/" + limits.period().toMillis() + "ms");
    }
    if (!call.dryRun()) {
      client.resumeType(type, limits.rate(), limits.period());
    }
    return Json.ok(new DoneView(!call.dryRun(), shell.about(type)));
  }

  /** The rate at which the held steps start; unlimited by default. */
  private record Rate(@Nullable Integer rate, @Nullable Long periodMs) {
    QueueLimits limits() {
      if (rate != null && rate == 0) {
        throw ProblemException.badRequest(
            "rate must be at least 1. To start no step, leave the type paused. For no limit, omit rate");
      }
      return QueueLimits.NONE.withRate(
          Objects.requireNonNullElse(rate, 0),
          Duration.ofMillis(Objects.requireNonNullElse(periodMs, 1_000L)));
    }
  }

  record All(List<PausedView> pausedTypes) {}

  record PausedView(
      String type, Instant since, long heldSteps, boolean resuming, int rate, long periodMs) {
    static PausedView of(PausedType paused) {
      return new PausedView(
          paused.type(),
          paused.since(),
          paused.heldSteps(),
          paused.isResuming(),
          paused.rate(),
          paused.period().toMillis());
    }
  }
}
