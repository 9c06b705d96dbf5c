package io.raftoral.benchmarks.command;

import static io.raftoral.benchmarks.command.ResultRow.TENTHS;
import static io.raftoral.benchmarks.command.ResultRow.WHOLE;

import io.raftoral.benchmarks.cluster.BulkStarter;
import io.raftoral.benchmarks.cluster.EngineCluster;
import io.raftoral.benchmarks.cluster.StepWorkflows;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.Histogram;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Measures how long workflows stall when the leader is killed. */
@Command(
    name = "failover",
    description = {
      "Measure failover time: repeatedly kill the leader under load, and time until another node applies a checkpoint.",
      "The nodes share one JVM, and the leader owns all workflows. For separate processes with distributed"
          + " owners, see bench outages."
    })
final class FailoverCommand extends InProcessCommand {
  private static final int VALUE_BYTES = 256;
  private static final int SLEEP_HOURS = 1_000;
  private static final String RUN = EngineCluster.TRACKED + "run";

  @Option(
      names = "--history",
      split = ",",
      defaultValue = "10,1000,100000",
      description =
          "Journal length of the measured workflow, in checkpoints; one series per value (default: ${DEFAULT-VALUE}).")
  private List<Integer> histories = List.of();

  @Option(
      names = "--open",
      split = ",",
      defaultValue = "1,1000,100000",
      description =
          "Number of additional sleeping workflows; one series per value (default: ${DEFAULT-VALUE}).")
  private List<Integer> open = List.of();

  @Option(
      names = "--kills",
      defaultValue = "20",
      description = "Kills per series (default: ${DEFAULT-VALUE}).")
  private int kills;

  @Option(
      names = "--election-timeout-ms",
      defaultValue = "500",
      description =
          "Election timeout. Followers campaign by rank: the first after 1.04 timeouts, each further one 0.08"
              + " timeouts later (default: ${DEFAULT-VALUE}).")
  private int electionTimeoutMs;

  @Option(
      names = "--settle-ms",
      defaultValue = "1000",
      description =
          "Delay between a node's restart and the next kill, during which it replays its journals (default:"
              + " ${DEFAULT-VALUE}).")
  private int settleMs;

  @Override
  int run() throws IOException, InterruptedException {
    checkRange("--nodes", nodes(), 3, 9);
    checkRange("--kills", kills, 1, 10_000);
    checkRange("--election-timeout-ms", electionTimeoutMs, 100, 60_000);
    checkRange("--settle-ms", settleMs, 0, 600_000);
    histories.forEach(each -> checkRange("--history", each, 1, 900_000));
    open.forEach(each -> checkRange("--open", each, 0, 900_000));
    printTitle(
        "Time from killing the leader to the next checkpoint, %d nodes in one JVM, election timeout %d ms, kills per series: %d"
            .formatted(nodes(), electionTimeoutMs, kills));
    for (int each : histories) {
      measureSeries(each, open.getFirst());
    }
    for (int each : open.subList(1, open.size())) {
      measureSeries(histories.getFirst(), each);
    }
    print(
        "",
        "The first follower by rank campaigns after 1.04 election timeouts without a heartbeat; resume: from the"
            + " new leader being active to its first checkpoint.");
    return 0;
  }

  private void measureSeries(int history, int sleepers) throws IOException, InterruptedException {
    StepWorkflows workflows = new StepWorkflows(VALUE_BYTES);
    Path directory = freshDirectory();
    Histogram failoverMillis = new Histogram(TimeUnit.MINUTES.toMillis(5), 3);
    Histogram resumeMicros = new Histogram(TimeUnit.MINUTES.toMicros(5), 3);
    try (EngineCluster cluster =
        EngineCluster.start(
            nodes(), Duration.ofMillis(electionTimeoutMs), directory, workflows.all())) {
      progress("history " + history + ", open " + sleepers + ": preparing");
      new BulkStarter<>(
              cluster.client(),
              workflows.sleeper(),
              started -> progress("history " + history + ": opened " + started + " of " + sleepers))
          .start("sleeper", sleepers, SLEEP_HOURS);
      cluster.client().start(workflows.ticker(), RUN, history);
      cluster.awaitLength(RUN, history);
      for (int i = 1; i <= kills; i++) {
        progress("history " + history + ", open " + sleepers + ": kill " + i + " of " + kills);
        EngineCluster.Kill kill = cluster.killActive();
        EngineCluster.Resumption resumption = cluster.awaitCheckpoint();
        long resumedNanos = resumption.checkpointNanos();
        failoverMillis.recordValue((resumedNanos - kill.nanos()) / 1_000_000);
        resumeMicros.recordValue(Math.max(0, (resumedNanos - resumption.activeNanos()) / 1_000));
        cluster.restart(kill.node());
        Thread.sleep(settleMs);
      }
      cluster.kill();
    }

    report(
        result("failover")
            .add("history", "history", WHOLE, history)
            .add("open", "open", WHOLE, sleepers)
            .field("kills", kills)
            .field("election_timeout_ms", electionTimeoutMs)
            .add("min ms", "min_ms", WHOLE, failoverMillis.getMinValue())
            .add("p50 ms", "p50_ms", WHOLE, failoverMillis.getValueAtPercentile(50))
            .add("p99 ms", "p99_ms", WHOLE, failoverMillis.getValueAtPercentile(99))
            .add("max ms", "max_ms", WHOLE, failoverMillis.getMaxValue())
            .add(
                "resume p50 ms",
                "resume_p50_ms",
                TENTHS,
                resumeMicros.getValueAtPercentile(50) / 1e3)
            .add("resume max ms", "resume_max_ms", TENTHS, resumeMicros.getMaxValue() / 1e3));
  }
}
