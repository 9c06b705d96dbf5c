package io.raftoral.console;

import io.raftoral.console.Batch.BatchView;
import io.raftoral.console.Batch.BatchView.Result;
import io.raftoral.console.Batch.BatchView.State;
import io.raftoral.console.BatchPreviews.Preview;
import io.raftoral.console.BatchTask.BatchAction;
import io.raftoral.console.web.Call;
import io.raftoral.console.web.Json;
import io.raftoral.console.web.Problem.ProblemException;
import io.raftoral.console.web.Route;
import io.raftoral.transport.http.HttpAnswer;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunMatches;
import io.raftoral.workflow.RunSearch;
import io.raftoral.workflow.RunSummary;
import io.raftoral.workflow.internal.access.Permission;
import io.raftoral.workflow.internal.client.RunTargets;
import io.raftoral.workflow.internal.support.ShellWords;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.databind.JsonNode;

/** The routes that preview, start and monitor batch actions. */
final class BatchRoutes {
  private static final Logger AUDIT = LoggerFactory.getLogger("io.raftoral.console.audit");
  private static final int MAX_RUNS = 100_000;
  private static final int MAX_IDS = 10_000;
  private static final double MIN_RATE_PER_SECOND = 0.001;

  /** The maximum number of IDs in the equivalent CLI command. */
  private static final int MAX_IDS_IN_COMMAND = 100;

  private final RaftoralClient client;
  private final Batches batches;
  private final BatchPreviews previews = new BatchPreviews();

  BatchRoutes(RaftoralClient client, Batches batches) {
    this.client = client;
    this.batches = batches;
  }

  List<Route> routes() {
    return List.of(
        Route.get("/batches", _ -> Json.ok(new BatchView.All(batches.latest()))),
        Route.post("/batches", this::start),
        Route.get("/batches/{batch}", this::describe, "stillFailing"),
        new Route("DELETE", "/batches/{batch}", Permission.OPERATE, this::stop, Set.of()),
        Route.post("/batches/{batch}/continue", this::resume),
        Route.get("/batches/{batch}/outcomes", this::outcomes, "outcome", "limit", "pageToken")
            .asBulkRead());
  }

  private HttpAnswer describe(Call call) {
    Batch batch = batches.find(call.path("batch"));
    return Json.ok(call.flag("stillFailing") ? RetryEffect.of(client, batch) : batch.view());
  }

  private record Start(
      @Nullable BatchAction action,
      @Nullable List<String> ids,
      @Nullable List<Long> runs,
      @Nullable Filters filter,
      @Nullable Instant asOf,
      @Nullable String reason,
      @Nullable Long position,
      @Nullable String signal,
      @Nullable JsonNode value,
      @Nullable Boolean onlyIfSafe,
      @Nullable Boolean skipWarned,
      @Nullable String step,
      @Nullable Double ratePerSecond) {}

  private HttpAnswer start(Call call) {
    Start start = call.body(Start.class);
    BatchAction action = start.action();
    if (action == null || (start.ids() == null) == (start.filter() == null)) {
      throw ProblemException.badRequest(
          "the body needs \"action\", and either \"ids\" or \"filter\"");
    }
    if (start.asOf() == null && call.body(JsonNode.class).path("asOf").isString()) {
      throw ProblemException.badRequest("\"asOf\" is empty: send that of a dry run, or omit it");
    }
    Double rate = start.ratePerSecond();
    if (rate != null && !(rate >= MIN_RATE_PER_SECOND && Double.isFinite(rate))) {
      throw ProblemException.badRequest(
          "ratePerSecond must be at least " + MIN_RATE_PER_SECOND + ", or omitted for no limit");
    }
    BatchTask task =
        new BatchTask(
            action,
            start.reason(),
            start.position(),
            start.signal(),
            start.value(),
            // Released programs may pass onlyIfSafe with a retry, which ignores it.
            action == BatchAction.RETRY_STEP ? start.skipWarned() : start.onlyIfSafe(),
            start.step());
    Filters filter = start.filter();
    if (action == BatchAction.RETRY_STEP && filter != null && call.dryRun()) {
      RunTargets.requireUnpaused(client, filter::type);
    }
    String groupCommand = groupCommand(start);
    String command =
        groupCommand != null
            ? groupCommand
            : (rate == null ? "" : "# Unlike the batch, this command has no rate limit.\n")
                + command(task, start, task.command());
    String user = call.caller().user();
    // In whole milliseconds, so that it survives a client's date type.
    Instant asOf =
        start.asOf() == null
            ? Instant.now().truncatedTo(ChronoUnit.MILLIS).plusMillis(1)
            : start.asOf();
    if (call.dryRun()) {
      Targets targets = targets(start, asOf);
      int total = targets.workflows().size();
      return Json.ok(
          new BatchView(
              null,
              action,
              State.PLANNED,
              total,
              0,
              0,
              0,
              0,
              total,
              targets.leftOut(),
              remember(start, asOf, targets),
              null,
              null,
              user,
              command,
              rate));
    }
    String key = call.idempotencyKey();
    Batch batch =
        batches.begin(
            key,
            rate != null,
            () -> {
              requirePreviewOfEmptyCondition(call, task, start);
              Targets targets = targets(start, asOf);
              // A retry applies to any run.
              boolean usesRunNumbers = action != BatchAction.RETRY;
              EndingOrder order =
                  task.ends() && usesRunNumbers
                      ? EndingOrder.of(client, targets.workflows(), targets.found())
                      : new EndingOrder(targets.workflows(), List.of());
              List<String> workflows = order.workflows();
              List<Long> runs = usesRunNumbers ? targets.runsOf(workflows) : null;
              List<Integer> stages = order.stages().isEmpty() ? null : order.stages();
              String id = BatchFile.Head.nameOf(key);
              AUDIT.info(
                  "{} starts batch {}, {} runs: {}",
                  user,
                  id,
                  workflows.size(),
                  task.withoutValue(command)
                      .lines()
                      .filter(line -> !line.startsWith("#"))
                      .findFirst()
                      .orElse(""));
              return new BatchFile.Head(
                  id,
                  key,
                  task,
                  workflows,
                  runs,
                  stages,
                  targets.leftOut(),
                  asOf,
                  Instant.now(),
                  user,
                  command,
                  rate,
                  action == BatchAction.RETRY_STEP && (start.ids() == null || rate != null)
                      ? workflows.stream().map(workflow -> isOpen(workflow, targets)).toList()
                      : null);
            });
    boolean hasSameCommand =
        batch.command().equals(command)
            || batch.command().equals(command(task, start, task.legacyCommand()));
    if (!hasSameCommand
        || !Objects.equals(rate, batch.head().ratePerSecond())
        || differsBeyondCommand(batch.head(), task, start)) {
      throw new ProblemException(
          409,
          "ID_IN_USE",
          "nothing was done: this Idempotency-Key belongs to batch "
              + batch.id()
              + ", which does something else; use a new key");
    }
    return startedResponse(batch);
  }

  private boolean isOpen(String workflow, Targets targets) {
    RunSummary found = targets.found().get(workflow);
    try {
      return !(found == null ? client.describe(workflow).summary() : found).status().ended();
    } catch (RefusedException refused) {
      if (refused.code() != RefusedException.Code.UNKNOWN_WORKFLOW) {
        throw refused;
      }
      // Its action will report that, and must not restart a later run.
      return true;
    }
  }

  /** Returns the single command that retries a group of failing steps at a rate, or null. */
  private static @Nullable String groupCommand(Start start) {
    Filters filter = start.filter();
    String group = filter == null ? null : filter.failingGroup();
    Double rate = start.ratePerSecond();
    if (start.action() != BatchAction.RETRY_STEP
        || filter == null
        || group == null
        || rate == null
        || !group.startsWith(start.step() + ": ")) {
      return null;
    }
    return Shell.command("workflow retry-steps")
        .option("type", String.valueOf(filter.type()))
        .option("failing", group)
        .option(
            "rate",
            rate == Math.rint(rate) ? rate.intValue() + "/1s" : Math.round(rate * 1_000) + "/1000s")
        .about();
  }

  /** The equivalent command omits a long list of IDs, the run numbers and {@code onlyIfSafe}. */
  private static boolean differsBeyondCommand(BatchFile.Head known, BatchTask task, Start start) {
    if (task.action() == BatchAction.RESTART
        && Boolean.TRUE.equals(task.onlyIfSafe())
            != Boolean.TRUE.equals(known.task().onlyIfSafe())) {
      return true;
    }
    if (start.ids() == null) {
      return false;
    }
    Targets targets = targetsByIds(start.ids(), start.runs());
    return !new HashSet<>(targets.workflows()).equals(new HashSet<>(known.workflows()))
        || (known.runs() != null
            && start.runs() != null
            && !known.runs().equals(targets.runsOf(known.workflows())));
  }

  /** Returns the response for a started batch. */
  private static HttpAnswer startedResponse(Batch batch) {
    return Json.answer(202, batch.view())
        .withHeaders(Map.of("Location", ConsoleServer.BASE + "/batches/" + batch.id()));
  }

  private HttpAnswer resume(Call call) {
    Batch batch = batches.find(call.path("batch"));
    if (call.dryRun()) {
      return Json.ok(batch.view());
    }
    batches.resume(batch);
    return startedResponse(batch);
  }

  /**
   * The distinct workflows that a batch targets.
   *
   * @param runs each workflow's target run; null if unknown
   * @param found the search results; empty if the workflows were selected by ID
   * @param leftOut the workflows that were excluded because their matching runs have been
   *     superseded, or because they no longer match as they did in the preview
   */
  private record Targets(
      List<String> workflows,
      @Nullable Map<String, Long> runs,
      Map<String, RunSummary> found,
      int leftOut) {
    @Nullable List<Long> runsOf(List<String> ordered) {
      Map<String, Long> runNumbers = runs;
      return runNumbers == null
          ? null
          : ordered.stream()
              .map(workflow -> Objects.requireNonNull(runNumbers.get(workflow)))
              .toList();
    }
  }

  private static Targets targetsByIds(List<String> ids, @Nullable List<Long> runs) {
    if (ids.size() > MAX_IDS) {
      throw ProblemException.badRequest("at most " + MAX_IDS + " ids; give a filter for more");
    }
    if (runs == null) {
      return new Targets(List.copyOf(new LinkedHashSet<>(ids)), null, Map.of(), 0);
    }
    if (runs.size() != ids.size() || runs.stream().anyMatch(run -> run == null || run < 1)) {
      throw ProblemException.badRequest(
          "\"runs\" needs a number for each of the " + ids.size() + " ids, or has to be left out");
    }
    Map<String, Long> targets = new LinkedHashMap<>();
    for (int i = 0; i < ids.size(); i++) {
      targets.merge(ids.get(i), runs.get(i), Math::max);
    }
    return new Targets(List.copyOf(targets.keySet()), targets, Map.of(), 0);
  }

  private Targets targets(Start start, Instant asOf) {
    if (start.ids() != null) {
      return targetsByIds(start.ids(), start.runs());
    }
    Filters filter = Objects.requireNonNull(start.filter());
    Preview preview = start.asOf() == null ? null : previews.find(filter, asOf);
    Map<String, RunSummary> found = new LinkedHashMap<>();
    Map<String, Long> runs = new HashMap<>();
    Set<String> supersededIds = new HashSet<>();
    forEachMatch(
        startedBefore(filter, asOf),
        run -> {
          if (preview != null && !preview.includes(run.run())) {
            return;
          }
          if (run.successor() == 0) {
            found.put(run.workflowId(), run);
            runs.put(run.workflowId(), run.run());
            checkSize(runs);
          } else {
            // This run was superseded, and its successor may be healthy.
            supersededIds.add(run.workflowId());
          }
        });
    supersededIds.removeAll(found.keySet());
    int leftOut = preview == null ? supersededIds.size() : preview.leftOut(found.size());
    return new Targets(List.copyOf(found.keySet()), runs, found, leftOut);
  }

  /** Stores the runs that a dry run has counted, and returns the time that identifies them. */
  private Instant remember(Start start, Instant asOf, Targets targets) {
    Filters filter = start.filter();
    if (filter == null) {
      return asOf;
    }
    var preview = new Preview(Objects.requireNonNull(targets.runs()).values(), targets.leftOut());
    if (start.asOf() == null) {
      return previews.add(filter, asOf, preview);
    }
    previews.narrow(filter, asOf, preview);
    return asOf;
  }

  private static void checkSize(Map<String, Long> runs) {
    if (runs.size() > MAX_RUNS) {
      throw ProblemException.badRequest(
          "more than " + MAX_RUNS + " runs match; narrow the filter, and use several batches");
    }
  }

  private static RunSearch startedBefore(Filters filter, Instant asOf) {
    RunSearch search = filter.search(RunFilter.MAX_PAGE_SIZE).withOrder(RunSearch.Order.OLDEST);
    Instant before = filter.startedBefore();
    return search.withFilter(
        search
            .filter()
            .withStarted(
                filter.startedFrom(), before == null || asOf.isBefore(before) ? asOf : before));
  }

  private void forEachMatch(RunSearch search, Consumer<RunSummary> action) {
    for (RunMatches page = client.search(search); ; page = client.search(search.after(page))) {
      RunRoutes.requireComplete(search, page);
      page.matches().forEach(match -> action.accept(match.run()));
      if (page.nextPageToken().isEmpty()) {
        return;
      }
    }
  }

  /** An empty string usually comes from a script's unset variable. */
  private static void requirePreviewOfEmptyCondition(Call call, BatchTask task, Start start) {
    boolean isDestructive =
        task.ends()
            || task.action() == BatchAction.RESTART
            || task.action() == BatchAction.FAIL_STEP;
    String empty = Filters.emptyCondition(call.body(JsonNode.class).path("filter"));
    if (isDestructive && empty != null && start.asOf() == null) {
      throw ProblemException.badRequest(
          "nothing was done: \"filter."
              + empty
              + "\" is empty, which may select every run. Give it a value, omit it, or send the \"asOf\" of a dry run");
    }
  }

  private static String command(BatchTask task, Start start, String xargsCommand) {
    if (start.ids() == null) {
      String list =
          Objects.requireNonNull(start.filter())
              .withNewest()
              .options(Shell.command("workflow list"))
              .about();
      // Approximates the batch's order with the data in a listing.
      String runs =
          task.ends() ? ".runs | sort_by(.activity.kind != \"queue\", -.run)[]" : ".runs[]";
      return list
          + " --limit="
          + MAX_RUNS
          + " --json | jq -j '"
          + runs
          + ".workflow + \"\\u0000\"' | "
          + xargsCommand;
    }
    return start.ids().size() > MAX_IDS_IN_COMMAND
        ? "tr '\\n' '\\0' < ids.txt | " + xargsCommand
        : "printf '%s\\0' "
            + String.join(" ", start.ids().stream().map(ShellWords::quote).toList())
            + " | "
            + xargsCommand;
  }

  private HttpAnswer stop(Call call) {
    Batch batch = batches.find(call.path("batch"));
    batch.stop();
    return Json.ok(batch.view());
  }

  private HttpAnswer outcomes(Call call) {
    Batch batch = batches.find(call.path("batch"));
    List<Result> only = call.constants("outcome", Result.class);
    Result resultFilter = only.isEmpty() ? null : only.getFirst();
    int from = call.number("pageToken", 0, MAX_RUNS, 0);
    if (!call.wantsLines()) {
      return Json.ok(batch.outcomes(resultFilter, from, call.number("limit", 1, 1000, 100)));
    }
    return new HttpAnswer(
        200,
        Map.of("Content-Type", "application/x-ndjson"),
        new HttpAnswer.Streamed(sink -> {
          for (BatchView.Outcome outcome : batch.outcomes(resultFilter, 0, MAX_RUNS).outcomes()) {
            sink.write(Json.line(outcome));
          }
        }));
  }
}
