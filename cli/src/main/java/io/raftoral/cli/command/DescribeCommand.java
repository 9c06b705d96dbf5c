package io.raftoral.cli.command;

import io.raftoral.cli.text.Tone;
import io.raftoral.workflow.FailingStepGroup;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RunActivity;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.RunDescription.Checkpoint;
import io.raftoral.workflow.RunDivergence;
import io.raftoral.workflow.RunThread;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.Scheduling;
import io.raftoral.workflow.internal.base.RecordedRule;
import io.raftoral.workflow.internal.support.ShellWords;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/** The {@code workflow describe} command. */
@Command(
    name = "describe",
    description =
        "Show a run: current activity, input, variables, progress and result. For its checkpoints, see history.")
final class DescribeCommand extends ClientCommand {
  /** How many branches are shown. */
  private static final int MAX_BRANCHES_SHOWN = 10;

  @Mixin private final RunSourceOptions source = new RunSourceOptions();

  @Parameters(index = "0", paramLabel = "ID", description = "The workflow ID.")
  private String id = "";

  @Option(
      names = "--run",
      paramLabel = "N",
      description = "Show this run instead of the latest one; see list --id.")
  private long run;

  @Option(
      names = "--stack",
      description =
          "Also show the stack trace of each of the run's threads, for example to diagnose a hung side effect.")
  private boolean stack;

  @Override
  public Integer call() {
    return source.read(client, id, run, this::show);
  }

  private int show(RaftoralClient cluster) {
    RunDescription runDescription = run == 0 ? cluster.describe(id) : cluster.describe(id, run);
    List<RunThread> threads =
        stack && runDescription.summary().endedAt() == null ? cluster.threads(id) : List.of();
    Scheduling scheduling = cluster.scheduling(id, runDescription.summary().run());
    int edition = cluster.edition(id, runDescription.summary().run());
    List<RunWarning> warnings = cluster.warnings(id, runDescription.summary().run());
    if (client.json()) {
      ObjectNode json =
          json(runDescription, threads)
              .put("scheduler", scheduling.name().toLowerCase(Locale.ROOT))
              .put("edition", edition);
      ArrayNode array = json.putArray("warnings");
      warnings.forEach(each ->
          array
              .addObject()
              .put("kind", each.kind())
              .put("message", each.message())
              .put("count", each.count()));
      screen.line(Json.text(json));
    } else {
      boolean isFailing =
          runDescription.activities().stream().anyMatch(each -> each.failingSince() != null);
      print(
          runDescription,
          edition,
          scheduling,
          warnings,
          isFailing ? FailingCommand.groupsIfRecorded(cluster, id) : List.of());
      print(threads);
    }
    return ExitCode.OK;
  }

  private void print(
      RunDescription runDescription,
      int edition,
      Scheduling scheduling,
      List<RunWarning> warnings,
      List<FailingStepGroup> failing) {
    DetailTable details = new DetailTable();
    details.add("workflow", runDescription.summary().workflowId());
    details.add(
        "run",
        runDescription.summary().run()
            + (runDescription.previous() == 0
                ? ""
                : ", continues run " + runDescription.previous()));
    if (!runDescription.parent().isEmpty()) {
      details.add("started by", runDescription.parent());
    }
    details.add(
        "type",
        runDescription.summary().type() + ", version " + runDescription.summary().version());
    if (edition < RecordedRule.CURRENT_EDITION) {
      details.add("edition", String.valueOf(edition));
    }
    if (scheduling == Scheduling.THREADS) {
      details.add("scheduler", "threads");
    }
    details.add("status", RunRows.status(runDescription.summary()));
    for (RunWarning warning : warnings) {
      details.add(
          "warning",
          warning.message() + (warning.count() > 1 ? " (" + warning.count() + " times)" : ""));
    }
    details.add("started", runDescription.summary().startedAt().toString());
    if (runDescription.summary().endedAt() != null) {
      details.add("ended", runDescription.summary().endedAt().toString());
    }
    if (runDescription.owner() != null) {
      details.add("owner", runDescription.owner());
    }
    // The status line shows that the run is blocked, and the problem follows below.
    List<RunActivity> activities =
        runDescription.activities().stream()
            .filter(each -> !each.kind().equals("blocked"))
            .toList();
    for (int i = 0; i < Math.min(MAX_BRANCHES_SHOWN, activities.size()); i++) {
      details.add(i == 0 ? "now" : "", activities.get(i).text());
    }
    if (activities.size() > MAX_BRANCHES_SHOWN) {
      details.add("", "and other branches: --json shows " + activities.size());
    }
    for (FailingStepGroup group :
        failing.subList(0, Math.min(MAX_BRANCHES_SHOWN, failing.size()))) {
      details.add(
          "failing",
          group.step() + " threw " + group.failureType() + " in " + FailingCommand.attempt(group));
    }
    if (!runDescription.signals().isEmpty()) {
      details.add("pending signals", String.join(", ", runDescription.signals()));
    }
    if (!runDescription.headers().isEmpty()) {
      details.add("headers", RunRows.headers(runDescription.headers()));
    }
    details.add("input", runDescription.input());
    runDescription.variables().forEach((name, value) -> details.add("  " + name, value));
    if (runDescription.result() != null) {
      details.add("result", runDescription.result());
    }
    if (runDescription.failureType() != null) {
      String trace = runDescription.failureTrace();
      String[] lines =
          (trace == null
                  ? runDescription.failureType() + ": " + runDescription.failureMessage()
                  : trace)
              .split("\n", -1);
      for (int i = 0; i < lines.length; i++) {
        details.add(i == 0 ? "failure" : "", lines[i].replace("\t", "  "));
      }
    }
    if (runDescription.problem() != null) {
      details.add("problem", runDescription.problem());
    }
    Map<String, List<String>> nodesByDivergence = new LinkedHashMap<>();
    for (RunDivergence divergence : runDescription.divergences()) {
      nodesByDivergence
          .computeIfAbsent(divergence.problem().message(), any -> new ArrayList<>())
          .add(divergence.node() + " at " + Times.seconds(divergence.at()));
    }
    // The message is usually the same on all nodes, and repeats the problem of a blocked run.
    nodesByDivergence.forEach((message, where) ->
        details.add(
            "diverged",
            "on "
                + String.join(", ", where)
                + (message.equals(runDescription.problem()) ? "" : ": " + message)));
    details.add("checkpoints", checkpoints(runDescription));
    details.print(screen);
    String shownId = runDescription.summary().workflowId();
    if (!runDescription.journal().isEmpty()) {
      screen.line(
          "Full history: raftoral workflow history "
              + ShellWords.operand(shownId, (run == 0 ? "" : " --run " + run) + source.arguments()),
          Tone.FAINT);
    }
    if (runDescription.previous() != 0 || runDescription.summary().successor() != 0) {
      screen.line(
          "Other runs with this ID: raftoral workflow list --id " + ShellWords.printable(shownId),
          Tone.FAINT);
    }
  }

  private void print(List<RunThread> threads) {
    if (stack && threads.isEmpty()) {
      screen.line("The run has no active threads: it is waiting or has finished.");
    }
    for (RunThread thread : threads) {
      screen.line("");
      screen.line(thread.activity().text());
      thread.stack().forEach(frame -> screen.line("    at " + frame));
    }
  }

  private static String checkpoints(RunDescription run) {
    String count = String.valueOf(run.summary().checkpoints());
    if (run.summary().status().ended() || run.journal().isEmpty()) {
      return count;
    }
    Checkpoint last = run.journal().getLast();
    return count
        + ", latest: "
        + (last.kind() + " " + last.name()).stripTrailing()
        + " = "
        + last.value().lines().findFirst().orElse("");
  }

  private ObjectNode json(RunDescription run, List<RunThread> threads) {
    ObjectNode json = RunRows.json(run.summary());
    ArrayNode signals = json.putArray("signals");
    run.signals().forEach(signals::add);
    json.put("previous", run.previous() == 0 ? null : run.previous());
    json.put("parent", run.parent().isEmpty() ? null : run.parent());
    json.put("owner", run.owner());
    ArrayNode divergences = json.putArray("divergences");
    for (RunDivergence divergence : run.divergences()) {
      divergences
          .addObject()
          .put("node", divergence.node())
          .put("at", divergence.at().toString())
          .put("message", divergence.problem().message())
          .put("position", divergence.problem().position())
          .put("expected", divergence.problem().expected())
          .put("actual", divergence.problem().actual())
          .put("line", divergence.problem().line());
    }
    ArrayNode activities = json.putArray("activities");
    run.activities().forEach(activity -> activities.add(ActivityRows.json(activity)));
    if (stack) {
      ArrayNode threadsJson = json.putArray("threads");
      for (RunThread thread : threads) {
        ObjectNode threadJson = threadsJson.addObject();
        threadJson.set("activity", ActivityRows.json(thread.activity()));
        thread.stack().forEach(threadJson.putArray("stack")::add);
      }
    }
    json.set("input", Json.payload(run.input()));
    if (run.result() != null) {
      json.set("result", Json.payload(run.result()));
    }
    json.put("failureType", run.failureType()).put("failureMessage", run.failureMessage());
    json.put("failureTrace", run.failureTrace());
    json.put("problem", run.problem());
    ObjectNode headers = json.putObject("headers");
    run.headers().forEach(headers::put);
    ObjectNode variables = json.putObject("variables");
    run.variables().forEach((name, value) -> variables.set(name, Json.payload(value)));
    ArrayNode journal = json.putArray("journal");
    for (Checkpoint checkpoint : run.journal()) {
      ObjectNode item =
          journal
              .addObject()
              .put("position", checkpoint.position())
              .put("kind", checkpoint.kind())
              .put("name", checkpoint.name())
              .put("term", checkpoint.term());
      item.set("value", Json.payload(checkpoint.value()));
    }
    return json;
  }
}
