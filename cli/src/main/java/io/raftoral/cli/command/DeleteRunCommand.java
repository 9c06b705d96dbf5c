package io.raftoral.cli.command;

import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code workflow delete} command. */
@Command(
    name = "delete",
    description = {
      "Delete one finished run with its history. This cannot be undone.",
      "Other runs of the same ID are kept."
    })
final class DeleteRunCommand extends ClientCommand {
  @Parameters(index = "0", paramLabel = "ID", description = "The workflow ID.")
  private String id = "";

  @Option(
      names = "--run",
      paramLabel = "N",
      description = "The run's number, as describe and list show it (default: the latest run).")
  private @Nullable Long run;

  @Override
  public Integer call() {
    String what = (run == null ? "the latest run" : "run " + run) + " of " + id;
    try (RaftoralClient cluster = client.connect()) {
      if (!(run == null ? cluster.delete(id) : cluster.delete(id, run))) {
        throw new RefusedException(
            RefusedException.Code.UNKNOWN_WORKFLOW,
            "nothing was deleted: workflow \""
                + id
                + "\" has no run"
                + (run == null ? "" : " " + run)
                + "; it may be deleted already");
      }
    }
    screen.line(
        client.json()
            ? Json.text(Json.object().put("workflow", id).put("accepted", true))
            : what + " is deleted");
    return ExitCode.OK;
  }
}
