package io.raftoral.cli.command;

import io.raftoral.cli.text.ScreenTable;
import io.raftoral.cli.text.ScreenTable.Cell;
import io.raftoral.cli.text.ScreenTable.Column;
import io.raftoral.cli.text.ScreenTable.Fit;
import io.raftoral.cli.text.Tone;
import io.raftoral.workflow.FailingStepGroup;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunActivity;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunMatches;
import io.raftoral.workflow.RunPage;
import io.raftoral.workflow.RunSearch;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunSummary;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.VariableCondition;
import io.raftoral.workflow.VariableCondition.Comparison;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/** The {@code workflow list} command. */
@Command(name = "list", description = "List runs.")
final class ListCommand extends ClientCommand {
  private static final int MAX_PAGE = 1000;
  private static final Pattern CONDITION =
      Pattern.compile("([^=<>!]+)(!=|<=|>=|=|<|>)(.*)", Pattern.DOTALL);

  /**
   * The state of the search index at the first incomplete page, or else the last; null if the
   * filter needed no index.
   */
  private RunMatches.@Nullable IndexState index;

  @Option(names = "--type", paramLabel = "TYPE", description = "Only runs of this type.")
  private @Nullable String type;

  @Option(
      names = "--status",
      paramLabel = "STATUS",
      description = "Only runs with this status: ${COMPLETION-CANDIDATES}. May be repeated.")
  private List<RunStatus> statuses = List.of();

  @Option(
      names = "--id-prefix",
      paramLabel = "TEXT",
      description = "Only runs whose workflow ID starts with this prefix.")
  private @Nullable String idPrefix;

  @Option(
      names = "--text",
      paramLabel = "TEXT",
      description =
          "Only runs whose workflow ID or searchable values contain this string, ignoring case.")
  private @Nullable String text;

  @Option(
      names = "--failure",
      paramLabel = "TEXT",
      description =
          "Only runs that ended without a result, and whose error or reason contains this string, ignoring"
              + " case. # matches any number or ID.")
  private @Nullable String failure;

  @Option(
      names = "--parent",
      paramLabel = "ID",
      description = "Only child workflows of this workflow.")
  private @Nullable String parent;

  @Option(
      names = "--ended-since",
      paramLabel = "TIME",
      description = "Only runs that ended at or after this time, in the format of --since.")
  private @Nullable String endedSince;

  @Option(
      names = "--ended-until",
      paramLabel = "TIME",
      description = "Only runs that ended before this time.")
  private @Nullable String endedUntil;

  @Option(
      names = "--since",
      paramLabel = "TIME",
      description = "Only runs started at or after this time: " + Times.SYNTAX + ".")
  private @Nullable String since;

  @Option(
      names = "--until",
      paramLabel = "TIME",
      description = "Only runs started before this time, in the format of --since.")
  private @Nullable String until;

  @Option(
      names = "--where",
      paramLabel = "VARIABLE=JSON",
      description =
          "Only runs whose replicated variable or searchable value matches. A value needs no quotes, and is"
              + " read as the kind of value that the run has. Also supports !=, <, <=, > and >=; quote them for the shell: 'cents>=1000'."
              + " May be repeated.")
  private List<String> where = List.of();

  @Option(
      names = "--stuck",
      paramLabel = "TIME",
      description =
          "Only runs that have been stuck for this long, for example 10m: a side effect hangs or keeps"
              + " failing, or the workflow code makes no progress. Runs that wait for a timer, signal or child"
              + " workflow are not stuck.")
  private @Nullable Duration stuck;

  @Option(
      names = "--id",
      paramLabel = "ID",
      description =
          "All runs with this workflow ID, oldest first, including continued, restarted and reused ones.")
  private @Nullable String id;

  @Option(
      names = "--diverged",
      description =
          "Only runs whose code diverged from the journal on some node; describe shows the details.")
  private boolean diverged;

  @Option(
      names = "--changed",
      paramLabel = "CHANGE",
      description =
          "Only open runs that took the new branch at changed(\"CHANGE\"). Keep the call in the code while any exist.")
  private @Nullable String changed;

  @Option(
      names = "--unchanged",
      paramLabel = "CHANGE",
      description =
          "Only open runs that passed changed(\"CHANGE\") before it was added, or whose branch is unknown."
              + " Keep the old branch in the code while any exist.")
  private @Nullable String unchanged;

  @Option(
      names = "--newest",
      description =
          "Only the latest run of each workflow ID, omitting runs that were restarted or continued.")
  private boolean newest;

  @Option(
      names = "--limit",
      paramLabel = "N",
      description = "Maximum number of runs (default: ${DEFAULT-VALUE}).")
  private int limit = 100;

  @Option(
      names = "--page-token",
      paramLabel = "TOKEN",
      description = "The token printed with the previous page.")
  private String pageToken = "";

  @Override
  public Integer call() {
    if (limit < 1) {
      throw new UsageException("--limit must be at least 1, but is " + limit);
    }
    List<VariableCondition> conditions = where.stream().map(ListCommand::condition).toList();
    RunFilter filter =
        RunFilter.ALL
            .withType(type)
            .withStatus(statuses.size() == 1 ? statuses.getFirst() : null)
            .withPageSize(1)
            .withStarted(Times.optional("--since", since), Times.optional("--until", until))
            .withVariables(conditions);
    filter = stuck == null ? filter : filter.withStuckFor(stuck);
    filter = id == null ? filter : filter.withWorkflowId(id);
    filter = diverged ? filter.withDiverged() : filter;
    filter = newest ? filter.withNewest() : filter;
    filter = changed == null ? filter : filter.withChanged(changed);
    filter = unchanged == null ? filter : filter.withUnchanged(unchanged);
    List<RunSummary> runs = new ArrayList<>();
    String token = pageToken;
    Map<Long, List<RunWarning>> warnings = new HashMap<>();
    long failingSteps = 0;
    try (RaftoralClient cluster = client.connect()) {
      do {
        RunPage page =
            page(
                cluster,
                filter.withPageSize(Math.min(MAX_PAGE, limit - runs.size())).withPageToken(token));
        runs.addAll(page.runs());
        token = page.nextPageToken();
      } while (!token.isEmpty() && runs.size() < limit);
      if (!client.json()) {
        if (conditions.stream().anyMatch(each -> each.variable().equals(RunSearch.ATTENTION))) {
          runs.forEach(run -> warnings.put(run.run(), warningsOf(cluster, run)));
        }
        if (runs.isEmpty() && failure != null) {
          failingSteps =
              FailingCommand.groupsIfRecorded(cluster, null).stream()
                  .filter(group -> type == null || type.equals(group.workflowType()))
                  .mapToLong(FailingStepGroup::count)
                  .sum();
        }
      }
    }
    warnIfIncomplete();
    if (client.json()) {
      ObjectNode json = Json.object();
      ArrayNode array = json.putArray("runs");
      runs.forEach(run -> array.add(RunRows.json(run)));
      screen.line(Json.text(json.put("nextPageToken", token)));
    } else {
      print(runs, token, warnings);
    }
    if (failingSteps > 0) {
      screen
          .err()
          .println(
              "--failure searches finished runs. Open runs have "
                  + failingSteps
                  + (failingSteps == 1 ? " failing step" : " failing steps")
                  + ": see raftoral workflow failing");
      screen.err().flush();
    }
    return ExitCode.OK;
  }

  private static List<RunWarning> warningsOf(RaftoralClient cluster, RunSummary run) {
    try {
      return cluster.warnings(run.workflowId(), run.run());
    } catch (RefusedException refused) {
      if (refused.code() != RefusedException.Code.UNKNOWN_WORKFLOW) {
        throw refused;
      }
      return List.of();
    }
  }

  /** Fetches a page, using the search index if the filter needs it. */
  private RunPage page(RaftoralClient cluster, RunFilter filter) {
    boolean needsNoIndex =
        statuses.size() < 2
            && idPrefix == null
            && text == null
            && failure == null
            && parent == null
            && endedSince == null
            && endedUntil == null;
    if (needsNoIndex) {
      return cluster.list(filter);
    }
    RunMatches matches =
        cluster.search(
            RunSearch.ALL
                .withOrder(RunSearch.Order.OLDEST)
                .withFilter(filter)
                .withStatuses(Set.copyOf(statuses))
                .withIdPrefix(Objects.requireNonNullElse(idPrefix, ""))
                .withText(Objects.requireNonNullElse(text, ""))
                .withFailure(Objects.requireNonNullElse(failure, ""))
                .withParent(Objects.requireNonNullElse(parent, ""))
                .withEnded(
                    Times.optional("--ended-since", endedSince),
                    Times.optional("--ended-until", endedUntil)));
    if (index == null || index.complete()) {
      index = matches.index();
    }
    return new RunPage(
        matches.matches().stream().map(RunMatches.Match::run).toList(), matches.nextPageToken());
  }

  private void warnIfIncomplete() {
    if (index != null && !index.complete()) {
      screen
          .err()
          .println(
              index.omitted() == 0
                  ? "The search index is still being built, so runs may be missing. Try again shortly."
                  : "The search index omits "
                      + index.omitted()
                      + " runs that started before "
                      + index.completeSince()
                      + ". Filters by --id, --type, --since, --until and one --status do not use the index, and find every run.");
      screen.err().flush();
    }
  }

  private static VariableCondition condition(String text) {
    Matcher parts = CONDITION.matcher(text);
    if (!parts.matches()) {
      throw new UsageException(
          "--where takes VARIABLE=JSON, or one of != < <= > >= in place of =, but is \""
              + text
              + "\"");
    }
    Comparison comparison =
        Arrays.stream(Comparison.values())
            .filter(each -> each.sign().equals(parts.group(2)))
            .findFirst()
            .orElseThrow();
    return new VariableCondition(
        parts.group(1).strip(), comparison, Json.orText(parts.group(3).strip()));
  }

  private void print(List<RunSummary> runs, String token, Map<Long, List<RunWarning>> warnings) {
    if (runs.isEmpty()) {
      screen.line("no runs");
      return;
    }
    screen.table(stuck == null ? table(runs) : stuckRunsTable(runs));
    for (RunSummary run : runs) {
      for (RunWarning warning : warnings.getOrDefault(run.run(), List.of())) {
        screen.line(FailingCommand.oneLine(run.workflowId() + ": " + warning.message()));
      }
    }
    if (!token.isEmpty()) {
      screen.line("More runs match: raise --limit, or use --page-token " + token, Tone.FAINT);
    }
  }

  /** Returns a table of how long each run has been stuck, on what, and why. */
  private static ScreenTable stuckRunsTable(List<RunSummary> runs) {
    ScreenTable table =
        new ScreenTable(
            List.of(
                new Column("workflow", Fit.ELASTIC, false),
                Column.text("type"),
                Column.text("since"),
                new Column("node", Fit.WHOLE, false),
                new Column("now", Fit.ELASTIC, false),
                new Column("error", Fit.OPTIONAL, false)));
    for (RunSummary run : runs) {
      RunActivity activity = run.activity();
      if (activity != null) {
        Instant since = activity.stuckSince();
        table.row(
            List.of(
                Cell.of(run.workflowId()),
                Cell.of(run.type()),
                Cell.of(since == null ? "" : Times.seconds(since)),
                Cell.of(activity.node()),
                Cell.of(activity.brief()),
                Cell.of(activity.error())));
      }
    }
    return table;
  }

  private ScreenTable table(List<RunSummary> runs) {
    ScreenTable table =
        new ScreenTable(
            List.of(
                new Column("workflow", Fit.ELASTIC, false),
                id == null ? new Column("run", Fit.WHOLE, true) : Column.number("run"),
                Column.text("type"),
                Column.number("version"),
                Column.text("status"),
                Column.number("checkpoints"),
                new Column("now", Fit.OPTIONAL, false),
                new Column("started", Fit.WHOLE, false),
                new Column("ended", Fit.WHOLE, false)));
    for (RunSummary run : runs) {
      boolean blocked = RunRows.isBlocked(run);
      Tone tone = blocked || run.status() == RunStatus.FAILED ? Tone.BAD : Tone.PLAIN;
      table.row(
          List.of(
              Cell.of(run.workflowId()),
              Cell.of(run.run()),
              Cell.of(run.type()),
              Cell.of(run.version()),
              new Cell(RunRows.status(run), tone),
              Cell.of(run.checkpoints()),
              Cell.of(blocked || run.activity() == null ? "" : run.activity().brief()),
              Cell.of(Times.seconds(run.startedAt())),
              Cell.of(run.endedAt() == null ? "" : Times.seconds(run.endedAt()))));
    }
    return table;
  }
}
