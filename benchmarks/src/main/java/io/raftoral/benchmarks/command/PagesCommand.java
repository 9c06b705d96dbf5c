package io.raftoral.benchmarks.command;

import static io.raftoral.benchmarks.cluster.EngineCluster.ELECTION_TIMEOUT;
import static io.raftoral.benchmarks.command.ResultRow.HUNDREDTHS;
import static io.raftoral.benchmarks.command.ResultRow.TENTHS;
import static io.raftoral.benchmarks.command.ResultRow.WHOLE;

import io.raftoral.benchmarks.cluster.BulkStarter;
import io.raftoral.benchmarks.cluster.EngineCluster;
import io.raftoral.benchmarks.cluster.Orders;
import io.raftoral.benchmarks.cluster.Orders.Order;
import io.raftoral.benchmarks.cluster.Orders.Scenario;
import io.raftoral.benchmarks.cluster.StepWorkflows;
import io.raftoral.benchmarks.load.ClosedLoop;
import io.raftoral.benchmarks.load.FreePorts;
import io.raftoral.benchmarks.load.OpenPage;
import io.raftoral.benchmarks.load.OpenPage.View;
import io.raftoral.workflow.NodeStatus;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.ScheduleOptions;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.WorkflowType;
import java.io.IOException;
import java.io.OutputStream;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.HdrHistogram.Histogram;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Measures the console's search latency, and the effect of open pages on workflows. */
@Command(
    name = "pages",
    description = {
      "Fill a cluster with healthy and failing runs, then measure console list latency, and workflow"
          + " throughput with and without open console pages.",
      "",
      "With --stay, the consoles remain available afterwards, until Ctrl-C."
    })
final class PagesCommand extends InProcessCommand {
  private static final int CONCURRENT = 64;
  private static final int STEPS = 100;
  private static final int REQUESTS_PER_QUERY = 5;

  /** The warm-up before each measurement. */
  private static final double SETTLE_SECONDS = 0.5;

  private static final Scenario[] PROBLEMS = {
    Scenario.DECLINED,
    Scenario.RETRYING,
    Scenario.AWAITING_APPROVAL,
    Scenario.DECLINED,
    Scenario.RETRYING
  };

  @Option(
      names = "--runs",
      defaultValue = "100000",
      description = "Number of completed runs (default: ${DEFAULT-VALUE}).")
  private int runs;

  @Option(
      names = "--troubled",
      defaultValue = "50",
      description = "Number of runs with problems (default: ${DEFAULT-VALUE}).")
  private int troubled;

  @Option(
      names = "--pages",
      defaultValue = "5",
      description = "Number of open console pages (default: ${DEFAULT-VALUE}).")
  private int pages;

  @Option(
      names = "--rounds",
      defaultValue = "12",
      description =
          "Number of rounds, each with and without open pages; 0 for none (default: ${DEFAULT-VALUE}).")
  private int rounds;

  @Option(
      names = "--seconds",
      defaultValue = "3",
      description = "Duration of each measurement, in seconds (default: ${DEFAULT-VALUE}).")
  private int seconds;

  @Option(
      names = "--warm",
      defaultValue = "15",
      description = "Initial warm-up, in seconds (default: ${DEFAULT-VALUE}).")
  private int warmSeconds;

  @Option(
      names = "--pace",
      defaultValue = "0",
      description =
          "Target rate, in workflows of "
              + STEPS
              + " steps per second; 0 for unlimited (default: ${DEFAULT-VALUE}).")
  private int pace;

  @Option(names = "--stay", description = "Keep the cluster running after the measurements.")
  private boolean stay;

  private final Orders orders = new Orders();
  private final AtomicInteger numbers = new AtomicInteger();

  @Override
  int run() throws IOException, InterruptedException {
    checkRange("--runs", runs, 0, 10_000_000);
    checkRange("--troubled", troubled, 0, 10_000);
    checkRange("--pages", pages, 1, 50);
    checkRange("--rounds", rounds, 0, 100);
    printTitle(
        "The console of %d nodes in one JVM, with %,d runs".formatted(nodes(), runs + troubled));
    Path directory = freshDirectory();
    StepWorkflows steps = new StepWorkflows(256);
    try (EngineCluster cluster =
        EngineCluster.start(
            nodes(),
            ELECTION_TIMEOUT,
            directory,
            active -> {
              List<WorkflowType<?, ?>> types = new ArrayList<>(steps.all());
              types.add(orders.type(active));
              return types;
            },
            node -> node.console("127.0.0.1:" + FreePorts.next()))) {
      fill(cluster);
      List<String> consoles =
          cluster.client().clusterStatus(false).nodes().stream()
              .map(NodeStatus::console)
              .filter(Objects::nonNull)
              .toList();
      measureLists(consoles.getFirst());
      if (rounds > 0) {
        compare(cluster, steps.type(StepWorkflows.Kind.MIXED), consoles);
      }
      if (stay) {
        print("", "The consoles are at " + String.join(", ", consoles));
        new CountDownLatch(1).await();
      }
    }
    return 0;
  }

  private void fill(EngineCluster cluster) throws InterruptedException {
    RaftoralClient client = cluster.client();
    WorkflowType<Order, String> type = orders.type(() -> false);
    long startNanos = System.nanoTime();
    new BulkStarter<>(
            client,
            type,
            done -> {
              if (done % 50_000 == 0) {
                progress("ran %,d of %,d".formatted(done, runs));
              }
            })
        .runEach("order", runs, i -> new Order(i % 100_000, Scenario.FINE));
    double perSecond = runs / ((System.nanoTime() - startNanos) / 1e9);
    for (int i = 0; i < troubled; i++) {
      // One in ten diverges, which requires a follower.
      Scenario scenario =
          i % 10 == 9 && nodes() > 1 ? Scenario.DIVERGED : PROBLEMS[i % PROBLEMS.length];
      var _ = client.start(type, "trouble-" + i, new Order(1_000 + i, scenario));
    }
    client
        .schedules()
        .create(
            "nightly",
            ScheduleTiming.every(Duration.ofHours(24)),
            type.name(),
            "{\"cents\": 5, \"fate\": \"FINE\"}",
            ScheduleOptions.DEFAULT);
    if (runs > 0) {
      print("Filled with %,.0f runs per second.".formatted(perSecond), "");
    }
  }

  private void measureLists(String console) throws IOException {
    for (String query :
        List.of(
            "",
            "status=FAILED",
            "idPrefix=order-99",
            "type=order&status=COMPLETED&sort=-ended",
            "sort=id",
            "status=RUNNING&stuckSeconds=1",
            "where=cents>=99999")) {
      double[] ms = new double[REQUESTS_PER_QUERY];
      for (int i = 0; i < REQUESTS_PER_QUERY; i++) {
        long startNanos = System.nanoTime();
        try (var response =
            URI.create(console + "/api/v1/runs?limit=100&" + query.replace(">", "%3E"))
                .toURL()
                .openStream()) {
          var _ = response.transferTo(OutputStream.nullOutputStream());
        }
        ms[i] = (System.nanoTime() - startNanos) / 1e6;
      }
      double first = ms[0];
      Arrays.sort(ms);
      report(
          new ResultRow("list")
              .cell(" ".repeat(38) + "list", query.isEmpty() ? "all" : query)
              .field("runs", runs)
              .field("query", query)
              .add("first ms", "first_ms", TENTHS, first)
              .add("then ms", "median_ms", TENTHS, ms[REQUESTS_PER_QUERY / 2]));
    }
    print("");
  }

  /** The totals of all rounds, either with or without open pages. */
  private static final class Totals {
    private double steps;
    private double seconds;
    private double cpuMicros;
    private final Histogram latencies = new Histogram(3);

    void add(ClosedLoop.Outcome outcome) {
      latencies.add(outcome.latencies());
      steps += outcome.steps();
      seconds += outcome.usage().seconds();
      cpuMicros += outcome.usage().cpuNanos() / 1e3;
    }

    double perSecond() {
      return steps / seconds;
    }

    double cores() {
      return cpuMicros / 1e6 / seconds;
    }

    double millis(double percentile) {
      return latencies.getValueAtPercentile(percentile) / 1e6;
    }

    ResultRow row(String name) {
      return new ResultRow("pages")
          .cell("   workflows", name)
          .cell("steps/s", WHOLE, perSecond())
          .cell("cores", HUNDREDTHS, cores())
          .cell("p50 ms", TENTHS, millis(50))
          .cell("p99 ms", TENTHS, millis(99));
    }
  }

  /** Alternates between open and closed pages, so that machine drift affects both equally. */
  private void compare(
      EngineCluster cluster, WorkflowType<Integer, Integer> type, List<String> consoles)
      throws IOException, InterruptedException {
    progress("warming up");
    // Warm up the console's code too.
    List<OpenPage> first = open(consoles);
    var _ = load(cluster, type, warmSeconds);
    first.forEach(OpenPage::close);
    Totals withoutPages = new Totals();
    Totals withPages = new Totals();
    double[] ratios = new double[rounds];
    for (int i = 0; i < rounds; i++) {
      progress("round " + (i + 1) + " of " + rounds);
      // Alternate the order, because the second measurement runs on a larger state.
      ClosedLoop.Outcome closedOutcome = i % 2 == 0 ? load(cluster, type, seconds) : null;
      List<OpenPage> open = open(consoles);
      ClosedLoop.Outcome openOutcome = load(cluster, type, seconds);
      open.forEach(OpenPage::close);
      closedOutcome = closedOutcome == null ? load(cluster, type, seconds) : closedOutcome;
      withoutPages.add(closedOutcome);
      withPages.add(openOutcome);
      ratios[i] = openOutcome.stepsPerSecond() / closedOutcome.stepsPerSecond();
    }
    Arrays.sort(ratios);
    print(withoutPages.row("alone"));
    print(withPages.row("with " + pages + " pages"));
    print(
        "",
        String.format(
            "Throughput with open pages is %.3f times that without; the interquartile range of %d rounds is %.3f to %.3f.",
            withPages.perSecond() / withoutPages.perSecond(),
            rounds,
            ratios[rounds / 4],
            ratios[rounds - 1 - rounds / 4]));
    save(
        new ResultRow("pages")
            .json()
            .put("runs", runs)
            .put("pages", pages)
            .put("steps_per_s", withoutPages.perSecond())
            .put("steps_per_s_open", withPages.perSecond())
            .put("cores", withoutPages.cores())
            .put("cores_open", withPages.cores())
            .put("ratio", withPages.perSecond() / withoutPages.perSecond()));
  }

  private ClosedLoop.Outcome load(
      EngineCluster cluster, WorkflowType<Integer, Integer> type, double measuredSeconds)
      throws InterruptedException {
    RaftoralClient client = cluster.client();
    try (ExecutorService clients = Executors.newVirtualThreadPerTaskExecutor()) {
      Runnable workflow =
          () -> client.start(type, "steps-" + numbers.incrementAndGet(), STEPS).result();
      ClosedLoop loop = ClosedLoop.blocking(CONCURRENT, clients, workflow);
      return (pace == 0 ? loop : loop.pace(pace))
          .counting(cluster::activeCheckpoints)
          .run(SETTLE_SECONDS, measuredSeconds);
    }
  }

  /** Opens the overview, two run lists, a run's details and the schedules, in rotation. */
  private List<OpenPage> open(List<String> consoles) {
    String run = "steps-" + numbers.get();
    String topics = "topic=statistics&topic=batches";
    List<View> views =
        List.of(
            new View("topic=cluster&topic=statistics&topic=activity&topic=batches", 0, List.of()),
            new View(topics, 2_000, List.of("runs?limit=100")),
            new View(topics, 2_000, List.of("runs?limit=100&status=FAILED&sort=-ended")),
            new View(
                "topic=batches&run=" + run,
                500,
                List.of(
                    "runs/" + run + "?values=text&valueChars=20000",
                    "runs/" + run + "/replicas",
                    "runs/" + run + "/timeline")),
            new View(topics, 500, List.of("schedules?upcoming=1")));
    return IntStream.range(0, pages)
        .mapToObj(i -> new OpenPage(consoles.get(i % consoles.size()), views.get(i % views.size())))
        .toList();
  }
}
