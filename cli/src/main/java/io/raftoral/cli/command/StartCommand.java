package io.raftoral.cli.command;

import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.internal.client.RunTargets;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.TypeConversionException;
import tools.jackson.databind.node.ObjectNode;

/** The {@code workflow start} command. */
@Command(
    name = "start",
    description =
        "Start a workflow. Idempotent: an existing workflow ID refers to the existing run.")
final class StartCommand extends ClientCommand {
  @Parameters(
      index = "0",
      paramLabel = "TYPE",
      description = "The workflow type, for example order-fulfilment.")
  private String type = "";

  @Parameters(index = "1", paramLabel = "ID", description = "The workflow ID: any string.")
  private String id = "";

  @Option(
      names = "--input",
      required = true,
      paramLabel = "JSON",
      description = "The workflow's input; " + Json.SOURCES)
  private String input = "";

  @Option(
      names = "--run-timeout",
      paramLabel = "TIME",
      description = "Run timeout, for example 2h (default: none).")
  private @Nullable Duration runTimeout;

  @Option(
      names = "--delay",
      paramLabel = "TIME",
      description = "Start delay, for example 7d (default: none).")
  private Duration delay = Duration.ZERO;

  @Option(
      names = "--again",
      paramLabel = "WHEN",
      converter = IdReuseArgument.class,
      description =
          "ID reuse policy: whether to start a new run if the previous run with this ID has finished. One of"
              + " never, if-failed, if-ended (default: never).")
  private IdReuse idReuse = IdReuse.NEVER;

  @Option(
      names = "--signal",
      paramLabel = "NAME=JSON",
      description = "Signal-with-start: atomically send this signal to the new or existing run.")
  private @Nullable String signal;

  @Option(
      names = "--update",
      paramLabel = "NAME=JSON",
      description =
          "Update-with-start: atomically send this update to the new or existing run, and print its response."
              + " The run stays started if the update fails.")
  private @Nullable String update;

  @Option(
      names = "--request-id",
      paramLabel = "ID",
      description =
          "Idempotency key: a repeated request returns the same run and sends no second signal or update (default: a new ID).")
  private @Nullable String requestId;

  @Option(
      names = "--header",
      paramLabel = "NAME=TEXT",
      description =
          "A header that is propagated to the run and its child workflows, for example tenant=blue. May be repeated.")
  private Map<String, String> headers = Map.of();

  @Mixin private final QueueOptions queue = new QueueOptions();

  /** Reads the names of {@link IdReuse} as they are written on a command line. */
  static final class IdReuseArgument implements ITypeConverter<IdReuse> {
    @Override
    public IdReuse convert(String value) {
      try {
        return IdReuse.valueOf(value.toUpperCase(Locale.ROOT).replace('-', '_'));
      } catch (IllegalArgumentException e) {
        throw new TypeConversionException(
            "expected never, if-failed or if-ended, but got \"" + value + "\"");
      }
    }
  }

  private StartOptions options() {
    StartOptions options =
        StartOptions.DEFAULT
            .withTimeout(runTimeout)
            .withDelay(delay)
            .withIdReuse(idReuse)
            .withHeaders(headers);
    if (requestId == null && (signal != null || update != null || idReuse != IdReuse.NEVER)) {
      // The workflow ID does not deduplicate such a start, so CommandFailures must know this ID.
      requestId = UUID.randomUUID().toString();
    }
    if (requestId != null) {
      options = options.withRequestId(requestId);
    }
    QueueEntry entry = queue.entry();
    if (entry != null) {
      options = options.withQueue(entry);
    }
    if (signal == null) {
      return options;
    }
    Message message = Message.parse("--signal", signal);
    return options.withSignalJson(message.name(), message.json());
  }

  private record Message(String name, String json) {
    static Message parse(String option, String text) {
      int equals = text.indexOf('=');
      if (equals < 1) {
        throw new UsageException(
            option + " takes NAME=JSON, for example approve=true, but got \"" + text + "\"");
      }
      return new Message(
          text.substring(0, equals), Json.argument(option, text.substring(equals + 1)));
    }
  }

  @Override
  public Integer call() {
    String json = Json.argument("--input", input);
    ObjectNode report = Json.object().put("workflow", id).put("type", type).put("started", true);
    String text = id + " is started";
    try (RaftoralClient cluster = client.connect()) {
      if (update == null) {
        StartOptions options = options();
        if (!RunTargets.startsNewRun(cluster, id, () -> cluster.start(type, id, json, options))
            .orElse(true)) {
          report.put("started", false);
          text =
              id
                  + " already has a run, so none was started"
                  + (signal == null ? "" : "; the signal was sent to that run");
        }
      } else {
        Message message = Message.parse("--update", update);
        text =
            Json.shown(
                cluster
                    .with(options())
                    .startAndUpdate(type, id, json, message.name(), message.json()));
        report.set("answer", Json.payload(text));
      }
    }
    screen.line(client.json() ? Json.text(report) : text);
    return ExitCode.OK;
  }
}
