package io.raftoral.benchmarks.command;

import io.raftoral.benchmarks.cluster.Crowd;
import io.raftoral.benchmarks.cluster.EngineCluster;
import io.raftoral.benchmarks.cluster.StepWorkflows;
import io.raftoral.benchmarks.load.ScratchDirectories;
import io.raftoral.benchmarks.load.StatusLine;
import io.raftoral.benchmarks.load.TextTable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.Histogram;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** How long work stands still when the leader dies. */
@Command(
    name = "failover",
    mixinStandardHelpOptions = true,
    description = {
      "Measure failover time: repeatedly kill the leader under load, and time until another node applies a checkpoint.",
      "The nodes share one JVM, and the leader owns all workflows. For separate processes with distributed"
          + " owners, see bench outages."
    })
final class FailoverCommand implements Callable<Integer> {
  private static final int VALUE_BYTES = 256;
  private static final int SLEEP_HOURS = 1_000;
  private static final String RUN = EngineCluster.TRACKED + "run";

  @Mixin private ClusterOptions common = new ClusterOptions();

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
  public Integer call() throws IOException, InterruptedException {
    common.checked("--nodes", common.nodes(), 3, 9);
    common.checked("--kills", kills, 1, 10_000);
    common.checked("--election-timeout-ms", electionTimeoutMs, 100, 60_000);
    common.checked("--settle-ms", settleMs, 0, 600_000);
    histories.forEach(each -> common.checked("--history", each, 1, 900_000));
    open.forEach(each -> common.checked("--open", each, 0, 900_000));
    common.introduce(
        "Time from killing the leader to the next checkpoint, "
            + common.nodes()
            + " nodes in one JVM, election timeout "
            + electionTimeoutMs
            + " ms, kills per series: "
            + kills);
    TextTable table =
        new TextTable(
            8,
            "history",
            "open",
            "min ms",
            "p50 ms",
            "p99 ms",
            "max ms",
            "resume p50 ms",
            "resume max ms");
    common.print(table.header());
    for (int each : histories) {
      series(table, each, open.getFirst());
    }
    for (int each : open.subList(1, open.size())) {
      series(table, histories.getFirst(), each);
    }
    common.print("");
    common.print(
        "The first follower by rank campaigns after 1.04 election timeouts without a heartbeat; resume: from the"
            + " new leader being active to its first checkpoint.");
    return 0;
  }

  private void series(TextTable table, int history, int sleepers)
      throws IOException, InterruptedException {
    StatusLine progress = common.progress();
    StepWorkflows workflows = new StepWorkflows(VALUE_BYTES);
    Path directory = common.newDirectory();
    Histogram millis = new Histogram(TimeUnit.MINUTES.toMillis(5), 3);
    Histogram resuming = new Histogram(TimeUnit.MINUTES.toMicros(5), 3);
    try (EngineCluster cluster =
        EngineCluster.start(
            common.nodes(), Duration.ofMillis(electionTimeoutMs), directory, workflows.all())) {
      progress.now("history " + history + ", open " + sleepers + ": preparing");
      new Crowd<>(
              cluster.client(),
              workflows.sleeper(),
              started ->
                  progress.now("history " + history + ": opened " + started + " of " + sleepers))
          .start("sleeper", sleepers, SLEEP_HOURS);
      cluster.client().start(workflows.ticker(), RUN, history);
      cluster.awaitLength(RUN, history);
      for (int i = 1; i <= kills; i++) {
        progress.now("history " + history + ", open " + sleepers + ": kill " + i + " of " + kills);
        EngineCluster.Kill kill = cluster.killActive();
        EngineCluster.Resumption resumption = cluster.awaitCheckpoint();
        millis.recordValue(
            TimeUnit.NANOSECONDS.toMillis(resumption.checkpointNanos() - kill.nanos()));
        resuming.recordValue(
            Math.max(
                0,
                TimeUnit.NANOSECONDS.toMicros(
                    resumption.checkpointNanos() - resumption.activeNanos())));
        cluster.startNode(kill.node());
        cluster.awaitCaughtUp(kill.node());
        Thread.sleep(settleMs);
      }
      cluster.kill();
    } finally {
      ScratchDirectories.delete(directory);
    }
    progress.clear();
    report(table, history, sleepers, millis, resuming);
  }

  private void report(
      TextTable table, int history, int sleepers, Histogram millis, Histogram resuming)
      throws IOException {
    common.print(
        table.row(
            CommonOptions.count(history),
            CommonOptions.count(sleepers),
            CommonOptions.count(millis.getMinValue()),
            CommonOptions.count(millis.getValueAtPercentile(50)),
            CommonOptions.count(millis.getValueAtPercentile(99)),
            CommonOptions.count(millis.getMaxValue()),
            CommonOptions.tenths(resuming.getValueAtPercentile(50) / 1e3),
            CommonOptions.tenths(resuming.getMaxValue() / 1e3)));
    common.record(
        CommonOptions.figures("failover")
            .put("nodes", common.nodes())
            .put("history", history)
            .put("open", sleepers)
            .put("kills", kills)
            .put("election_timeout_ms", electionTimeoutMs)
            .put("min_ms", millis.getMinValue())
            .put("p50_ms", millis.getValueAtPercentile(50))
            .put("p99_ms", millis.getValueAtPercentile(99))
            .put("max_ms", millis.getMaxValue())
            .put("resume_p50_ms", resuming.getValueAtPercentile(50) / 1e3)
            .put("resume_max_ms", resuming.getMaxValue() / 1e3));
  }
}
