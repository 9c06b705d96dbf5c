package io.raftoral.benchmarks.command;

import io.raftoral.benchmarks.cluster.BareBurning;
import io.raftoral.benchmarks.cluster.BurningCluster;
import io.raftoral.benchmarks.cluster.BurningCluster.Done;
import io.raftoral.benchmarks.cluster.BurningNode.Work;
import io.raftoral.benchmarks.load.CappedProcess;
import io.raftoral.benchmarks.load.ProcessorShare;
import io.raftoral.benchmarks.load.TextTable;
import io.raftoral.workflow.Owners;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.Histogram;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** What it brings that each node acts for a share of the workflows. */
@Command(
    name = "owners",
    mixinStandardHelpOptions = true,
    description = {
      "Compare side effect throughput with the leader as the only owner and with every node as an owner,"
          + " on three processes with equal CPU quotas.",
      "Then measure the latency of sequential side effects without a quota: leader only, owned by a"
          + " follower, and owned by the leader.",
      "Requires Linux and permission to create cgroups."
    })
final class OwnersCommand implements Callable<Integer> {
  /** How many a workflow has; another one begins when it has ended. */
  private static final int EFFECTS = 100;

  /**
   * So many workflows are few: their commands have rounds of their own, as those of effects that
   * take long.
   */
  private static final int FEW = 3;

  /**
   * Enough that each node has some to compute for. More would only wait behind each other's
   * effects.
   */
  private static final int COMPUTING_WORKFLOWS = 60;

  /**
   * Enough that the nodes' processors limit the rate, and not the waiting, which allows for 24 000
   * effects a second.
   */
  private static final int WAITING_WORKFLOWS = 240;

  /**
   * Lone workflows of each cluster, at least: ids decide who owns them, and the leader has to get
   * some.
   */
  private static final int MIN_TURNS = 30;

  @Mixin private CommonOptions common = new CommonOptions();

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

  /**
   * One kind of effect, which computes for so many microseconds, and waits for so many
   * milliseconds.
   */
  private record Body(String what, int micros, long sleepMs, int maxWorkflows) {}

  private static final List<Body> BODIES =
      List.of(
          new Body("nothing", 0, 0, Integer.MAX_VALUE),
          new Body("computes 0.1 ms", 100, 0, Integer.MAX_VALUE),
          new Body("computes 1 ms", 1_000, 0, Integer.MAX_VALUE),
          new Body("computes 10 ms", 10_000, 0, COMPUTING_WORKFLOWS),
          new Body("waits 10 ms", 0, 10, WAITING_WORKFLOWS));

  /** What lone effects took, in nanoseconds, by who ran them. */
  private record LoneTimes(Histogram leaderOnly, Histogram followerOwns, Histogram leaderOwns) {}

  /** What a cluster has made of one body: the mean of the rounds, by node. */
  private final class Series {
    private final Map<String, Double> byNode = new TreeMap<>();

    void add(Map<String, Done> round) {
      round.forEach((node, done) -> byNode.merge(node, done.effects() / rounds, Double::sum));
    }

    double perSecond() {
      return byNode.values().stream().mapToDouble(Double::doubleValue).sum();
    }
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    common.checked("--workflows", workflows, 1, 10_000);
    common.checked("--seconds", seconds, 1, 3_600);
    common.checked("--rounds", rounds, 1, 100);
    common.checked("--prewarm", prewarm, 0, 3_600);
    try (ProcessorShare trial = ProcessorShare.of("trial")) {
      trial.cap(cores);
    } catch (IOException missing) {
      common.print("Benchmark skipped: cannot set CPU quotas (" + missing + ").");
      return 1;
    }
    common.introduce(
        "Side effects per second on three processes with " + cores + " of a core each");
    double ceiling = (double) bare(BurningCluster.NAMES.size()) / bare(1);
    try (BurningCluster leader = BurningCluster.start(Owners.LEADER, common.newDirectory());
        BurningCluster everyNode = BurningCluster.start(Owners.EVERY_NODE, common.newDirectory())) {
      common.progress().now("warming up");
      warm(leader);
      warm(everyNode);
      TextTable table =
          new TextTable(
              10,
              "         effect",
              "workflows",
              "leader only",
              "every node",
              "speedup",
              "per second by node");
      common.progress().clear();
      common.print(table.header());
      for (Body body : BODIES) {
        common.progress().now(body.what());
        Work work = new Work(EFFECTS, body.micros(), body.sleepMs());
        Series before = new Series();
        Series after = new Series();
        for (int round = 0; round < rounds; round++) {
          before.add(leader.measure(work, workflowsOf(body), cores, seconds));
          after.add(everyNode.measure(work, workflowsOf(body), cores, seconds));
        }
        report(table, body, before, after, ceiling);
      }
      common.print(
          String.format(
              "Without Raftoral, three such processes compute %.2f times as much as one, which is the maximum speedup here.",
              ceiling));
      common.progress().now("sequential side effects");
      lone(
          leader, everyNode, BurningCluster.SETTLING_SECONDS, 1); // Warms up their workflow's code.
      report(lone(leader, everyNode, rounds * seconds, MIN_TURNS));
    }
    return 0;
  }

  private int workflowsOf(Body body) {
    return Math.min(workflows, body.maxWorkflows());
  }

  /**
   * The clusters take turns, a workflow each, so that both meet the same moods of disk and machine.
   */
  private static LoneTimes lone(
      BurningCluster leader, BurningCluster everyNode, int forSeconds, int minTurns) {
    LoneTimes times = new LoneTimes(new Histogram(3), new Histogram(3), new Histogram(3));
    long endNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(forSeconds);
    for (int turn = 0; turn < minTurns || System.nanoTime() - endNanos < 0; turn++) {
      leader
          .lone(EFFECTS)
          .ifPresent(run -> run.effectNanos().forEach(times.leaderOnly()::recordValue));
      everyNode
          .lone(EFFECTS)
          .ifPresent(
              run ->
                  run.effectNanos()
                      .forEach(
                          (run.onLeader() ? times.leaderOwns() : times.followerOwns())
                              ::recordValue));
    }
    return times;
  }

  private void report(LoneTimes times) throws IOException {
    TextTable table =
        new TextTable(8, "                  run by", "effects", "p50 ms", "p99 ms", "p50 later ms");
    common.progress().clear();
    common.print("");
    common.print(
        "Latency of an empty side effect, from its start to the start of the next: one workflow, no CPU quota");
    common.print(table.header());
    report(table, "leader only", times.leaderOnly(), times.leaderOnly());
    report(table, "a follower as its owner", times.followerOwns(), times.leaderOnly());
    report(table, "the leader as its owner", times.leaderOwns(), times.leaderOnly());
  }

  private void report(TextTable table, String who, Histogram nanos, Histogram leaderOnly)
      throws IOException {
    if (nanos.getTotalCount() == 0 || leaderOnly.getTotalCount() == 0) {
      common.print(table.row(who, CommonOptions.count(nanos.getTotalCount()), "-", "-", "-"));
      return;
    }
    double p50 = nanos.getValueAtPercentile(50) / 1e6;
    double p99 = nanos.getValueAtPercentile(99) / 1e6;
    double later = p50 - leaderOnly.getValueAtPercentile(50) / 1e6;
    common.print(
        table.row(
            who,
            CommonOptions.count(nanos.getTotalCount()),
            String.format("%.2f", p50),
            String.format("%.2f", p99),
            String.format("%+.2f", later)));
    common.record(
        CommonOptions.figures("owners-lone")
            .put("run_by", who)
            .put("effects", nanos.getTotalCount())
            .put("p50_ms", p50)
            .put("p99_ms", p99)
            .put("p50_later_ms", later));
  }

  /**
   * Effects that take long would never make the engine's code hot, as it is in a service: here all
   * run without their computing.
   */
  private void warm(BurningCluster cluster) throws IOException, InterruptedException {
    long endNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(prewarm);
    for (int i = 0; System.nanoTime() - endNanos < 0; i++) {
      Body body = BODIES.get(i % BODIES.size());
      cluster.warm(
          new Work(EFFECTS, Math.min(1, body.micros()), body.sleepMs()),
          i % 2 == 0 ? workflowsOf(body) : FEW,
          2);
    }
  }

  private void report(TextTable table, Body body, Series before, Series after, double ceiling)
      throws IOException {
    double times = after.perSecond() / before.perSecond();
    common.progress().clear();
    common.print(
        table.row(
            body.what(),
            CommonOptions.count(workflowsOf(body)),
            CommonOptions.count(before.perSecond()),
            CommonOptions.count(after.perSecond()),
            String.format("%.2f", times),
            String.join(", ", after.byNode.values().stream().map(CommonOptions::count).toList())));
    common.record(
        CommonOptions.figures("owners")
            .put("effect", body.what())
            .put("workflows", workflowsOf(body))
            .put("cores", cores)
            .put("leader_only", before.perSecond())
            .put("every_node", after.perSecond())
            .put("times", times)
            .put("times_without_raftoral", ceiling));
  }

  /**
   * How much so many capped processes compute together that do nothing else: they get in each
   * other's way on few processors.
   */
  private long bare(int count) throws IOException {
    common.progress().now(count + " without Raftoral");
    List<String> arguments =
        List.of(String.valueOf(rounds * seconds), String.valueOf(BurningCluster.SETTLING_SECONDS));
    List<CappedProcess> processes = new ArrayList<>();
    try {
      for (int i = 0; i < count; i++) {
        processes.add(
            CappedProcess.start("bare-" + i, BareBurning.class, arguments, Redirect.PIPE));
        processes.getLast().cap(cores);
      }
      long done = 0;
      for (CappedProcess process : processes) {
        done += Long.parseLong(process.lastLine());
      }
      return done;
    } finally {
      for (CappedProcess process : processes) {
        process.close();
      }
    }
  }
}
