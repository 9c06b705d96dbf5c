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
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** What it brings that each node acts for a share of the workflows. */
@Command(
    name = "owners",
    mixinStandardHelpOptions = true,
    description = {
      "Run side effects on three processes with an equal, capped share of processor: on the leader alone, and on every node.",
      "Needs Linux and the right to make control groups."
    })
final class OwnersCommand implements Callable<Integer> {
  /** How many a workflow has; another one begins when it has ended. */
  private static final int EFFECTS = 100;

  /** So many workflows are few: their commands have rounds of their own, as those of effects that take long. */
  private static final int FEW = 3;

  @Mixin private CommonOptions common = new CommonOptions();

  @Option(
      names = "--cores",
      defaultValue = "0.5",
      description = "How much of a core each process gets (default: ${DEFAULT-VALUE}).")
  private double cores;

  @Option(names = "--workflows", defaultValue = "240", description = "How many run at once (default: ${DEFAULT-VALUE}).")
  private int workflows;

  @Option(names = "--seconds", defaultValue = "5", description = "How long each series is counted (default: ${DEFAULT-VALUE}).")
  private int seconds;

  @Option(names = "--rounds", defaultValue = "2", description = "How often both clusters take turns (default: ${DEFAULT-VALUE}).")
  private int rounds;

  @Option(
      names = "--prewarm",
      defaultValue = "100",
      description = "Seconds for each cluster's compilers, before anything is measured (default: ${DEFAULT-VALUE}).")
  private int prewarm;

  /** One kind of effect, which computes for so many microseconds, and waits for so many milliseconds. */
  private record Body(String what, int micros, long sleepMs) {}

  private static final List<Body> BODIES =
      List.of(
          new Body("nothing", 0, 0),
          new Body("computes 0.1 ms", 100, 0),
          new Body("computes 1 ms", 1_000, 0),
          new Body("computes 10 ms", 10_000, 0),
          new Body("waits 10 ms", 0, 10));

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
      common.print("Nothing is measured: the processor's time cannot be shared out here (" + missing + ").");
      return 1;
    }
    common.introduce(
        "Side effects a second of " + workflows + " workflows on three processes with " + cores + " of a core each");
    double ceiling = (double) bare(BurningCluster.NAMES.size()) / bare(1);
    try (BurningCluster leader = BurningCluster.start(Owners.LEADER, common.newDirectory());
        BurningCluster everyNode = BurningCluster.start(Owners.EVERY_NODE, common.newDirectory())) {
      common.progress().now("warming up");
      warm(leader);
      warm(everyNode);
      TextTable table = new TextTable(10, "effect", "leader only", "every node", "times", "a second by node");
      common.progress().clear();
      common.print(table.header());
      for (Body body : BODIES) {
        common.progress().now(body.what());
        Work work = new Work(EFFECTS, body.micros(), body.sleepMs());
        Series before = new Series();
        Series after = new Series();
        for (int round = 0; round < rounds; round++) {
          before.add(leader.measure(work, workflows, cores, seconds));
          after.add(everyNode.measure(work, workflows, cores, seconds));
        }
        report(table, body, before, after, ceiling);
      }
    }
    common.print(
        String.format("Without Raftoral, three such processes compute %.2f times as much as one: no effect can bring more here.", ceiling));
    return 0;
  }

  /** Effects that take long would never make the engine's code hot, as it is in a service: here all run without their computing. */
  private void warm(BurningCluster cluster) throws IOException, InterruptedException {
    long endNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(prewarm);
    for (int i = 0; System.nanoTime() - endNanos < 0; i++) {
      Body body = BODIES.get(i % BODIES.size());
      cluster.warm(new Work(EFFECTS, Math.min(1, body.micros()), body.sleepMs()), i % 2 == 0 ? workflows : FEW, 2);
    }
  }

  private void report(TextTable table, Body body, Series before, Series after, double ceiling) throws IOException {
    double times = after.perSecond() / before.perSecond();
    common.progress().clear();
    common.print(
        table.row(
            body.what(),
            CommonOptions.count(before.perSecond()),
            CommonOptions.count(after.perSecond()),
            String.format("%.2f", times),
            String.join(", ", after.byNode.values().stream().map(CommonOptions::count).toList())));
    common.record(
        CommonOptions.figures("owners")
            .put("effect", body.what())
            .put("cores", cores)
            .put("leader_only", before.perSecond())
            .put("every_node", after.perSecond())
            .put("times", times)
            .put("times_without_raftoral", ceiling));
  }

  /** How much so many capped processes compute together that do nothing else: they get in each other's way on few processors. */
  private long bare(int count) throws IOException {
    common.progress().now(count + " without Raftoral");
    List<String> arguments = List.of(String.valueOf(rounds * seconds), String.valueOf(BurningCluster.SETTLING_SECONDS));
    List<CappedProcess> processes = new ArrayList<>();
    try {
      for (int i = 0; i < count; i++) {
        processes.add(CappedProcess.start("bare-" + i, BareBurning.class, arguments, Redirect.PIPE));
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
