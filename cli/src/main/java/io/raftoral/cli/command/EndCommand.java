package io.raftoral.cli.command;

import io.raftoral.workflow.RaftoralClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code workflow cancel} and {@code terminate}. */
abstract class EndCommand extends ClientCommand {
  @Parameters(index = "0", paramLabel = "ID", description = "The workflow ID.")
  private String id = "";

  @Option(
      names = "--reason",
      paramLabel = "TEXT",
      description = "The reason to record with the run (default: \"${DEFAULT-VALUE}\").")
  private String reason = "an operator asked for it";

  @Mixin private final TargetRunOptions run = new TargetRunOptions();

  @Command(
      name = "cancel",
      description = {
        "Request cancellation of a run. The workflow code is notified where it waits, and can run compensation.",
        "Does not wait for the run to finish; see result."
      })
  static final class Cancel extends EndCommand {
    @Override
    String end(RaftoralClient cluster, String id, String reason, String requestId) {
      cluster.cancel(id, reason, requestId);
      return "has a cancellation request";
    }
  }

  @Command(
      name = "terminate",
      description =
          "Terminate a run immediately. No workflow code or compensation runs, so prefer cancel.")
  static final class Terminate extends EndCommand {
    @Override
    String end(RaftoralClient cluster, String id, String reason, String requestId) {
      cluster.terminate(id, reason, requestId);
      return "is terminated";
    }
  }

  /** Ends the run, and returns a description of the result. */
  abstract String end(RaftoralClient cluster, String id, String reason, String requestId);

  @Override
  public Integer call() {
    String requestId = run.requestId();
    String outcome;
    BlockedNotice blocked;
    try (RaftoralClient cluster = client.connect()) {
      outcome = end(run.of(cluster), id, reason, requestId);
      blocked =
          this instanceof Cancel ? BlockedNotice.of(cluster, id) : new BlockedNotice(id, null);
    }
    screen.line(
        client.json()
            ? Json.text(blocked.addTo(Json.object().put("workflow", id).put("accepted", true)))
            : id + " " + outcome);
    if (!client.json()) {
      blocked.print(
          screen,
          "The cancellation is recorded, but takes effect only when the run's code can execute.");
    }
    return ExitCode.OK;
  }
}
