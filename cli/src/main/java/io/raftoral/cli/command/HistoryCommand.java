package io.raftoral.cli.command;

import io.raftoral.workflow.HistoryDetails;
import io.raftoral.workflow.HistoryEntry;
import io.raftoral.workflow.HistoryPage;
import io.raftoral.workflow.RaftoralClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.node.ObjectNode;

/** The {@code workflow history} command. */
@Command(
    name = "history",
    description = {
      "Show a run's journal, one checkpoint per line: position, time, term, kind, name, value.",
      "With --json, prints one JSON object per line."
    })
final class HistoryCommand extends ClientCommand {
  @Mixin private final RunSourceOptions source = new RunSourceOptions();

  @Parameters(index = "0", paramLabel = "ID", description = "The workflow ID.")
  private String id = "";

  @Option(
      names = "--run",
      paramLabel = "N",
      description = "Show this run instead of the latest one; see list --id.")
  private long run;

  @Option(
      names = "--limit",
      paramLabel = "N",
      description = "Maximum number of checkpoints (default: all).")
  private long limit = Long.MAX_VALUE;

  @Override
  public Integer call() {
    return source.read(client, id, run, this::show);
  }

  private int show(RaftoralClient cluster) {
    long shown = 0;
    String token = run == 0 ? "" : run + ".";
    do {
      HistoryDetails details = cluster.historyDetails(id, token, HistoryPage.MAX_PAGE_SIZE);
      for (HistoryEntry entry : details.page().entries()) {
        if (shown++ < limit) {
          screen.line(line(entry, details.worker(entry).orElse("")));
        }
      }
      token = details.page().nextPageToken();
    } while (!token.isEmpty() && shown < limit);
    if (shown == 0 && limit > 0 && !client.json()) {
      screen.line("no checkpoints yet");
    }
    return ExitCode.OK;
  }

  private String line(HistoryEntry entry, String worker) {
    if (client.json()) {
      return Json.text(worker.isEmpty() ? json(entry) : json(entry).put("worker", worker));
    }
    return entry.text() + (worker.isEmpty() ? "" : "  (worker " + worker + ")");
  }

  private static ObjectNode json(HistoryEntry entry) {
    ObjectNode json =
        Json.object()
            .put("branch", entry.branch())
            .put("position", entry.position())
            .put("time", entry.time().toString())
            .put("term", entry.term())
            .put("kind", entry.kind())
            .put("name", entry.name());
    json.set("value", Json.payload(entry.value()));
    if (!entry.input().isEmpty()) {
      json.set("input", Json.payload(entry.input()));
    }
    return json;
  }
}
