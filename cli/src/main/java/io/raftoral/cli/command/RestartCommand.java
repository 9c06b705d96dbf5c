package io.raftoral.cli.command;

import io.raftoral.cli.text.Screen;
import io.raftoral.workflow.LaterSignals;
import io.raftoral.workflow.RaftoralClient;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code workflow restart} command. */
@Command(
    name = "restart",
    description = {
      "Restart a workflow from a journal position, for example after a bug fix.",
      "Starts a new run with the same ID, and ends the previous run if it is open.",
      "Steps up to the position are kept; later steps are executed again."
    },
    mixinStandardHelpOptions = true)
final class RestartCommand implements Callable<Integer> {
  private final Screen screen;
  @Mixin private final ConnectionOptions client;

  @Parameters(index = "0", paramLabel = "ID", description = "The workflow ID.")
  private String id = "";

  @Option(
      names = "--position",
      paramLabel = "N",
      description = {
        "The last journal position to keep; 0 restarts from the beginning (default: just before the last"
            + " failed side effect).",
        "\"raftoral workflow history ID\" shows the position at the start of each line."
      })
  private @Nullable Long givenPosition;

  @Option(
      names = "--drop-signals",
      description =
          "Do not redeliver signals and updates that the run received after the position.")
  private boolean dropSignals;

  @Mixin private final TargetRunOptions run = new TargetRunOptions();

  RestartCommand(Screen screen, ConnectionOptions client) {
    this.screen = screen;
    this.client = client;
  }

  @Override
  public Integer call() {
    String requestId = run.requestId();
    long position;
    BlockedNotice blocked;
    try (RaftoralClient cluster = client.connect()) {
      position = givenPosition == null ? run.restartPoint(cluster, id) : givenPosition;
      LaterSignals later = dropSignals ? LaterSignals.DROP : LaterSignals.DELIVER_AGAIN;
      run.of(cluster).restart(id, position, later, requestId);
      blocked = BlockedNotice.of(cluster, id);
    }
    screen.line(
        client.json()
            ? Json.text(
                blocked.addTo(
                    Json.object()
                        .put("workflow", id)
                        .put("position", position)
                        .put("accepted", true)))
            : id
                + (position == 0
                    ? " is restarted from the beginning"
                    : " is restarted after position " + position));
    if (!client.json()) {
      blocked.print(screen, "The restart has not unblocked the run.");
    }
    return ExitCode.OK;
  }
}
