package io.raftoral.console;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonRawValue;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.raftoral.console.ActionRoutes.ReplicasView;
import io.raftoral.console.Values.Payload;
import io.raftoral.console.web.Call;
import io.raftoral.console.web.Json;
import io.raftoral.console.web.Problem.ProblemException;
import io.raftoral.console.web.Route;
import io.raftoral.transport.http.HttpAnswer;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RecordedException;
import io.raftoral.workflow.RunActivity;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunMatches;
import io.raftoral.workflow.RunSearch;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunSummary;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.StillRunningException;
import io.raftoral.workflow.WorkflowFailedException;
import io.raftoral.workflow.internal.client.ProtocolClient;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The routes that search and describe runs. */
final class RunRoutes {
  private static final int MAX_WAIT_SECONDS = 60;
  private static final int MAX_ERROR_CHARS = 500;

  /** Each run's warnings cost a request. */
  private static final int MAX_WARNED_RUNS = 100;

  private final RaftoralClient client;

  /** Whether the client reads an exported run. */
  private final boolean exported;

  RunRoutes(RaftoralClient client, boolean exported) {
    this.exported = exported;
    this.client = client;
  }

  List<Route> routes() {
    WaitLimit waits = new WaitLimit(WaitLimit.MAX_RESULTS, "waits for results");
    return List.of(
        Route.get(
                "/runs",
                this::list,
                Stream.concat(
                        Filters.PARAMETERS.stream(),
                        Stream.of("dueBefore", "groupBy", "sort", "limit", "pageToken"))
                    .toArray(String[]::new))
            .asBulkRead(),
        Route.get("/runs/{id}", this::describe, "run", "values", "valueChars"),
        Route.get(
            "/runs/{id}/result", waits.around(this::result), "waitSeconds", "values", "valueChars"),
        Route.get("/runs/{id}/earlier", this::earlier).asBulkRead(),
        Route.get("/runs/{id}/replicas", this::replicas));
  }

  private HttpAnswer list(Call call) {
    Filters filters = Filters.of(call);
    RunSearch search =
        filters
            .search(call.number("limit", 1, RunFilter.MAX_PAGE_SIZE, defaultLimit(call, filters)))
            .withOrder(Filters.order(call))
            .withDueBefore(call.time("dueBefore"))
            .withGroupBy(groupBy(call));
    RunFilter first =
        search.filter().withPageToken(Objects.requireNonNullElse(call.text("pageToken"), ""));
    RunMatches page = client.search(search.withFilter(first));
    if (call.accepts("text/csv")) {
      Csv table = new Csv(searchable(search.filter().type()));
      return lines(
          page,
          search,
          "text/csv; charset=utf-8",
          table.head(),
          match -> table.of(RunView.whole(match), match.values()));
    }
    return call.wantsLines()
        ? lines(
            page,
            search,
            "application/x-ndjson",
            new byte[0],
            match -> Json.line(RunView.whole(match)))
        : Json.ok(
            RunsView.of(
                page,
                warnings(search, page),
                filters.options(Shell.command("workflow list")).about()));
  }

  /** Returns the warnings by run number, if the search is for runs that need attention. */
  private Map<Long, List<RunWarning>> warnings(RunSearch search, RunMatches page) {
    boolean isWanted =
        search.filter().variables().stream()
            .anyMatch(each -> each.variable().equals(RunSearch.ATTENTION));
    return page.matches().stream()
        .limit(isWanted ? MAX_WARNED_RUNS : 0)
        .map(RunMatches.Match::run)
        .collect(Collectors.toMap(RunSummary::run, run -> AttentionView.warnings(client, run)));
  }

  /**
   * Returns the default page size. Exports use large pages, unless runs must be examined
   * individually and are streamed as they are found.
   */
  private static int defaultLimit(Call call, Filters filters) {
    boolean isExport = call.accepts("text/csv") || call.wantsLines();
    return isExport && (filters.where() == null || filters.where().isEmpty())
        ? RunFilter.MAX_PAGE_SIZE
        : 100;
  }

  /**
   * Parses the grouping. A type's searchable value may have the same name as a built-in grouping.
   */
  private String groupBy(Call call) {
    String by = Objects.requireNonNullElse(call.text("groupBy"), "");
    return by.equals("release") && !searchable(null).contains(by) ? RunSearch.RELEASE : by;
  }

  /** Returns the searchable values of a type, or of all types if it is null. */
  private List<String> searchable(@Nullable String type) {
    return client.types().stream()
        .filter(each -> type == null || type.equals(each.name()))
        .flatMap(each -> each.searchable().stream())
        .distinct()
        .toList();
  }

  /** Streams all matches from the given page on, one per line. */
  private HttpAnswer lines(
      RunMatches first,
      RunSearch search,
      String type,
      byte[] head,
      Function<RunMatches.Match, byte[]> line) {
    requireComplete(search, first);
    return new HttpAnswer(
        200,
        Map.of("Content-Type", type),
        new HttpAnswer.Streamed(sink -> {
          sink.write(head);
          for (RunMatches next = first; ; next = client.search(search.after(next))) {
            // Another node may serve this page.
            requireComplete(search, next);
            for (RunMatches.Match match : next.matches()) {
              Optional<RunMatches.Match> whole = WholeRuns.of(client, match);
              if (whole.isPresent()) {
                sink.write(line.apply(whole.get()));
              }
            }
            if (next.nextPageToken().isEmpty()) {
              return;
            }
          }
        }));
  }

  /** Rejects an export or a batch that would silently leave out matching runs. */
  static void requireComplete(RunSearch search, RunMatches page) {
    requireIndexBuilt(search, page);
    if (page.index().omitted() > 0) {
      throw ProblemException.badRequest(
          "the search index omits "
              + page.index().omitted()
              + " older runs that may match; set startedFrom to "
              + page.index().completeSince()
              + " or later, or raise the node's maxIndexBytes");
    }
  }

  private static void requireIndexBuilt(RunSearch search, RunMatches page) {
    // A search by due time does not use the index.
    if (search.dueBefore() == null && !RunsView.IndexView.of(page.index()).ready()) {
      throw new ProblemException(
          503,
          "UNAVAILABLE",
          "the search index is still being built and may miss matching runs; try again shortly");
    }
  }

  private HttpAnswer describe(Call call) {
    Values values = Values.of(call);
    if (client instanceof ProtocolClient cluster) {
      var run = cluster.described(call.path("id"), call.number("run", 1L, Long.MAX_VALUE, 0));
      return Json.ok(RunDetail.of(run.description(), run.warnings(), values, exported));
    }
    return Json.ok(RunDetail.of(description(client, call), List.of(), values, exported));
  }

  /** Describes the requested run, which defaults to the workflow's latest. */
  static RunDescription description(RaftoralClient client, Call call) {
    String id = call.path("id");
    long run = call.number("run", 1L, Long.MAX_VALUE, 0);
    return run == 0 ? client.describe(id) : client.describe(id, run);
  }

  /** Returns all runs of a workflow ID, newest first. */
  private RunMatches ofId(String id) {
    RunFilter filter = RunFilter.ALL.withWorkflowId(id).withPageSize(RunFilter.MAX_PAGE_SIZE);
    return client.search(RunSearch.ALL.withFilter(filter).withIdPrefix(id));
  }

  private HttpAnswer earlier(Call call) {
    String id = call.path("id");
    RunMatches page = ofId(id);
    if (page.matches().isEmpty()) {
      // Throws the appropriate error if the ID is unknown.
      var _ = client.describe(id);
    }
    return Json.ok(
        RunsView.of(page, Map.of(), Shell.command("workflow list").option("id", id).about()));
  }

  private HttpAnswer result(Call call) {
    String id = call.path("id");
    int seconds = call.number("waitSeconds", 0, MAX_WAIT_SECONDS, 30);
    if (seconds == 0 && client.describe(id).summary().status() == RunStatus.RUNNING) {
      return running(id);
    }
    try {
      // For a finished run, this timeout only bounds the request.
      String result =
          client.handle(id).result(Duration.ofSeconds(seconds == 0 ? MAX_WAIT_SECONDS : seconds));
      return Json.ok(new ResultView(id, RunStatus.COMPLETED, Values.of(call).show(result), null));
    } catch (WorkflowFailedException failed) {
      return Json.ok(
          new ResultView(id, failed.status(), null, FailureView.of(failed, Values.of(call))));
    } catch (StillRunningException running) {
      return running(id);
    }
  }

  private static HttpAnswer running(String id) {
    return Json.answer(202, new ResultView(id, RunStatus.RUNNING, null, null));
  }

  private HttpAnswer replicas(Call call) {
    String id = call.path("id");
    return Json.ok(
        ReplicasView.of(client.replicas(id), Shell.command("workflow replicas").about(id)));
  }

  /** A run's summary. */
  record RunView(
      String workflow,
      long run,
      String type,
      int version,
      RunStatus status,
      Instant startedAt,
      @Nullable Instant endedAt,
      long checkpoints,
      @Nullable String parent,
      @Nullable DoingView activity,
      @Nullable Long successor,
      @Nullable String error,
      @JsonRawValue @Nullable String values) {

    static RunView of(RunDescription run) {
      return of(run.summary(), run.parent(), Values.cut(errorOf(run), MAX_ERROR_CHARS), null);
    }

    static RunView of(RunMatches.Match found) {
      String error = Values.cut(found.failure(), MAX_ERROR_CHARS);
      return of(found.run(), found.parent(), error, object(found.values()));
    }

    static RunView whole(RunMatches.Match found) {
      return of(found.run(), found.parent(), found.failure(), object(found.values()));
    }

    static String errorOf(RunDescription run) {
      String type = run.failureType();
      String message = run.failureMessage();
      return type == null
          ? ""
          : message == null || message.isEmpty() ? type : type + ": " + message;
    }

    private static RunView of(
        RunSummary run, String parent, String error, @Nullable String values) {
      return new RunView(
          run.workflowId(),
          run.run(),
          run.type(),
          run.version(),
          run.status(),
          run.startedAt(),
          run.endedAt(),
          run.checkpoints(),
          parent.isEmpty() ? null : parent,
          run.activity() == null ? null : DoingView.of(run.activity()),
          run.successor() == 0 ? null : run.successor(),
          error.isEmpty() ? null : error,
          values);
    }

    private static String object(Map<String, String> values) {
      return values.entrySet().stream()
          .map(value -> Json.MAPPER.writeValueAsString(value.getKey()) + ":" + value.getValue())
          .collect(Collectors.joining(",", "{", "}"));
    }
  }

  /**
   * A page of runs.
   *
   * @param total the number of matches; null if unknown
   * @param examined the runs examined for this page
   * @param failures the number of matches per error
   * @param groups the number of matches per requested group
   * @param command the closest equivalent CLI command
   */
  record RunsView(
      List<RunView> runs,
      @JsonInclude(JsonInclude.Include.NON_EMPTY) Map<Long, List<RunWarning>> warnings,
      @Nullable String nextPageToken,
      @Nullable Long total,
      long examined,
      IndexView index,
      List<RunMatches.FailureCount> failures,
      List<GroupView> groups,
      boolean failuresTruncated,
      boolean groupsTruncated,
      String command) {

    /** The statistics of one group of runs. */
    record GroupView(String value, long runs, long open, long failed, @Nullable Long tookMs) {}

    /** The state of the responding node's search index. */
    record IndexView(boolean ready, long indexed, long omitted, @Nullable Instant completeSince) {
      static IndexView of(RunMatches.IndexState index) {
        return new IndexView(
            index.complete() || index.omitted() > 0,
            index.runs(),
            index.omitted(),
            index.completeSince());
      }
    }

    /** Unquotes a JSON string. */
    private static String unquote(String value) {
      return value.startsWith("\"") ? Json.MAPPER.readTree(value).asString() : value;
    }

    static RunsView of(RunMatches page, Map<Long, List<RunWarning>> warnings, String command) {
      return new RunsView(
          page.matches().stream().map(RunView::of).toList(),
          warnings,
          page.nextPageToken().isEmpty() ? null : page.nextPageToken(),
          page.total() == RunMatches.UNKNOWN ? null : page.total(),
          page.examined(),
          IndexView.of(page.index()),
          page.failures().stream()
              .filter(count -> !count.failure().equals(RunMatches.OTHER_FAILURES))
              .toList(),
          page.groups().stream()
              .map(group ->
                  new GroupView(
                      unquote(group.value()),
                      group.runs(),
                      group.open(),
                      group.failed(),
                      group.tookMs() < 0 ? null : group.tookMs()))
              .toList(),
          page.failuresTruncated(),
          page.groupsTruncated(),
          command);
    }
  }

  /** A run's details, without its journal. */
  record RunDetail(
      @JsonUnwrapped RunView run,
      Payload input,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable Payload result,
      @Nullable FailureView failure,
      @Nullable String problem,
      List<VariableValue> variables,
      List<DoingView> doing,
      @Nullable Long predecessor,
      Map<String, String> headers,
      List<String> unreceived,
      List<Done> actions,
      List<Divergence> divergences,
      @Nullable String owner,
      @JsonInclude(JsonInclude.Include.NON_EMPTY) List<RunWarning> warnings,
      @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean exported) {

    /** A replicated variable. */
    record VariableValue(String name, Payload value) {}

    /** An operator action on the run. */
    record Done(Instant at, String kind, String about, String by) {}

    /** A divergence of one node's replica. */
    record Divergence(String node, Instant at, String message) {}

    static RunDetail of(
        RunDescription run, List<RunWarning> warnings, Values values, boolean exported) {
      return new RunDetail(
          RunView.of(run),
          values.show(run.input()),
          run.result() == null ? null : values.show(run.result()),
          FailureView.of(run),
          run.problem(),
          run.variables().entrySet().stream()
              .map(variable ->
                  new VariableValue(variable.getKey(), values.show(variable.getValue())))
              .toList(),
          run.activities().stream().map(DoingView::of).toList(),
          run.previous() == 0 ? null : run.previous(),
          run.headers(),
          run.signals(),
          run.actions().stream()
              .map(each -> new Done(each.at(), each.kind(), each.about(), each.by()))
              .toList(),
          run.divergences().stream()
              .map(each -> new Divergence(each.node(), each.at(), each.problem().message()))
              .toList(),
          run.owner(),
          warnings,
          exported);
    }
  }

  /** The current activity of one branch. */
  record DoingView(
      String branch,
      String kind,
      String name,
      Instant since,
      @Nullable Instant until,
      @Nullable String node,
      @Nullable Integer attempt,
      @Nullable Instant failingSince,
      @Nullable String lastError,
      @Nullable Instant nextAttemptAt,
      @Nullable Instant reportedAt,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable Payload reported) {

    static DoingView of(RunActivity activity) {
      boolean waits = activity.kind().equals("retry");
      return new DoingView(
          activity.branch(),
          activity.kind(),
          activity.name(),
          activity.since(),
          waits ? null : activity.until(),
          activity.node().isEmpty() ? null : activity.node(),
          activity.attempt() == 0 ? null : activity.attempt(),
          activity.failingSince(),
          activity.error().isEmpty() ? null : activity.error(),
          waits ? activity.until() : null,
          activity.reportedAt(),
          activity.reported() == null ? null : Values.AS_JSON.show(activity.reported()));
    }
  }

  /**
   * Why a run has ended without a result.
   *
   * @param fields the exception's fields, which a run's description lacks
   */
  record FailureView(
      String type,
      @Nullable String message,
      @Nullable String trace,
      @JsonInclude(JsonInclude.Include.NON_EMPTY) Map<String, Payload> fields) {

    /** The failure of a run, null if it has none. */
    static @Nullable FailureView of(RunDescription run) {
      String type = run.failureType();
      return type == null
          ? null
          : new FailureView(type, run.failureMessage(), run.failureTrace(), Map.of());
    }

    static FailureView of(WorkflowFailedException failed, Values values) {
      StringWriter trace = new StringWriter();
      Map<String, Payload> fields = new TreeMap<>();
      if (failed.getCause() instanceof RecordedException recorded) {
        recorded.fields().forEach((name, json) -> fields.put(name, values.show(json)));
        recorded.printStackTrace(new PrintWriter(trace));
      }
      return new FailureView(
          failed.failureType(),
          failed.failureMessage(),
          trace.toString().isEmpty() ? null : trace.toString().stripTrailing(),
          fields);
    }
  }

  /** A run's status, and its result or failure. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record ResultView(
      String workflow, RunStatus status, @Nullable Payload result, @Nullable FailureView failure) {}
}
