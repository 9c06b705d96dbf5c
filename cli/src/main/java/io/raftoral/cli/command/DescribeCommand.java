package io.raftoral.cli.command;

import io.raftoral.cli.text.Screen;
import io.raftoral.cli.text.Tone;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RunActivity;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.RunDescription.Checkpoint;
import io.raftoral.workflow.RunDivergence;
import io.raftoral.workflow.RunThread;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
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
        "Show a run: current activity, input, variables, progress and result. For its checkpoints, see history.",
    mixinStandardHelpOptions = true)
final class DescribeCommand implements Callable<Integer> {
  /** How many branches are shown. */
  private static final int MAX_SHOWN = 10;

  private final Screen screen;
  @Mixin private final ConnectionOptions client;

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

  DescribeCommand(Screen screen, ConnectionOptions client) {
    this.screen = screen;
    this.client = client;
  }

  @Override
  public Integer call() {
    try (RaftoralClient cluster = client.connect()) {
      RunDescription found = run == 0 ? cluster.describe(id) : cluster.describe(id, run);
      List<RunThread> threads =
          stack && found.summary().endedAt() == null ? cluster.threads(id) : List.of();
      String scheduler =
          cluster.scheduling(id, found.summary().run()).name().toLowerCase(Locale.ROOT);
      if (client.json()) {
        screen.line(Json.text(json(found, threads).put("scheduler", scheduler)));
      } else {
        print(found, scheduler);
        print(threads);
      }
      return ExitCode.OK;
    }
  }

  private void print(RunDescription found, String scheduler) {
    DetailTable details = new DetailTable();
    details.add("workflow", found.summary().workflowId());
    details.add(
        "run",
        found.summary().run()
            + (found.previous() == 0 ? "" : ", continues run " + found.previous()));
    if (!found.parent().isEmpty()) {
      details.add("started by", found.parent());
    }
    details.add("type", found.summary().type() + ", version " + found.summary().version());
    details.add("scheduler", scheduler);
    details.add("status", RunRows.status(found.summary()));
    details.add("started", found.summary().startedAt().toString());
    if (found.summary().endedAt() != null) {
      details.add("ended", found.summary().endedAt().toString());
    }
    if (found.owner() != null) {
      details.add("owner", found.owner());
    }
    // The status line shows that the run is blocked, and the problem follows below.
    List<RunActivity> activities =
        found.activities().stream().filter(each -> !each.kind().equals("blocked")).toList();
    for (int i = 0; i < Math.min(MAX_SHOWN, activities.size()); i++) {
      details.add(i == 0 ? "now" : "", activities.get(i).text());
    }
    if (activities.size() > MAX_SHOWN) {
      details.add("", "and other branches: --json shows " + activities.size());
    }
    if (!found.signals().isEmpty()) {
      details.add("pending signals", String.join(", ", found.signals()));
    }
    if (!found.headers().isEmpty()) {
      details.add("headers", RunRows.headers(found.headers()));
    }
    details.add("input", found.input());
    found.variables().forEach((name, value) -> details.add("  " + name, value));
    if (found.result() != null) {
      details.add("result", found.result());
    }
    if (found.failureType() != null) {
      String trace = found.failureTrace();
      String[] lines =
          (trace == null ? found.failureType() + ": " + found.failureMessage() : trace)
              .split("\n", -1);
      for (int i = 0; i < lines.length; i++) {
        details.add(i == 0 ? "failure" : "", lines[i].replace("\t", "  "));
      }
    }
    if (found.problem() != null) {
      details.add("problem", found.problem());
    }
    Map<String, List<String>> diverged = new LinkedHashMap<>();
    for (RunDivergence divergence : found.divergences()) {
      diverged
          .computeIfAbsent(divergence.problem().message(), any -> new ArrayList<>())
          .add(divergence.node() + " at " + Times.seconds(divergence.at()));
    }
    // The message is usually the same on all nodes, and repeats the problem of a blocked run.
    diverged.forEach(
        (message, where) ->
            details.add(
                "diverged",
                "on "
                    + String.join(", ", where)
                    + (message.equals(found.problem()) ? "" : ": " + message)));
    details.add("checkpoints", checkpoints(found));
    details.print(screen);
    String shownId = found.summary().workflowId();
    if (!found.journal().isEmpty()) {
      screen.line(
          "Full history: raftoral workflow history " + shownId + (run == 0 ? "" : " --run " + run),
          Tone.FAINT);
    }
    if (found.previous() != 0 || found.summary().successor() != 0) {
      screen.line("Other runs with this ID: raftoral workflow list --id " + shownId, Tone.FAINT);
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
      ArrayNode all = json.putArray("threads");
      for (RunThread thread : threads) {
        ObjectNode one = all.addObject();
        one.set("activity", ActivityRows.json(thread.activity()));
        thread.stack().forEach(one.putArray("stack")::add);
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
