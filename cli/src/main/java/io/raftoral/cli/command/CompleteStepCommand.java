package io.raftoral.cli.command;

import io.raftoral.workflow.RaftoralClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code workflow complete-step} command. */
@Command(
    name = "complete-step",
    description = {
      "Supply the result of a side effect or task that waits for a retry.",
      "Its code does not run again, so a transactions.once in it writes no rows."
    })
final class CompleteStepCommand extends ClientCommand {

  @Parameters(index = "0", paramLabel = "ID", description = "The workflow ID.")
  private String id = "";

  @Parameters(index = "1", paramLabel = "STEP", description = "The name of the side effect.")
  private String step = "";

  @Option(
      names = "--result",
      paramLabel = "JSON",
      description =
          "The result with all its properties, unless the step returns nothing; " + Json.SOURCES)
  private String result = "null";

  @Option(
      names = "--at",
      paramLabel = "POSITION",
      description =
          "The call's latest attempt as the history shows it, such as 1.0.4. Required if several calls of this name wait.")
  private String at = "";

  @Mixin private final TargetRunOptions run = new TargetRunOptions();

  @Override
  public Integer call() {
    String json = Json.argument("--result", result);
    String warning;
    try (RaftoralClient cluster = client.connect()) {
      warning = run.of(cluster).completeStepJson(id, step, at, json, run.requestId());
    }
    var response = Json.object().put("workflow", id).put("accepted", true);
    if (!warning.isEmpty()) {
      screen.err().println("raftoral: warning: " + warning);
      response.put("warning", warning);
    }
    screen.line(
        client.json()
            ? Json.text(response)
            : id
                + " continues with your result for "
                + step
                + ".\nThe step's code did not run: if it uses transactions.once, write its rows yourself.");
    return ExitCode.OK;
  }
}
