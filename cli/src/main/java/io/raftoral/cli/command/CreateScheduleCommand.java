package io.raftoral.cli.command;

import io.raftoral.workflow.OverlapPolicy;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.ScheduleDescription;
import io.raftoral.workflow.ScheduleOptions;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.Schedules;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.TypeConversionException;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/** The {@code schedule create} command. */
@Command(
    name = "create",
    description = {
      "Create a schedule with --cron or --every. Creating an identical schedule again has no effect.",
      "Each occurrence starts one run, for example report@2027-01-31T05:00:00Z for the schedule report."
    })
final class CreateScheduleCommand extends ClientCommand {
  private static final String DEFAULT_ZONE = "UTC";
  private static final int SHOWN_TIMES = 3;

  @Parameters(index = "0", paramLabel = "ID", description = "The schedule ID: any string.")
  private String id = "";

  @Option(
      names = "--type",
      required = true,
      paramLabel = "TYPE",
      description = "The workflow type to start, for example order-fulfilment.")
  private String type = "";

  @Option(
      names = "--input",
      paramLabel = "JSON",
      description = "The input of each run (default: ${DEFAULT-VALUE}); " + Json.SOURCES)
  private String input = "null";

  @Option(
      names = "--cron",
      paramLabel = "EXPR",
      description = {
        "Cron expression: minute, hour, day of month, month and day of week, or a macro such as @daily.",
        "\"30 6 * * MON-FRI\" is 06:30 on weekdays, L is the last day of the month, and MON#1 its first Monday.",
        "Six fields begin with the second, as in Spring and Quartz."
      })
  private @Nullable String cron;

  @Option(
      names = "--zone",
      paramLabel = "ZONE",
      description =
          "Time zone of --cron, for example Europe/Paris (default: " + DEFAULT_ZONE + ").")
  private @Nullable String zone;

  @Option(
      names = "--every",
      paramLabel = "TIME",
      description =
          "Fixed interval, at least 1s, counted from --start. Without that, 1h is every hour on the hour, and 24h is midnight UTC.")
  private @Nullable Duration every;

  @Option(
      names = "--start",
      paramLabel = "TIME",
      description =
          "No occurrences before this time, for example 2027-01-04T09:00:00+01:00, or now (default: none).")
  private @Nullable String start;

  @Option(
      names = "--end",
      paramLabel = "TIME",
      description = "No occurrences from this time on, in the same format (default: none).")
  private @Nullable String end;

  @Option(
      names = "--overlap",
      paramLabel = "POLICY",
      converter = OverlapArgument.class,
      description = {
        "Overlap policy, applied when the previous run is still open (default: wait):",
        "wait             start the run later; missed occurrences share one unless the workflow reads dueTime()",
        "skip             skip this occurrence",
        "allow            start a concurrent run",
        "buffer-one       buffer at most one occurrence, and start it when the previous run finishes",
        "buffer-all       buffer every occurrence, and run them sequentially",
        "cancel-other     cancel the previous run, then start the new one",
        "terminate-other  terminate the previous run, then start the new one"
      })
  private OverlapPolicy overlap = ScheduleOptions.DEFAULT.overlap();

  @Option(
      names = "--catch-up",
      paramLabel = "TIME",
      description =
          "Catch-up window: occurrences missed during an outage still run if they are at most this late (default: unlimited).")
  private Duration catchUp = ScheduleOptions.DEFAULT.catchUp();

  @Option(
      names = "--run-timeout",
      paramLabel = "TIME",
      description = "Timeout of each run, for example 2h (default: none).")
  private @Nullable Duration runTimeout;

  @Option(
      names = "--header",
      paramLabel = "NAME=TEXT",
      description = "A header for each run, as in workflow start. May be repeated.")
  private Map<String, String> headers = Map.of();

  @Option(
      names = "--replace",
      description =
          "Replace an existing schedule with this ID. Its paused state and counters are kept.")
  private boolean replace;

  @Mixin private final QueueOptions queue = new QueueOptions();

  @Mixin private final RevisionOption revision = new RevisionOption();

  /** Parses an overlap policy, written as {@code buffer-one} or {@code BUFFER_ONE}. */
  static final class OverlapArgument implements ITypeConverter<OverlapPolicy> {
    @Override
    public OverlapPolicy convert(String text) {
      return Stream.of(OverlapPolicy.values())
          .filter(policy -> policy.name().equalsIgnoreCase(text.replace('-', '_')))
          .findFirst()
          .orElseThrow(() ->
              new TypeConversionException(
                  "\""
                      + text
                      + "\" is not one of "
                      + Stream.of(OverlapPolicy.values())
                          .map(ScheduleRows::overlap)
                          .collect(Collectors.joining(", "))));
    }
  }

  @Override
  public Integer call() {
    ScheduleTiming timing = timing();
    String json = Json.argument("--input", input);
    String previousDescription = "";
    ScheduleOptions options =
        new ScheduleOptions(
            overlap,
            catchUp,
            headers,
            queue.entry(),
            runTimeout,
            time("--start", start),
            time("--end", end));
    List<Instant> upcoming = List.of();
    String next;
    try (RaftoralClient cluster = client.connect()) {
      if (replace) {
        previousDescription = describeExisting(cluster.schedules());
        revision.of(cluster.schedules()).put(id, timing, type, json, options);
      } else {
        revision.of(cluster.schedules()).create(id, timing, type, json, options);
      }
      try {
        ScheduleDescription saved = cluster.schedules().describe(id);
        upcoming = saved.upcoming(SHOWN_TIMES);
        next =
            upcoming.isEmpty()
                ? ScheduleRows.next(saved)
                : upcoming.stream().map(Times::seconds).collect(Collectors.joining(", "));
      } catch (RaftoralException unreadable) {
        // The schedule is saved, so the command has succeeded.
        next = "unknown, because " + unreadable.getMessage();
      }
    }
    if (client.json()) {
      ObjectNode result =
          Json.object()
              .put("schedule", id)
              .put("type", type)
              .put(replace ? "accepted" : "created", true);
      ArrayNode times = result.putArray("upcoming");
      upcoming.forEach(time -> times.add(time.toString()));
      screen.line(Json.text(result));
    } else {
      screen.line(
          id
              + (replace ? " is saved: " : " is created: ")
              + type
              + (json.equals("null") ? " without input, " : ", ")
              + ScheduleRows.timing(timing, options)
              + previousDescription);
      screen.line("next: " + next);
    }
    return ExitCode.OK;
  }

  /** Unlike other options, these take no duration: those mean a time in the past. */
  private static @Nullable Instant time(String option, @Nullable String text) {
    if (text == null) {
      return null;
    }
    try {
      return text.equals("now")
          ? Instant.now().truncatedTo(ChronoUnit.SECONDS)
          : Instant.parse(text);
    } catch (DateTimeParseException malformed) {
      throw new UsageException(
          option
              + ": \""
              + text
              + "\" is not a valid time; use for example 2027-01-04T09:00:00+01:00, or now");
    }
  }

  /**
   * Describes the schedule that is being replaced, so that the user notices an overwritten
   * concurrent change.
   */
  private String describeExisting(Schedules schedules) {
    if (schedules.list().stream().noneMatch(each -> each.id().equals(id))) {
      return "";
    }
    ScheduleDescription existing = schedules.describe(id);
    return "; previously: "
        + existing.type()
        + ", "
        + ScheduleRows.timing(existing.timing(), existing.options())
        + ", with input "
        + existing.input();
  }

  private ScheduleTiming timing() {
    if (cron != null && every == null) {
      return new ScheduleTiming.Cron(cron, zone == null ? DEFAULT_ZONE : zone);
    }
    if (every == null || cron != null) {
      throw new UsageException("specify either --cron \"0 6 * * *\" or --every 1h");
    }
    if (zone != null) {
      throw new UsageException(
          "--zone requires --cron: --every intervals are aligned to --start, or to midnight UTC");
    }
    return ScheduleTiming.every(every);
  }
}
