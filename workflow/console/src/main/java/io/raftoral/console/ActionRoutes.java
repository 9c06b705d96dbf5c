package io.raftoral.console;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.raftoral.console.Values.Payload;
import io.raftoral.console.web.Call;
import io.raftoral.console.web.Json;
import io.raftoral.console.web.Problem.ProblemException;
import io.raftoral.console.web.Route;
import io.raftoral.console.web.Uris;
import io.raftoral.transport.http.HttpAnswer;
import io.raftoral.workflow.HistoryEntry;
import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.LaterSignals;
import io.raftoral.workflow.NodeStatus;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RestartPlan;
import io.raftoral.workflow.RunProblem;
import io.raftoral.workflow.RunReplica;
import io.raftoral.workflow.Scheduling;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.internal.access.Permission;
import io.raftoral.workflow.internal.client.RunTargets;
import io.raftoral.workflow.internal.restart.RestartPoint;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/** The routes for actions on one run. Each response includes the equivalent CLI command. */
final class ActionRoutes {
  static final String DEFAULT_REASON = "an operator asked for it";

  private final RaftoralClient client;
  private final WaitLimit waits =
      new WaitLimit(WaitLimit.MAX_UPDATES_AND_QUERIES, "updates and queries");

  /**
   * Creates the routes.
   *
   * @param client a client that rejects unknown JSON properties
   */
  ActionRoutes(RaftoralClient client) {
    this.client = client;
  }

  List<Route> routes() {
    return List.of(
        Route.post("/runs", this::start).with("values").requiring(Permission.START),
        Route.post("/runs/{id}/signals/{name}", this::signal)
            .with("run")
            .requiring(Permission.START),
        Route.post("/runs/{id}/updates/{name}", waits.around(this::update))
            .with("values")
            .with("run")
            .requiring(Permission.UPDATE),
        Route.post("/runs/{id}/queries/{name}", waits.around(this::query))
            .with("values")
            .requiring(Permission.READ),
        Route.post("/runs/{id}/cancel", this::cancel).with("run"),
        Route.post("/runs/{id}/terminate", this::terminate).with("run"),
        Route.post("/runs/{id}/retry-step", this::retryStep).with("run"),
        Route.post("/runs/{id}/fail-step", this::failStep).with("run"),
        Route.post("/runs/{id}/complete-step", this::completeStep).with("run"),
        Route.get(
                "/runs/{id}/waiting-calls",
                call -> Json.ok(WaitingCall.of(client, call.path("id"), call.text("typeOf"))),
                "typeOf")
            .requiring(Permission.OPERATE),
        Route.post("/runs/{id}/restart", this::restart).with("run"),
        Route.post("/runs/{id}", this::delete).withMethod("DELETE").with("run"),
        Route.post("/runs/{id}/replicas/retry", this::retry),
        Route.post("/runs/{id}/replicas/skip", this::skip));
  }

  private record Signal(@Nullable String name, @Nullable JsonNode value) {}

  private record Start(
      @Nullable String type,
      @Nullable String id,
      @Nullable JsonNode input,
      @Nullable Long timeoutMs,
      @Nullable Long delayMs,
      @Nullable IdReuse again,
      @Nullable Signal signal,
      @Nullable Signal update,
      @Nullable QueueBody queue,
      @Nullable Map<String, @Nullable String> headers) {}

  private HttpAnswer start(Call call) {
    Start start = call.body(Start.class);
    String type = required("type", start.type());
    String id = required("id", start.id());
    String input = call.value("/input");
    IdReuse again = Objects.requireNonNullElse(start.again(), IdReuse.NEVER);
    StartOptions options =
        StartOptions.DEFAULT
            .withTimeout(start.timeoutMs() == null ? null : Duration.ofMillis(start.timeoutMs()))
            .withIdReuse(again);
    Shell shell = Shell.command("workflow start").json("input", input);
    if (start.timeoutMs() != null) {
      shell.option("run-timeout", start.timeoutMs() + "ms");
    }
    if (start.delayMs() != null) {
      options = options.withDelay(Duration.ofMillis(start.delayMs()));
      shell.option("delay", start.delayMs() + "ms");
    }
    if (again != IdReuse.NEVER) {
      shell.option("again", again.name().toLowerCase(Locale.ROOT).replace('_', '-'));
    }
    Signal signal = start.signal();
    if (signal != null) {
      String name = required("signal.name", signal.name());
      String value = call.value("/signal/value");
      options = options.withSignalJson(name, value);
      shell.option("signal", name + "=" + value);
    }
    if (start.queue() != null) {
      options = options.withQueue(start.queue().entry(shell));
    }
    options = StartHeaders.addTo(options, start.headers(), call);
    options.headers().forEach((name, value) -> shell.option("header", name + "=" + value));
    Signal update = start.update();
    if (update != null) {
      if (signal != null) {
        throw ProblemException.badRequest(
            "the body may have \"signal\" or \"update\", but not both");
      }
      if (!call.dryRun() && !call.caller().has(Permission.UPDATE)) {
        throw new ProblemException(403, "FORBIDDEN", call.caller().denial(Permission.UPDATE));
      }
      shell.option(
          "update", required("update.name", update.name()) + "=" + call.value("/update/value"));
    }
    String command = shell.about(type, id);
    if (call.dryRun()) {
      return Json.ok(new DoneView(false, command));
    }
    String location = ConsoleServer.BASE + "/runs/" + Uris.segment(id);
    if (update != null) {
      // The run stays started if the update fails.
      call.setAuditTarget(location);
      RaftoralClient starter = client.with(options.withRequestId(call.idempotencyKey()));
      Route.Action send =
          _ -> {
            String answer =
                starter.startAndUpdate(
                    type,
                    id,
                    input,
                    required("update.name", update.name()),
                    call.value("/update/value"));
            return Json.ok(new DoneView(true, command, Values.whole(call).show(answer)));
          };
      return waits.around(send).answer(call).withHeaders(Map.of("Location", location));
    }
    // A plain start is idempotent by its workflow ID.
    boolean plain =
        again == IdReuse.NEVER
            && signal == null
            && options.delay().isZero()
            && start.queue() == null
            && !call.hasIdempotencyKey();
    StartOptions sent = plain ? options : options.withRequestId(call.idempotencyKey());
    Optional<Boolean> isNew =
        RunTargets.startsNewRun(client, id, () -> client.start(type, id, input, sent));
    return Json.ok(new StartView(true, command, isNew.orElse(null)))
        .withHeaders(Map.of("Location", location));
  }

  private record StartView(
      boolean done,
      String command,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable Boolean started) {}

  private static String required(String field, @Nullable String value) {
    if (value == null || value.isEmpty()) {
      throw ProblemException.badRequest("the body needs \"" + field + "\"");
    }
    return value;
  }

  /** Returns the target run's number; 0 for the workflow's current run. */
  private static long target(Call call) {
    return call.condition("run") == null ? 0 : call.number("run", 1L, Long.MAX_VALUE, 0);
  }

  private RaftoralClient clientFor(Call call) {
    long run = target(call);
    RaftoralClient userClient = client.actingFor(call.caller().user());
    return run == 0 ? userClient : userClient.forRun(run);
  }

  /** Starts a CLI command for the target run. */
  private static Shell command(String words, Call call) {
    Shell shell = Shell.command(words);
    long run = target(call);
    return run == 0 ? shell : shell.option("run", String.valueOf(run));
  }

  private HttpAnswer signal(Call call) {
    String id = call.path("id");
    String name = call.path("name");
    String value = call.json();
    return executeUnlessDryRun(
        call,
        command("workflow signal", call).json("value", value).about(id, name),
        () -> clientFor(call).signal(id, name, call.idempotencyKey(), value));
  }

  private HttpAnswer update(Call call) {
    Values values = Values.whole(call);
    String id = call.path("id");
    String name = call.path("name");
    String value = call.json();
    String command = command("workflow update", call).json("value", value).about(id, name);
    return call.dryRun()
        ? Json.ok(new DoneView(false, command))
        : Json.ok(
            new DoneView(
                true,
                command,
                values.show(clientFor(call).update(id, name, call.idempotencyKey(), value))));
  }

  private HttpAnswer query(Call call) {
    String id = call.path("id");
    String name = call.path("name");
    String argument = call.json();
    String command = Shell.command("workflow query").json("argument", argument).about(id, name);
    return call.dryRun()
        ? Json.ok(new DoneView(false, command))
        : Json.ok(
            new DoneView(true, command, Values.whole(call).show(client.query(id, name, argument))));
  }

  private record Reason(@Nullable String reason) {
    String orDefault() {
      return reason == null || reason.isBlank() ? DEFAULT_REASON : reason;
    }
  }

  private HttpAnswer cancel(Call call) {
    String id = call.path("id");
    String reason = call.body(Reason.class).orDefault();
    return executeUnlessDryRun(
        call,
        command("workflow cancel", call).option("reason", reason).about(id),
        () -> clientFor(call).cancel(id, reason, call.idempotencyKey()));
  }

  private HttpAnswer terminate(Call call) {
    String id = call.path("id");
    String reason = call.body(Reason.class).orDefault();
    return executeUnlessDryRun(
        call,
        command("workflow terminate", call).option("reason", reason).about(id),
        () -> clientFor(call).terminate(id, reason, call.idempotencyKey()));
  }

  private record Step(@Nullable String step) {}

  private record RetryStep(@Nullable String step, @Nullable Boolean confirm) {}

  private HttpAnswer retryStep(Call call) {
    String id = call.path("id");
    RetryStep retry = call.body(RetryStep.class);
    String step = Objects.requireNonNullElse(retry.step(), "");
    boolean confirmed = Boolean.TRUE.equals(retry.confirm());
    Shell shell = command("workflow retry-step", call);
    if (confirmed) {
      shell.flag("confirm");
    }
    String command = step.isEmpty() ? shell.about(id) : shell.about(id, step);
    String keyWarning =
        call.dryRun()
            ? RunTargets.previewRetry(client, id, step)
            : RunTargets.retryStep(clientFor(call), id, step, call.idempotencyKey(), confirmed);
    return Json.ok(new RestartView(!call.dryRun(), command, "", keyWarning, null));
  }

  private HttpAnswer failStep(Call call) {
    String id = call.path("id");
    String step = required("step", call.body(Step.class).step());
    return executeUnlessDryRun(
        call,
        command("workflow fail-step", call).about(id, step),
        () -> clientFor(call).failStep(id, step, call.idempotencyKey()));
  }

  private record Completion(
      @Nullable String step, @Nullable String at, @Nullable JsonNode result) {}

  private record CompletionView(
      boolean done,
      String command,
      @JsonInclude(JsonInclude.Include.NON_EMPTY) String at,
      @JsonInclude(JsonInclude.Include.NON_EMPTY) String checkedAs,
      @JsonInclude(JsonInclude.Include.NON_EMPTY) String warning) {}

  private HttpAnswer completeStep(Call call) {
    String id = call.path("id");
    Completion completion = call.body(Completion.class);
    String step = required("step", completion.step());
    String result = call.value("/result");
    String at = Objects.requireNonNullElse(completion.at(), "");
    String warning = "";
    String checkedAs = "";
    if (call.dryRun()) {
      at = RunTargets.findWaitingCall(client, id, step, at);
      checkedAs = RunTargets.previewResult(client, id, step, at, result);
    } else {
      warning = clientFor(call).completeStepJson(id, step, at, result, call.idempotencyKey());
    }
    Shell shell = command("workflow complete-step", call).json("result", result);
    String command = (at.isEmpty() ? shell : shell.option("at", at)).about(id, step);
    return Json.ok(new CompletionView(!call.dryRun(), command, at, checkedAs, warning));
  }

  private record Restart(@Nullable Long position, @Nullable Boolean dropSignals) {}

  private HttpAnswer restart(Call call) {
    String id = call.path("id");
    Restart request = call.body(Restart.class);
    Long requestedPosition = request.position();
    LaterSignals later =
        Boolean.TRUE.equals(request.dropSignals()) ? LaterSignals.DROP : LaterSignals.DELIVER_AGAIN;
    if (requestedPosition != null && requestedPosition < 0) {
      throw ProblemException.badRequest(
          "position must not be negative, and is " + requestedPosition);
    }
    long run = target(call);
    RaftoralClient acting = clientFor(call);
    if (run == 0 && requestedPosition == null && !call.dryRun()) {
      // The suggested position is valid only for the run that it is computed from.
      run = client.describe(id).summary().run();
      acting = acting.forRun(run);
    }
    RestartPlan plan =
        requestedPosition == null || call.dryRun()
            ? client.restartPlan(id, run)
            : new RestartPlan(requestedPosition, "", false, List.of());
    if (plan.positionRequired()
        && !call.dryRun()
        && RestartPoint.isRepeatedRestart(client, id, call.idempotencyKey())) {
      // The plan describes the run that the first request created.
      Shell repeat = command("workflow restart", call).option("request-id", call.idempotencyKey());
      return Json.ok(new RestartView(true, repeat.about(id), "", "", null));
    }
    long position =
        requestedPosition != null
            ? requestedPosition
            : call.dryRun() ? plan.position() : plan.positionOrThrow();
    Shell shell = command("workflow restart", call).option("position", String.valueOf(position));
    String command = (later == LaterSignals.DROP ? shell.flag("drop-signals") : shell).about(id);
    if (call.dryRun()) {
      Stream<HistoryEntry> journal = run == 0 ? client.history(id) : client.history(id, run);
      return Json.ok(
          new RestartView(
              false,
              command,
              plan.warning(),
              "",
              RestartView.Plan.of(
                  journal,
                  plan.steps(),
                  position,
                  later,
                  client.scheduling(id, client.describe(id).summary().run()))));
    }
    if (requestedPosition == null) {
      RunTargets.restartAsPlanned(acting, id, plan, later, call.idempotencyKey());
    } else {
      acting.restart(id, position, later, call.idempotencyKey());
    }
    return Json.ok(new RestartView(true, command, plan.warning(), "", null));
  }

  private HttpAnswer delete(Call call) {
    String id = call.path("id");
    long run = target(call);
    return executeUnlessDryRun(
        call,
        command("workflow delete", call).about(id),
        () -> {
          if (!clientFor(call).delete(id)) {
            throw new RefusedException(
                RefusedException.Code.UNKNOWN_WORKFLOW,
                "nothing was deleted: workflow \""
                    + id
                    + "\" has no run"
                    + (run == 0 ? "" : " " + run)
                    + "; it may be deleted already");
          }
        });
  }

  private record Node(@Nullable String node) {}

  private HttpAnswer retry(Call call) {
    String id = call.path("id");
    String node = call.body(Node.class).node();
    String command = Shell.command("workflow retry").about(id);
    if (call.dryRun()) {
      return Json.ok(ReplicasView.of(client.replicas(id), command));
    }
    return Json.ok(
        ReplicasView.of(node == null ? client.retry(id) : client.retry(id, node), command));
  }

  /**
   * Skips a shadow replica. The active replica cannot be skipped, because no node would execute the
   * run.
   */
  private HttpAnswer skip(Call call) {
    String id = call.path("id");
    String node = call.body(Node.class).node();
    String command = Shell.command("workflow skip").about(id);
    List<String> owners = ownersOf(id);
    if (node != null && owners.contains(node)) {
      throw ProblemException.badRequest(
          node
              + " is the owner of \""
              + id
              + "\", so its replica cannot be skipped: retry it, or fix the workflow code");
    }
    List<RunReplica> replicas = client.replicas(id);
    for (RunReplica replica : call.dryRun() ? List.<RunReplica>of() : replicas) {
      boolean target =
          node == null ? !owners.contains(replica.node()) : node.equals(replica.node());
      if (target && replica.state() == RunReplica.State.BLOCKED) {
        replicas = client.skip(id, replica.node());
      }
    }
    return Json.ok(ReplicasView.of(replicas, command));
  }

  /** Returns the run's owner, or every active node if it has none. */
  private List<String> ownersOf(String id) {
    String owner = client.describe(id).owner();
    return owner != null
        ? List.of(owner)
        : client.clusterStatus(false).nodes().stream()
            .filter(NodeStatus::active)
            .map(NodeStatus::node)
            .toList();
  }

  private static HttpAnswer executeUnlessDryRun(Call call, String command, Runnable action) {
    if (!call.dryRun()) {
      action.run();
    }
    return Json.ok(new DoneView(!call.dryRun(), command));
  }

  /**
   * The result of an action.
   *
   * @param done false for a dry run
   * @param command the equivalent CLI command
   * @param answer the result of a query or update; otherwise null
   */
  record DoneView(
      boolean done,
      String command,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable Payload answer) {
    /** Creates the result of an action that returns no value. */
    DoneView(boolean done, String command) {
      this(done, command, null);
    }
  }

  /** The state of a run's replica on each node. */
  record ReplicasView(List<Replica> replicas, String command) {

    record Replica(
        String node, RunReplica.State state, @Nullable Long position, @Nullable Trouble problem) {}

    /** Why a replica is blocked. */
    @JsonInclude(JsonInclude.Include.NON_NULL)
    record Trouble(
        RunProblem.Kind kind,
        String message,
        @Nullable Long position,
        @Nullable String expected,
        @Nullable String actual,
        @Nullable String line,
        List<String> stack) {
      static @Nullable Trouble of(@Nullable RunProblem problem) {
        if (problem == null) {
          return null;
        }
        boolean diverged = problem.kind() == RunProblem.Kind.DIVERGED;
        return new Trouble(
            problem.kind(),
            problem.message(),
            diverged ? problem.position() : null,
            diverged ? problem.expected() : null,
            diverged ? problem.actual() : null,
            problem.line().isEmpty() ? null : problem.line(),
            problem.stack());
      }
    }

    static ReplicasView of(List<RunReplica> replicas, String command) {
      return new ReplicasView(
          replicas.stream()
              .map(replica ->
                  new Replica(
                      replica.node(),
                      replica.state(),
                      replica.position() == 0 ? null : replica.position(),
                      Trouble.of(replica.problem())))
              .toList(),
          command);
    }
  }

  /** The result of a restart or a step's retry, or of its dry run. */
  record RestartView(
      boolean done,
      String command,
      @JsonInclude(JsonInclude.Include.NON_EMPTY) String warning,
      @JsonInclude(JsonInclude.Include.NON_EMPTY) String keyWarning,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable Plan restart) {

    /**
     * A preview of a restart.
     *
     * @param position the last position of the main branch to keep
     * @param kept the number of entries kept
     * @param again a bounded list of the operations that may be repeated
     * @param againTotal the total number of such operations
     * @param signals the signals that are redelivered
     * @param steps the last kept steps and the first later ones
     */
    record Plan(
        long position,
        long kept,
        List<Again> again,
        long againTotal,
        long signals,
        List<RestartPlan.Step> steps) {
      private static final int MAX_LISTED = 100;

      /** Previews a restart from a position of this journal. */
      static Plan of(
          Stream<HistoryEntry> journal,
          List<RestartPlan.Step> steps,
          long position,
          LaterSignals later,
          Scheduling scheduling) {
        // The numbers of kept entries, repeated operations and later signals, in that order.
        long[] counts = new long[3];
        List<Again> again = new ArrayList<>();
        journal.forEach(entry -> {
          long at = scheduling == Scheduling.COOPERATIVE ? entry.position() : mainPosition(entry);
          if (at <= position) {
            counts[0]++;
          } else if (entry.kind().equals("signal") || entry.kind().equals("update")) {
            counts[2]++;
          } else if (List.of("effect", "child-start", "signal-sent", "cancel-sent")
              .contains(entry.kind())) {
            counts[1]++;
            if (again.size() < MAX_LISTED) {
              again.add(new Again(entry.position(), entry.branch(), entry.kind(), entry.name()));
            }
          }
        });
        int kept = (int) steps.stream().filter(step -> step.position() <= position).count();
        return new Plan(
            position,
            counts[0],
            again,
            counts[1],
            later == LaterSignals.DROP ? 0 : counts[2],
            steps.subList(
                Math.max(0, kept - MAX_LISTED), Math.min(steps.size(), kept + MAX_LISTED)));
      }

      /**
       * Returns an entry's position on the main branch. For a forked branch, that is the position
       * of the fork.
       */
      private static long mainPosition(HistoryEntry entry) {
        int dot = entry.branch().indexOf('.');
        return dot < 0 ? entry.position() : Long.parseLong(entry.branch().substring(0, dot));
      }
    }

    /** An operation that may be repeated. */
    record Again(long position, String branch, String kind, String name) {}
  }
}
