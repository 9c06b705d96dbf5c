package io.raftoral.cli.command;

import io.raftoral.workflow.RaftoralClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** The {@code workflow erase} command. */
@Command(
    name = "erase",
    description = {
      "Delete all runs of a workflow ID, and their large values in the payload store. This cannot be undone.",
      "Also works after the runs have expired. Copies remain in the Raft log until it is compacted, and in exports and backups."
    })
final class EraseCommand extends ClientCommand {
  @Parameters(index = "0", paramLabel = "ID", description = "The workflow ID.")
  private String id = "";

  @Override
  public Integer call() {
    try (RaftoralClient cluster = client.connect()) {
      cluster.erase(id);
    }
    screen.line(
        client.json()
            ? Json.text(Json.object().put("workflow", id).put("accepted", true))
            : id
                + " is erased, if it existed. Copies remain in the Raft log and RocksDB's files until they are compacted,"
                + " in backups, in exports, and in other runs' histories; so do large values that release 0.5.0 wrote");
    return ExitCode.OK;
  }
}
