package io.raftoral.cli.command;

import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.internal.client.ProtocolClient;
import io.raftoral.workflow.internal.engine.state.store.RunExport;
import java.nio.file.Path;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code workflow export} command. */
@Command(
    name = "export",
    description = {
      "Write one run to a file, for replay in a test or a debugger with Replayer.ofExport.",
      "The file contains the run's input and journal. Encrypted values stay encrypted."
    })
final class ExportCommand extends ClientCommand {
  @Parameters(index = "0", paramLabel = "ID", description = "The workflow ID.")
  private String id = "";

  @Option(
      names = "--run",
      paramLabel = "N",
      description = "Export this run instead of the newest one; see list --id.")
  private long run;

  @Option(
      names = "--out",
      required = true,
      paramLabel = "FILE",
      description = "The file to write; must not exist.")
  private Path file = Path.of("");

  @Override
  public Integer call() {
    try (RaftoralClient cluster = client.connect()) {
      long number = (run == 0 ? cluster.describe(id) : cluster.describe(id, run)).summary().run();
      ((ProtocolClient) cluster).export(file, new RunExport(id, number));
      String path = file.toAbsolutePath().toString();
      screen.line(
          client.json()
              ? Json.text(Json.object().put("workflowId", id).put("run", number).put("file", path))
              : "Exported run " + number + " of " + id + " to " + path);
      return ExitCode.OK;
    }
  }
}
