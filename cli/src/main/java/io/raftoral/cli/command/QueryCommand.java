package io.raftoral.cli.command;

import io.raftoral.workflow.RaftoralClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code workflow query} command. */
@Command(
    name = "query",
    description = {
      "Query a run: call a query handler, or read a replicated variable.",
      "Sleeping and finished runs can also be queried."
    })
final class QueryCommand extends ClientCommand {
  @Parameters(index = "0", paramLabel = "ID", description = "The workflow ID.")
  private String id = "";

  @Parameters(index = "1", paramLabel = "NAME", description = "The name of the query or variable.")
  private String name = "";

  @Option(
      names = "--argument",
      paramLabel = "JSON",
      description = "The query's argument, if it takes one; " + Json.SOURCES)
  private String argument = "null";

  @Override
  public Integer call() {
    String json = Json.argument("--argument", argument);
    try (RaftoralClient cluster = client.connect()) {
      String answer = Json.shown(cluster.query(id, name, json));
      screen.line(
          client.json()
              ? Json.text(
                  Json.object()
                      .put("workflow", id)
                      .put("name", name)
                      .set("answer", Json.payload(answer)))
              : answer);
      return ExitCode.OK;
    }
  }
}
