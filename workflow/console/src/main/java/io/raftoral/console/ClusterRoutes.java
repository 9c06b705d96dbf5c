package io.raftoral.console;

import com.fasterxml.jackson.annotation.JsonRawValue;
import io.raftoral.console.RunRoutes.DoingView;
import io.raftoral.console.RunRoutes.RunsView.IndexView;
import io.raftoral.console.web.Call;
import io.raftoral.console.web.Json;
import io.raftoral.console.web.Route;
import io.raftoral.transport.http.HttpAnswer;
import io.raftoral.workflow.BuildStatus;
import io.raftoral.workflow.ClusterStatus;
import io.raftoral.workflow.ImpairedNode;
import io.raftoral.workflow.NodeStatus;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunActivity;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunMatches;
import io.raftoral.workflow.RunMatches.FailureCount;
import io.raftoral.workflow.RunSearch;
import io.raftoral.workflow.RunStatistics;
import io.raftoral.workflow.RunStatistics.Count;
import io.raftoral.workflow.RunStatistics.Second;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunSummary;
import io.raftoral.workflow.TypeDescription;
import io.raftoral.workflow.internal.access.AccessRole;
import io.raftoral.workflow.internal.access.Permission;
import io.raftoral.workflow.internal.spi.ConsoleProvider;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.ToIntFunction;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The routes for cluster status, statistics and API metadata. */
final class ClusterRoutes {
  /** The version that is reported when the classes are not in a jar. */
  private static final String UNPACKAGED = "development";

  /** Finds runs that have been stuck for a minute. */
  private static final RunSearch STUCK =
      RunSearch.ALL
          .withOrder(RunSearch.Order.OLDEST)
          .withFilter(
              RunFilter.ALL
                  .withPageSize(RunFilter.MAX_PAGE_SIZE)
                  .withStuckFor(Duration.ofMinutes(1)));

  /** The maximum number of distinct errors reported. */
  private static final int MAX_ERRORS = 5;

  /** How long a failure counts as recent. */
  private static final Duration RECENT = Duration.ofHours(1);

  private final RaftoralClient client;
  private final ConsoleProvider.Home home;
  private final Memo<RunMatches> stuck;
  private final Memo<Failed> failed;
  private final Memo<AttentionView> attention;

  /** Cached, so that a session request never waits for the nodes. */
  private volatile String peers = "";

  ClusterRoutes(RaftoralClient client, ConsoleProvider.Home home) {
    this.client = client;
    this.home = home;
    stuck = new Memo<>(Duration.ofSeconds(5), () -> client.search(STUCK));
    failed = new Memo<>(Duration.ofSeconds(2), this::failedLately);
    attention = new Memo<>(Duration.ofSeconds(5), () -> AttentionView.of(client));
  }

  /**
   * The workflows whose latest run failed in the last hour: the total, and the most frequent
   * errors.
   */
  record Failed(long workflows, List<FailureCount> errors) {}

  private Failed failedLately() {
    RunSearch recentFailures =
        RunSearch.ALL
            .withFilter(RunFilter.ALL.withPageSize(1).withNewest())
            .withStatuses(Set.of(RunStatus.FAILED, RunStatus.TIMED_OUT))
            .withEnded(Instant.now().minus(RECENT), null);
    try {
      RunMatches found = client.search(recentFailures);
      return new Failed(found.total(), found.failures().stream().limit(MAX_ERRORS).toList());
    } catch (RefusedException unavailable) {
      // The rest of the overview is still useful.
      return new Failed(0, List.of());
    }
  }

  List<Route> routes() {
    return List.of(
        Route.get("/session", this::session),
        Route.get("/openapi.yaml", ClusterRoutes::document),
        Route.get("/cluster", _ -> Json.ok(cluster())),
        Route.get("/statistics", _ -> Json.ok(statistics())),
        Route.get("/failing-steps", this::failingSteps, "workflow"),
        Route.get("/types", _ -> Json.ok(TypesView.of(client.types()))),
        Route.get("/activity", this::activity, "stepSeconds", "seconds"));
  }

  private HttpAnswer failingSteps(Call call) {
    String id = call.text("workflow");
    Shell command = Shell.command("workflow failing");
    return Json.ok(
        id == null || id.isEmpty()
            ? new FailingView.Page(FailingView.of(client.failingSteps()), command.about())
            : new FailingView.Page(FailingView.of(client.failingSteps(id)), command.about(id)));
  }

  /** Returns all node statuses. Digests are omitted, because browsers poll this. */
  ClusterView cluster() {
    ClusterStatus status = client.clusterStatus(false);
    peers =
        status.nodes().stream()
            .map(each -> each.node() + "=" + each.address())
            .collect(Collectors.joining(","));
    try {
      return ClusterView.of(status, client.impairedNodes());
    } catch (RefusedException unresponsive) {
      // The status shows the node that did not respond as unreachable.
      return ClusterView.of(status, List.of());
    }
  }

  /** Counts of runs. */
  StatisticsView statistics() {
    return StatisticsView.of(client.statistics(1), stuck.get(), failed.get(), attention.get());
  }

  private HttpAnswer activity(Call call) {
    int seconds = call.number("seconds", 1, RunStatistics.MAX_SECONDS, RunStatistics.MAX_SECONDS);
    int step = Math.min(seconds, call.number("stepSeconds", 1, 600, 10));
    return Json.ok(ActivityView.of(client.statistics(seconds), step));
  }

  private record Session(
      String user,
      String role,
      List<String> roles,
      String cluster,
      String version,
      @Nullable String node,
      String peers) {}

  private HttpAnswer session(Call call) {
    String version = ClusterRoutes.class.getPackage().getImplementationVersion();
    return Json.ok(
        new Session(
            call.caller().user(),
            call.caller().has(Permission.OPERATE) ? "operator" : "reader",
            call.caller().roles().stream().sorted().map(AccessRole::word).toList(),
            home.cluster(),
            Objects.requireNonNullElse(version, UNPACKAGED),
            home.node(),
            peers));
  }

  private static HttpAnswer document(Call call) {
    try (InputStream in = ClusterRoutes.class.getResourceAsStream("openapi.yaml")) {
      return new HttpAnswer(
          200,
          Map.of("Content-Type", "application/yaml"),
          new HttpAnswer.Whole(
              Objects.requireNonNull(in, "openapi.yaml lies beside the classes").readAllBytes()));
    } catch (IOException e) {
      throw new IllegalStateException("openapi.yaml cannot be read", e);
    }
  }

  /** The status of the cluster and its nodes. */
  record ClusterView(
      String cluster,
      @Nullable String leader,
      long term,
      List<Node> nodes,
      List<ImpairedNode> impaired) {

    private static final Pattern LOOPBACK = Pattern.compile("localhost:|127\\.|\\[::1]");

    record Node(
        String node,
        String address,
        boolean reachable,
        String role,
        long term,
        @Nullable String leader,
        boolean active,
        double share,
        long commitIndex,
        long appliedIndex,
        long lag,
        long digestIndex,
        String stateDigest,
        long openRuns,
        long endedRuns,
        long blockedRuns,
        @Nullable Long freeDiskBytes,
        @Nullable Long clockAheadMs,
        @Nullable String console,
        @Nullable Integer format,
        List<String> labels,
        @Nullable BuildStatus build,
        List<String> warnings) {}

    static ClusterView of(ClusterStatus status, List<ImpairedNode> impaired) {
      long maxCommitIndex =
          status.nodes().stream().mapToLong(NodeStatus::commitIndex).max().orElse(0);
      // An old leader may not know yet that it was deposed.
      String leader =
          status.nodes().stream()
              .filter(node -> node.reachable() && node.role().equals("leader"))
              .max(Comparator.comparingLong(NodeStatus::term))
              .map(NodeStatus::node)
              .orElse(null);
      return new ClusterView(
          status.cluster(),
          leader,
          status.nodes().stream().mapToLong(NodeStatus::term).max().orElse(0),
          status.nodes().stream().map(node -> node(node, maxCommitIndex)).toList(),
          impaired);
    }

    /**
     * Returns a node's console URL, or null if it is a loopback URL that may be on another machine
     * than the user's.
     */
    private static @Nullable String reachable(NodeStatus node) {
      String console = node.console();
      boolean nodeIsLocal = LOOPBACK.matcher(node.address()).lookingAt();
      return console == null
              || !nodeIsLocal
                  && LOOPBACK.matcher(console.replaceFirst("^https?://", "")).lookingAt()
          ? null
          : console;
    }

    private static Node node(NodeStatus node, long maxCommitIndex) {
      return new Node(
          node.node(),
          node.address(),
          node.reachable(),
          node.role(),
          node.term(),
          node.leader(),
          node.active(),
          node.share(),
          node.commitIndex(),
          node.appliedIndex(),
          node.reachable() ? Math.max(0, maxCommitIndex - node.appliedIndex()) : 0,
          node.digestIndex(),
          node.stateDigest(),
          node.openRuns(),
          node.endedRuns(),
          node.blockedRuns(),
          node.freeDiskBytes() < 0 ? null : node.freeDiskBytes(),
          node.clockAheadMs(),
          reachable(node),
          node.format() == 0 ? null : node.format(),
          node.labels(),
          node.build(),
          node.warnings());
    }
  }

  /** Run counts, including stuck and failed runs. */
  record StatisticsView(
      long total,
      long open,
      List<Count> counts,
      List<Count> workflows,
      long troubled,
      @Nullable Trouble oldestStuck,
      long failedLately,
      List<FailureCount> failures,
      AttentionView attention,
      IndexView index) {

    /** A stuck run. */
    record Trouble(
        String workflow, String type, Instant since, String message, DoingView activity) {
      static @Nullable Trouble of(RunSummary run) {
        RunActivity activity = run.activity();
        Instant since = activity == null ? null : activity.stuckSince();
        return activity == null || since == null
            ? null
            : new Trouble(
                run.workflowId(), run.type(), since, activity.text(), DoingView.of(activity));
      }
    }

    static StatisticsView of(
        RunStatistics statistics, RunMatches stuck, Failed failed, AttentionView attention) {
      return new StatisticsView(
          statistics.counts().stream().mapToLong(Count::runs).sum(),
          statistics.counts().stream()
              .filter(count -> !count.status().ended())
              .mapToLong(Count::runs)
              .sum(),
          statistics.counts(),
          statistics.workflows(),
          stuck.matches().size(),
          stuck.matches().stream()
              .map(match -> Trouble.of(match.run()))
              .filter(Objects::nonNull)
              .min(Comparator.comparing(Trouble::since))
              .orElse(null),
          failed.workflows(),
          failed.errors(),
          attention,
          IndexView.of(statistics.index()));
    }
  }

  /** The workflow types and their handlers. */
  record TypesView(List<Kind> types) {

    /** A workflow type. Its schemas are JSON Schema, or null if unknown. */
    record Kind(
        String type,
        List<Integer> versions,
        @JsonRawValue @Nullable String input,
        List<Handler> signals,
        List<Handler> updates,
        List<Handler> queries,
        List<String> searchable) {}

    /** A handler and the schema of its argument. */
    record Handler(String name, @JsonRawValue @Nullable String value) {}

    static TypesView of(List<TypeDescription> types) {
      return new TypesView(
          types.stream()
              .map(type ->
                  new Kind(
                      type.name(),
                      type.versions(),
                      emptyToNull(type.input()),
                      handlers(type.signals()),
                      handlers(type.updates()),
                      handlers(type.queries()),
                      type.searchable()))
              .toList());
    }

    private static List<Handler> handlers(Map<String, String> shapes) {
      return shapes.entrySet().stream()
          .map(shape -> new Handler(shape.getKey(), emptyToNull(shape.getValue())))
          .toList();
    }

    private static @Nullable String emptyToNull(String shape) {
      return shape.isEmpty() ? null : shape;
    }
  }

  /** A time series of recent activity. */
  record ActivityView(
      Instant from,
      Instant since,
      int stepSeconds,
      List<Integer> starts,
      List<Integer> ends,
      List<Integer> failures,
      List<Integer> effects) {

    /** Aggregates per-second counts into buckets, aligned so that the newest bucket is complete. */
    static ActivityView of(RunStatistics statistics, int stepSeconds) {
      List<Second> seconds = statistics.seconds();
      int remainder = seconds.size() % stepSeconds;
      List<Second> used = seconds.subList(remainder, seconds.size());
      return new ActivityView(
          statistics.from().plusSeconds(remainder),
          statistics.since(),
          stepSeconds,
          steps(used, stepSeconds, Second::starts),
          steps(used, stepSeconds, Second::ends),
          steps(used, stepSeconds, Second::failures),
          steps(used, stepSeconds, Second::effects));
    }

    private static List<Integer> steps(
        List<Second> seconds, int stepSeconds, ToIntFunction<Second> count) {
      List<Integer> steps = new ArrayList<>(seconds.size() / stepSeconds);
      for (int from = 0; from < seconds.size(); from += stepSeconds) {
        steps.add(seconds.subList(from, from + stepSeconds).stream().mapToInt(count).sum());
      }
      return steps;
    }
  }
}
