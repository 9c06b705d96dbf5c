package io.raftoral.cli.command;

import io.raftoral.workflow.RaftoralClient;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.node.ObjectNode;

/** {@code workflow signal} and {@code update}. Both are deduplicated by request ID. */
abstract class SendCommand extends ClientCommand {
  @Parameters(index = "0", paramLabel = "ID", description = "The workflow ID.")
  private String id = "";

  @Parameters(index = "1", paramLabel = "NAME", description = "The name of the signal or update.")
  private String name = "";

  @Option(
      names = "--value",
      paramLabel = "JSON",
      description = "The value to send (default: ${DEFAULT-VALUE}); " + Json.SOURCES)
  private String value = "null";

  @Mixin private final TargetRunOptions run = new TargetRunOptions();

  @Command(
      name = "signal",
      description = {
        "Send a signal to a run, without waiting for the run to handle it.",
        "The signal is durable and is delivered once."
      })
  static final class Signal extends SendCommand {
    @Override
    @Nullable String send(
        RaftoralClient cluster, String id, String name, String requestId, String json) {
      cluster.signal(id, name, requestId, json);
      return null;
    }
  }

  @Command(
      name = "update",
      description = {
        "Send an update to a run, and print the response.",
        "Exit code 1 if the workflow rejected the update, 4 on timeout. Repeat with the same --request-id to"
            + " keep waiting."
      })
  static final class Update extends SendCommand {
    @Override
    String send(RaftoralClient cluster, String id, String name, String requestId, String json) {
      return Json.shown(cluster.update(id, name, requestId, json));
    }
  }

  /** Sends the message, and returns an update's result or null for a signal. */
  abstract @Nullable String send(
      RaftoralClient cluster, String id, String name, String requestId, String json);

  @Override
  public Integer call() {
    String json = Json.argument("--value", value);
    String requestId = run.requestId();
    String answer;
    try (RaftoralClient cluster = client.connect()) {
      answer = send(run.of(cluster), id, name, requestId, json);
    }
    if (client.json()) {
      ObjectNode sent =
          Json.object().put("workflow", id).put("name", name).put("requestId", requestId);
      screen.line(
          Json.text(
              answer == null
                  ? sent.put("accepted", true)
                  : sent.set("answer", Json.payload(answer))));
    } else {
      screen.line(answer == null ? id + " was sent signal " + name : answer);
    }
    return ExitCode.OK;
  }
}
