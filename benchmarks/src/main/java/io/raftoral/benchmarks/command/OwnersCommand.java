package io.raftoral.benchmarks.command;

import static io.raftoral.benchmarks.command.ResultRow.HUNDREDTHS;
import static io.raftoral.benchmarks.command.ResultRow.WHOLE;
import static io.raftoral.benchmarks.load.ClusterProcesses.NAMES;

import io.raftoral.benchmarks.cluster.CpuLoadBaseline;
import io.raftoral.benchmarks.cluster.CpuLoadCluster;
import io.raftoral.benchmarks.cluster.CpuLoadCluster.Latencies;
import io.raftoral.benchmarks.cluster.CpuLoadCluster.Throughput;
import io.raftoral.benchmarks.cluster.CpuLoadNode;
import io.raftoral.benchmarks.cluster.CpuLoadNode.Work;
import io.raftoral.workflow.Owners;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.Histogram;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Measures the throughput gain and latency cost of making every node an owner. */
@Command(
    name = "owners",
    description = {
      "Compare side effect throughput with the leader as the only owner and with every node as an owner,"
          + " on three processes with equal CPU quotas.",
      "Then measure the latency of sequential side effects without a quota: leader only, owned by a"
          + " follower, and owned by the leader.",
      "Requires Linux and permission to create cgroups."
    })
final class OwnersCommand extends MeasuringCommand {
  /** The number of side effects per workflow. */
  private static final int EFFECTS = 100;

  /** A concurrency so low that commands are not batched, as with slow side effects. */
  private static final int LOW_CONCURRENCY = 3;

  /** Enough to keep every node busy. More would only wait for the CPU. */
  private static final int COMPUTING_WORKFLOWS = 60;

  /** Enough to make CPU the bottleneck: the sleeps alone allow 24,000 side effects per second. */
  private static final int WAITING_WORKFLOWS = 240;

  /** Workflow IDs decide the owner, so it takes several workflows to sample the leader. */
  private static final int MIN_TIMED_WORKFLOWS = 30;

  @Option(
      names = "--cores",
      defaultValue = "0.5",
      description = "CPU quota per process, in cores (default: ${DEFAULT-VALUE}).")
  private double cores;

  @Option(
      names = "--workflows",
      defaultValue = "1200",
      description =
          "Number of concurrent workflows (default: ${DEFAULT-VALUE}). At most "
              + COMPUTING_WORKFLOWS
              + " for side effects that compute for 10 ms, and "
              + WAITING_WORKFLOWS
              + " for side effects that wait.")
  private int workflows;

  @Option(
      names = "--seconds",
      defaultValue = "5",
      description = "Measurement time per series, in seconds (default: ${DEFAULT-VALUE}).")
  private int seconds;

  @Option(
      names = "--rounds",
      defaultValue = "2",
      description =
          "Number of rounds, each of which measures both clusters (default: ${DEFAULT-VALUE}).")
  private int rounds;

  @Option(
      names = "--prewarm",
      defaultValue = "100",
      description = "JIT warm-up per cluster, in seconds (default: ${DEFAULT-VALUE}).")
  private int prewarm;

  /** A kind of side effect, with its CPU time and sleep time. */
  private record Body(String label, int micros, long sleepMs, int maxWorkflows) {}

  private static final List<Body> BODIES =
      List.of(
          new Body("nothing", 0, 0, Integer.MAX_VALUE),
          new Body("computes 0.1 ms", 100, 0, Integer.MAX_VALUE),
          new Body("computes 1 ms", 1_000, 0, Integer.MAX_VALUE),
          new Body("computes 10 ms", 10_000, 0, COMPUTING_WORKFLOWS),
          new Body("waits 10 ms", 0, 10, WAITING_WORKFLOWS));

  @Override
  int run() throws IOException, InterruptedException {
    checkRange("--workflows", workflows, 1, 10_000);
    checkRange("--seconds", seconds, 1, 3_600);
    checkRange("--rounds", rounds, 1, 100);
    checkRange("--prewarm", prewarm, 0, 3_600);
    if (!canLimitCpu(cores)) {
      return 1;
    }
    printTitle("Side effects per second on three processes with " + cores + " of a core each");
    Path directory = freshDirectory();
    progress("without Raftoral");
    double maxSpeedup =
        (double) CpuLoadBaseline.measure(directory, NAMES.size(), cores, rounds * seconds)
            / CpuLoadBaseline.measure(directory, 1, cores, rounds * seconds);
    try (CpuLoadCluster leader = CpuLoadCluster.start(Owners.LEADER, 0, directory);
        CpuLoadCluster everyNode = CpuLoadCluster.start(Owners.EVERY_NODE, 0, directory)) {
      progress("warming up");
      warm(leader);
      warm(everyNode);
      for (Body body : BODIES) {
        progress(body.label());
        double[] leaderRates = new double[NAMES.size()];
        double[] everyNodeRates = new double[NAMES.size()];
        for (int round = 0; round < rounds; round++) {
          measureRound(leader, body, leaderRates);
          measureRound(everyNode, body, everyNodeRates);
        }
        report(body, leaderRates, everyNodeRates, maxSpeedup);
      }
      print(
          String.format(
              "Without Raftoral, three such processes compute %.2f times as much as one, which is the maximum speedup here.",
              maxSpeedup));
      measureLatency(leader, everyNode);
    }
    return 0;
  }

  private int workflowsOf(Body body) {
    return Math.min(workflows, body.maxWorkflows());
  }

  /** Adds one round's contribution to the mean throughput of each node. */
  private void measureRound(CpuLoadCluster cluster, Body body, double[] meanRates)
      throws IOException, InterruptedException {
    Work work = new Work(EFFECTS, body.micros(), body.sleepMs());
    cluster.limit(NAMES, cores);
    List<Throughput> nodes = cluster.measure(CpuLoadNode.TYPE, work, workflowsOf(body), seconds);
    Arrays.setAll(meanRates, i -> meanRates[i] + nodes.get(i).perSecond() / rounds);
  }

  private void measureLatency(CpuLoadCluster leader, CpuLoadCluster everyNode) throws IOException {
    progress("sequential side effects");
    var _ = time(leader, everyNode, CpuLoadCluster.SETTLING_SECONDS, 1); // Warm-up.
    PolicyLatencies times = time(leader, everyNode, rounds * seconds, MIN_TIMED_WORKFLOWS);
    Histogram leaderOnly = times.leader().onLeader();
    print(
        "",
        "Latency of an empty side effect, from its start to the start of the next: one workflow, no CPU quota");
    report("leader only", leaderOnly, leaderOnly);
    report("a follower as its owner", times.everyNode().onFollower(), leaderOnly);
    report("the leader as its owner", times.everyNode().onLeader(), leaderOnly);
  }

  private record PolicyLatencies(Latencies leader, Latencies everyNode) {}

  /** Alternates between the clusters, so that drift of the disk and machine affects both. */
  private static PolicyLatencies time(
      CpuLoadCluster leader, CpuLoadCluster everyNode, int minSeconds, int minWorkflows) {
    PolicyLatencies times = new PolicyLatencies(new Latencies(), new Latencies());
    long endNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(minSeconds);
    for (int i = 0; i < minWorkflows || System.nanoTime() - endNanos < 0; i++) {
      leader.time(CpuLoadNode.TIMED, EFFECTS, times.leader());
      everyNode.time(CpuLoadNode.TIMED, EFFECTS, times.everyNode());
    }
    return times;
  }

  private void report(String owner, Histogram nanos, Histogram leaderOnly) throws IOException {
    if (nanos.getTotalCount() == 0 || leaderOnly.getTotalCount() == 0) {
      print(owner + ": no undisturbed samples");
      return;
    }
    double p50 = nanos.getValueAtPercentile(50) / 1e6;
    double p99 = nanos.getValueAtPercentile(99) / 1e6;
    double addedLatencyMs = p50 - leaderOnly.getValueAtPercentile(50) / 1e6;
    report(
        new ResultRow("owners-lone")
            .add("                  run by", "run_by", owner)
            .add("effects", "effects", WHOLE, nanos.getTotalCount())
            .add("p50 ms", "p50_ms", HUNDREDTHS, p50)
            .add("p99 ms", "p99_ms", HUNDREDTHS, p99)
            .add("p50 later ms", "p50_later_ms", "%+.2f", addedLatencyMs));
  }

  /**
   * Warms up a cluster. Omits the CPU work, because slow side effects are too few to trigger JIT
   * compilation.
   */
  private void warm(CpuLoadCluster cluster) throws IOException, InterruptedException {
    long endNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(prewarm);
    for (int i = 0; System.nanoTime() - endNanos < 0; i++) {
      Body body = BODIES.get(i % BODIES.size());
      cluster.warm(
          CpuLoadNode.TYPE,
          new Work(EFFECTS, Math.min(1, body.micros()), body.sleepMs()),
          i % 2 == 0 ? workflowsOf(body) : LOW_CONCURRENCY,
          2);
    }
  }

  private void report(Body body, double[] leaderRates, double[] everyNodeRates, double maxSpeedup)
      throws IOException {
    double leaderOnly = Arrays.stream(leaderRates).sum();
    double everyNode = Arrays.stream(everyNodeRates).sum();
    List<String> byNode = Arrays.stream(everyNodeRates).mapToObj(WHOLE::formatted).toList();
    report(
        new ResultRow("owners")
            .add("         effect", "effect", body.label())
            .add("workflows", "workflows", WHOLE, workflowsOf(body))
            .field("cores", cores)
            .add("leader only", "leader_only", WHOLE, leaderOnly)
            .add("every node", "every_node", WHOLE, everyNode)
            .add("speedup", "times", HUNDREDTHS, everyNode / leaderOnly)
            .cell("per second by node", String.join(", ", byNode))
            .field("times_without_raftoral", maxSpeedup));
  }
}
