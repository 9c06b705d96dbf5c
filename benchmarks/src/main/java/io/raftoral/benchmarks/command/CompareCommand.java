package io.raftoral.benchmarks.command;

import io.raftoral.benchmarks.compare.ComparedOperation;
import io.raftoral.benchmarks.compare.Comparison;
import io.raftoral.benchmarks.compare.ComparisonReport;
import io.raftoral.benchmarks.compare.ReplicatedReport;
import io.raftoral.benchmarks.compare.ReplicatedTrial;
import io.raftoral.benchmarks.compare.RoundResult;
import io.raftoral.benchmarks.compare.SystemSetup;
import io.raftoral.benchmarks.compare.Trial;
import io.raftoral.benchmarks.compare.Trial.UnavailableException;
import io.raftoral.benchmarks.compare.TrialPlan;
import io.raftoral.benchmarks.compare.TrialProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/** Compares Raftoral with other systems. */
@Command(
    name = "compare",
    description = {
      "Run the same load on Raftoral and on other systems, one after the other, each in its own JVM with the same"
          + " flags. A system whose server is not installed is skipped, with instructions for installing it.",
      "",
      "Assignments: raftoral (the RaftServer API), raftoral-segments, raftoral-remote, aeron, sofajraft,"
          + " sofajraft-batched, ratis, microraft.",
      "Workflow steps: raftoral-assign, raftoral-effect, restate, dbos, temporal (the in-memory test server),"
          + " temporal-server.",
      "Enqueued workflows: raftoral-put, dbos-put. Enqueued and completed: raftoral-queue, dbos-queue.",
      "Transactional steps: raftoral-rows, dbos-rows.",
      "Five-step workflows: raftoral-five, raftoral-five-every-node, raftoral-five-segments,"
          + " raftoral-five-workers, restate-five, dbos-five, temporal-five,"
          + " temporal-five-workers.",
      "Order workflows: raftoral-orders, raftoral-orders-every-node, raftoral-orders-single,"
          + " raftoral-orders-remote, restate-orders, dbos-orders, dbos-orders-pool.",
      "With --replicated: raftoral, raftoral-every-node, restate, dbos.",
    })
final class CompareCommand extends MeasuringCommand {
  @Option(
      names = "--only",
      split = ",",
      paramLabel = "NAME",
      description = "Systems to run (default: all that are listed under Assignments).")
  private List<String> only = List.of();

  @Option(
      names = "--workflows",
      description = "Compare workflow steps and queues instead of assignments.")
  private boolean workflows;

  @Option(
      names = "--transactions",
      description =
          "Compare workflow steps that each commit an application row in PostgreSQL, and verify the row count.")
  private boolean transactions;

  @Option(
      names = "--five-steps",
      description = "Compare complete five-step workflows: throughput and latency.")
  private boolean fiveSteps;

  @Option(
      names = "--orders",
      description =
          "Compare typical application workflows: five steps with arguments, retries and a status.")
  private boolean orders;

  @Option(
      names = "--replicated",
      description =
          "Compare order workflows on three-node clusters, also with a slow disk and a killed node. Needs Linux, root, ip and cc.")
  private boolean replicated;

  @Option(
      names = "--rate",
      defaultValue = "20",
      description =
          "Orders per second while --replicated measures latency (default: ${DEFAULT-VALUE}).")
  private int rate;

  @Option(
      names = "--temporal",
      paramLabel = "FILE",
      description =
          "The Temporal CLI, which contains the development server (default: temporal on the PATH).")
  private @Nullable Path temporal;

  @Option(
      names = "--rounds",
      defaultValue = "3",
      description = "Trials per system (default: ${DEFAULT-VALUE}).")
  private int rounds;

  @Option(
      names = "--outstanding",
      split = ",",
      description =
          "Concurrent operations (default: 1,16,256,1024; --workflows: 16,256; --transactions, --five-steps and --orders:"
              + " 1,16,64).")
  private List<Integer> outstanding = List.of();

  @Option(
      names = "--value-bytes",
      defaultValue = "256",
      description = "Value size in bytes (default: ${DEFAULT-VALUE}).")
  private int valueBytes;

  @Option(
      names = "--seconds",
      defaultValue = "5",
      description = "Duration of each measurement, in seconds (default: ${DEFAULT-VALUE}).")
  private int seconds;

  @Option(
      names = "--warm",
      defaultValue = "2",
      description = "Warm-up before each measurement, in seconds (default: ${DEFAULT-VALUE}).")
  private int warmSeconds;

  @Option(
      names = "--prewarm",
      defaultValue = "30",
      description =
          "Duration of the cold measurement after startup, in seconds; 0 also skips waiting for the steady state (default: ${DEFAULT-VALUE}).")
  private int prewarmSeconds;

  @Option(
      names = "--max-warm",
      defaultValue = "240",
      description =
          "Measure after this many seconds even without a steady state (default: ${DEFAULT-VALUE}).")
  private int maxWarmSeconds;

  @Option(
      names = "--heap",
      defaultValue = "4g",
      description = "Heap size of each JVM (default: ${DEFAULT-VALUE}).")
  private String heap = "4g";

  @Override
  int run() throws IOException, InterruptedException {
    checkRange("--rounds", rounds, 1, 1_000);
    checkRange("--seconds", seconds, 1, 3_600);
    checkRange("--value-bytes", valueBytes, 16, 1 << 16);
    outstanding.forEach(each -> checkRange("--outstanding", each, 1, 32_768));
    if (temporal != null && !(Files.isRegularFile(temporal) && Files.isExecutable(temporal))) {
      throw usage("--temporal " + temporal + " is not an executable file");
    }
    if (replicated) {
      return compareReplicated();
    }
    List<RoundResult> results = measure();
    new ComparisonReport(results).tables().forEach(this::print);
    return results.isEmpty() ? 1 : 0;
  }

  private int compareReplicated() throws IOException, InterruptedException {
    ReplicatedReport report = new ReplicatedReport();
    measureReplicated(report);
    report.table().forEach(this::print);
    return report.isEmpty() ? 1 : 0;
  }

  private void measureReplicated(ReplicatedReport report) throws IOException, InterruptedException {
    checkRange("--rate", rate, 2, 10_000);
    if (workflows || transactions || fiveSteps || valueBytes != 256 || !outstanding.isEmpty()) {
      throw usage(
          "--replicated has a fixed load: synced orders of 256 bytes, from 64 and 256 callers");
    }
    List<SystemSetup> systems = new ArrayList<>(ReplicatedTrial.SYSTEMS);
    systems.removeIf(each -> !only.isEmpty() && !only.contains(each.name()));
    if (systems.size() < only.size()) {
      throw usage(
          "--only: with --replicated, valid systems are raftoral, raftoral-every-node, restate, dbos");
    }
    printTitle("Order workflows on three nodes, with a round trip of 2 ms");
    TrialProcess trials = new TrialProcess(root(), heap, List.of());
    Reporter reporter = new Reporter(systems.size());
    for (int round = 1; round <= rounds; round++) {
      for (SystemSetup system : systems) {
        reporter.trialStarted(round, system);
        try {
          for (String line : trials.runReplicated(system, replicatedPlan(system), rate)) {
            Optional<ObjectNode> window = ReplicatedReport.parse(system, line);
            if (window.isPresent()) {
              report.add(window.get());
              save(window.get());
            } else {
              print(system.title() + ": " + ReplicatedReport.describe(line));
            }
          }
        } catch (UnavailableException e) {
          reporter.skipped(system, String.valueOf(e.getMessage()));
        }
      }
      Collections.rotate(systems, -1);
    }
  }

  private TrialPlan replicatedPlan(SystemSetup system) throws IOException {
    return new TrialPlan(
        system.variant(),
        freshDirectory().toAbsolutePath(),
        valueBytes,
        5,
        false,
        prewarmSeconds,
        maxWarmSeconds,
        warmSeconds,
        seconds,
        64);
  }

  private List<RoundResult> measure() throws IOException, InterruptedException {
    List<SystemSetup> systems = systems();
    ComparedOperation operation = systems.getFirst().operation();
    List<Integer> loads = outstanding.isEmpty() ? loads(operation) : outstanding;
    Comparison.Load load =
        new Comparison.Load(
            valueBytes, prewarmSeconds, maxWarmSeconds, warmSeconds, seconds, loads);
    String titles =
        systems.stream()
            .map(each -> each.operation().title())
            .distinct()
            .collect(Collectors.joining(", "));
    printTitle(
        "%s with values of %d bytes, rounds: %d, heap %s for each JVM"
            .formatted(titles, valueBytes, rounds, heap));

    Reporter reporter = new Reporter(systems.size());
    List<String> properties =
        temporal == null
            ? List.of()
            : List.of("-D" + Trial.TEMPORAL_PROPERTY + "=" + temporal.toAbsolutePath());
    new Comparison(new TrialProcess(root(), heap, properties), parentDirectory(), reporter)
        .run(systems, load, rounds);
    return reporter.results;
  }

  private static List<Integer> loads(ComparedOperation operation) {
    return switch (operation) {
      case ASSIGNMENTS -> List.of(1, 16, 256, 1024);
      case STEPS, PUTS, QUEUED -> List.of(16, 256);
      case ROWS, FIVE_STEPS, ORDERS -> List.of(1, 16, 64);
    };
  }

  private List<SystemSetup> systems() {
    try {
      List<SystemSetup> selectedSystems = only.stream().map(SystemSetup::named).toList();
      if (selectedSystems.stream()
          .anyMatch(each -> !each.operation().canRunWith(selectedSystems.getFirst().operation()))) {
        throw usage(
            "--only names systems that do different things: choose assignments, workflow steps, transactional steps,"
                + " five-step workflows or order workflows");
      }
      if (workflows && transactions) {
        throw usage("--workflows and --transactions compare different things: give one of them");
      }
      if (fiveSteps && (workflows || transactions)) {
        throw usage("--five-steps cannot be combined with --workflows or --transactions");
      }
      if (orders && (fiveSteps || workflows || transactions)) {
        throw usage("--orders cannot be combined with --five-steps, --workflows or --transactions");
      }
      ComparedOperation operation = selectedOperation();
      return selectedSystems.isEmpty()
          ? SystemSetup.ALL.stream().filter(each -> each.operation().canRunWith(operation)).toList()
          : selectedSystems;
    } catch (IllegalArgumentException e) {
      throw usage("--only: " + e.getMessage());
    }
  }

  private ComparedOperation selectedOperation() {
    if (orders || fiveSteps) {
      return orders ? ComparedOperation.ORDERS : ComparedOperation.FIVE_STEPS;
    }
    return workflows
        ? ComparedOperation.STEPS
        : transactions ? ComparedOperation.ROWS : ComparedOperation.ASSIGNMENTS;
  }

  private final class Reporter implements Comparison.Listener {
    private final List<RoundResult> results = new ArrayList<>();
    private final int trials;
    private int startedTrials;

    Reporter(int systems) {
      trials = systems * rounds;
    }

    @Override
    public void trialStarted(int round, SystemSetup system) {
      progress(
          "round %d of %d, trial %d of %d: %s"
              .formatted(round, rounds, ++startedTrials, trials, system.title()));
    }

    @Override
    public void measured(RoundResult result) throws IOException {
      results.add(result);
      ObjectNode json = JsonMapper.shared().valueToTree(result.figures());
      save(json.put("system", result.system().name()).put("benchmark", "compare"));
    }

    @Override
    public void skipped(SystemSetup system, String reason) {
      print(system.title() + " is skipped: " + reason);
    }
  }
}
