package io.raftoral.cli.command;

import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.StartOptions;
import java.io.IOException;
import java.time.Duration;
import java.util.Locale;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** The {@code workflow load} command. */
@Command(
    name = "load",
    description = {
      "Measure throughput and latency by starting real runs, with real side effects.",
      "Needs --count or --duration. Exit code 1 unless every start was made and succeeded."
    },
    footer = {
      "%nAn input line or a pipe can have 16 MiB. The command ends if the first start fails,"
          + " and counts later errors. Ctrl-C prints the report at once, and exits with 130."
          + " Find open runs with 'workflow list --id-prefix PREFIX --status RUNNING'.",
      "%nFields of the report:",
      "  attempted, succeeded  Starts sent; runs completed, or accepted with --start-only",
      "  errors                Counts by final status or refusal code. A run that is",
      "                        STILL_RUNNING or OUTCOME_UNKNOWN may complete later",
      "  delayed, missed       Starts that waited for --concurrency; those never sent",
      "  fellBehind            Whether latency kept growing, as --rate exceeds capacity",
      "  outstanding           Runs still awaited when Ctrl-C interrupted the load",
      "  seconds, perSecond    Time until the last outcome; successes per second",
      "  latencyMs             p50, p90, p99 and max of successes and timeouts"
    })
final class LoadCommand extends ClientCommand {
  @Parameters(index = "0", paramLabel = "TYPE", description = "The workflow type.")
  private String type = "";

  @Option(
      names = "--input",
      required = true,
      paramLabel = "JSON",
      description = "The inputs, one per line, which are used in turn; " + Json.SOURCES)
  private String input = "";

  @Option(names = "--count", paramLabel = "N", description = "Start at most this many runs.")
  private @Nullable Long count;

  @Option(names = "--duration", paramLabel = "TIME", description = "Start runs for this long.")
  private @Nullable Duration duration;

  @Option(
      names = "--rate",
      paramLabel = "N",
      description = "Starts per second (default: a run starts whenever another has finished).")
  private @Nullable Double rate;

  @Option(
      names = "--concurrency",
      paramLabel = "N",
      description = "The limit on outstanding runs (default: 1, or 1000 with --rate).")
  private @Nullable Integer concurrency;

  @Option(names = "--start-only", description = "Wait for the accepted start, not for the result.")
  private boolean startOnly;

  @Option(
      names = "--run-timeout",
      paramLabel = "TIME",
      description = "Run timeout (default: none). A result is awaited for this plus --timeout.")
  private @Nullable Duration runTimeout;

  @Override
  public Integer call() {
    LoadGenerator generator = generator();
    StartOptions options = StartOptions.DEFAULT.withTimeout(runTimeout);
    String idPrefix = "load-" + UUID.randomUUID().toString().substring(24) + "-";
    try (JsonLines inputs = new JsonLines(input);
        RaftoralClient cluster = client.connect().with(options)) {
      // An outstanding run holds its input as a string, as bytes and as a request.
      long capacity = Math.max(1, Runtime.getRuntime().maxMemory() / 8 / inputs.longestLine());
      require(
          Math.min(generator.count(), generator.concurrency()) <= capacity,
          "the inputs are too large for the heap: use at most --concurrency " + capacity);
      openConnection(cluster, idPrefix);
      screen
          .err()
          .printf("Starting real runs of %s, with IDs that begin with %s%n", type, idPrefix);
      screen.err().flush();
      return measure(generator, idPrefix, inputs, cluster);
    }
  }

  private LoadGenerator generator() {
    require(count != null || duration != null, "give --count or --duration, to limit the load");
    require(count == null || count > 0, "--count must be at least 1");
    require(duration == null || duration.isPositive(), "--duration must be positive");
    require(rate == null || (rate > 0 && rate <= 1e6), "--rate must be above 0, up to 1000000");
    int limit = Objects.requireNonNullElse(concurrency, rate == null ? 1 : 1_000);
    require(limit >= 1 && limit <= 100_000, "--concurrency must be from 1 to 100000");
    return new LoadGenerator(
        count == null ? Long.MAX_VALUE : count,
        duration == null ? Long.MAX_VALUE : TimeUnit.NANOSECONDS.convert(duration),
        rate == null ? 0 : rate,
        limit);
  }

  private static void require(boolean condition, String message) {
    if (!condition) {
      throw new UsageException(message);
    }
  }

  /** Sends a read, so that connecting does not count as the latency of the first runs. */
  private static void openConnection(RaftoralClient cluster, String unusedId) {
    try {
      var _ = cluster.describe(unusedId);
    } catch (RefusedException e) {
      if (e.retryable()) {
        throw e;
      }
    }
  }

  private int measure(
      LoadGenerator generator, String idPrefix, JsonLines inputs, RaftoralClient cluster) {
    Thread main = Thread.currentThread();
    CompletableFuture<Boolean> reported = new CompletableFuture<>();
    // After Ctrl-C, the JVM exits as soon as this hook returns.
    Thread hook =
        new Thread(() -> {
          main.interrupt();
          reported.completeOnTimeout(false, 5, TimeUnit.SECONDS).join();
        });
    Runtime.getRuntime().addShutdownHook(hook);
    ObjectNode report = Json.object().put("type", type).put("idPrefix", idPrefix);
    LoadStatistics statistics = new LoadStatistics(screen);
    try (var timer = Executors.newSingleThreadScheduledExecutor()) {
      int period = screen.interactive() ? 1 : 10;
      var _ =
          timer.scheduleAtFixedRate(statistics::printProgress, period, period, TimeUnit.SECONDS);
      boolean interrupted = false;
      try {
        generator.run(idPrefix, inputs, (id, json) -> start(cluster, id, json), statistics);
      } catch (InterruptedException | IOException | RuntimeException e) {
        // The client reports an interrupt with an exception of its own.
        interrupted = e instanceof InterruptedException || Thread.interrupted();
        if (!interrupted) {
          throw e instanceof RuntimeException known ? known : new UsageException("--input: " + e);
        }
      }
      boolean succeeded = statistics.finish(report.put("interrupted", interrupted));
      report.put("fellBehind", rate != null && statistics.isLatencyGrowing());
      print(report, generator);
      return succeeded && !interrupted ? ExitCode.OK : ExitCode.FAILED;
    } finally {
      reported.complete(true);
      try {
        Runtime.getRuntime().removeShutdownHook(hook);
      } catch (IllegalStateException _) {
        // The JVM is already exiting.
      }
    }
  }

  private Runnable start(RaftoralClient cluster, String id, String json) {
    var run = cluster.start(type, id, json, StartOptions.DEFAULT);
    Duration wait = runTimeout == null ? client.timeout() : client.timeout().plus(runTimeout);
    return startOnly ? () -> {} : () -> run.result(wait);
  }

  private void print(ObjectNode report, LoadGenerator generator) {
    if (client.json()) {
      screen.line(Json.text(report));
      return;
    }
    DetailTable table = new DetailTable();
    table.add("succeeded", report.path("succeeded") + " of " + report.path("attempted"));
    table.add("errors", list(report.path("errors"), "%s %.0f"));
    String limit = " starts, because of --concurrency " + generator.concurrency();
    addCount(table, report, "delayed", limit);
    addCount(table, report, "missed", " starts were due, but not made before the end");
    addCount(table, report, "outstanding", " runs were not awaited, and may continue");
    table.add(
        "throughput",
        String.format(
            Locale.ROOT,
            "%.1f per second, over %.1f s",
            report.path("perSecond").asDouble(),
            report.path("seconds").asDouble()));
    if (report.path("fellBehind").asBoolean()) {
      table.add(
          "fell behind",
          "latency kept growing, because runs finished more slowly than --rate started them");
    }
    table.add(
        startOnly ? "start latency" : "result latency",
        list(report.path("latencyMs"), "%s %.1f ms"));
    table.add("ID prefix", report.path("idPrefix").asString());
    table.print(screen);
  }

  private static void addCount(DetailTable table, JsonNode report, String name, String meaning) {
    if (report.path(name).asLong() > 0) {
      table.add(name, report.path(name) + meaning);
    }
  }

  private static String list(JsonNode numbers, String format) {
    return numbers.isEmpty()
        ? "none"
        : numbers
            .propertyStream()
            .map(each ->
                String.format(Locale.ROOT, format, each.getKey(), each.getValue().asDouble()))
            .collect(Collectors.joining(", "));
  }
}
