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

/** {@code workflow restart}. */
@Command(
    name = "restart",
    description = {
      "Continue a workflow from a position of its journal, for example after a bug was mended.",
      "It is a new run of the same id; the one before ends, if it is open.",
      "What is kept is not done again, what came later is."
    },
    mixinStandardHelpOptions = true)
final class RestartCommand implements Callable<Integer> {
  private final Screen screen;
  @Mixin private final ConnectionOptions client;

  @Parameters(index = "0", paramLabel = "ID", description = "The run's id.")
  private String id = "";

  @Option(
      names = "--position",
      paramLabel = "N",
      description = {
        "The last position that is kept; 0 begins anew (default: the one before the side effect that failed last).",
        "\"raftoral workflow history ID\" shows them: the number at the beginning of each line."
      })
  private @Nullable Long givenPosition;

  @Option(
      names = "--drop-signals",
      description =
          "Do not deliver signals and updates again that the run received after the position.")
  private boolean dropSignals;

  @Mixin private final MeantRun run = new MeantRun();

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
            : id + (position == 0 ? " begins anew" : " goes on after position " + position));
    if (!client.json()) {
      blocked.print(screen, "The restart has not unblocked the run.");
    }
    return ExitCode.OK;
  }
}
