package io.raftoral.cli.command;

import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RunStatus;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** The {@code workflow result} command. */
@Command(
    name = "result",
    description = "Wait for a run to finish, and print its result. Exit code 1 if the run failed.")
final class ResultCommand extends ClientCommand {
  @Mixin private final RunSourceOptions source = new RunSourceOptions();

  @Parameters(index = "0", paramLabel = "ID", description = "The workflow ID.")
  private String id = "";

  @Override
  public Integer call() {
    return source.read(client, id, 0, this::show);
  }

  private int show(RaftoralClient cluster) {
    String result = Json.shown(cluster.handle(id).result(client.timeout()));
    if (client.json()) {
      screen.line(
          Json.text(
              Json.object()
                  .put("workflow", id)
                  .put("status", RunStatus.COMPLETED.name())
                  .set("result", Json.payload(result))));
    } else {
      screen.line(result);
    }
    return ExitCode.OK;
  }
}
