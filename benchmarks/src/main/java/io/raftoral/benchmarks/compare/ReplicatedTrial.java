package io.raftoral.benchmarks.compare;

import io.raftoral.benchmarks.cluster.ServiceCluster.Ending;
import io.raftoral.benchmarks.load.ClosedLoop;
import io.raftoral.benchmarks.load.OpenLoop;
import io.raftoral.benchmarks.load.OpenLoop.Sample;
import io.raftoral.benchmarks.load.PrivateNetwork;
import io.raftoral.benchmarks.load.Usage;
import io.raftoral.benchmarks.load.Workload;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/**
 * Measures a {@link ReplicatedSystem}: throughput in a closed loop, then latency in an open loop,
 * with and without faults. Runs on the router of its parent's network.
 */
public final class ReplicatedTrial implements Workload {
  /** The systems. Only Raftoral has a second configuration. */
  public static final List<SystemSetup> SYSTEMS =
      List.of(
          setup("Raftoral", "", "compare.ReplicatedRaftoral"),
          setup("Raftoral EVERY_NODE", Trial.EVERY_NODE, "compare.ReplicatedRaftoral"),
          setup("Restate", "", "peers.restate.ReplicatedRestate"),
          setup("DBOS", "", "peers.dbos.ReplicatedDbos"));

  /** The system property with the orders per second of the open loop. */
  static final String RATE_PROPERTY = "raftoral.bench.rate";

  static final String CLOSED_LOOP = " callers";
  private static final int ONE_WAY_MS = 1;
  private static final int SLOW_SYNC_MS = 50;
  private static final int WINDOWS = 3;
  private static final Duration RETRY_DELAY = Duration.ofMillis(100);
  private static final Duration ORDER_TIMEOUT = Duration.ofSeconds(60);
  private static final int MAX_RECOVERY_SECONDS = 180;

  private final ReplicatedSystem system;
  private final AtomicLong orders = new AtomicLong();
  private final AtomicLong retried = new AtomicLong();
  private volatile List<Integer> liveNodes = ReplicatedSystem.NODES;

  ReplicatedTrial(ReplicatedSystem system) {
    this.system = system;
  }

  private static SystemSetup setup(String title, String variant, String mainClass) {
    return new SystemSetup(
        title.toLowerCase(Locale.ROOT).replaceAll("[ _]", "-"),
        title,
        ComparedOperation.ORDERS,
        variant,
        "io.raftoral.benchmarks." + mainClass,
        "3 nodes, synced");
  }

  /** Runs a {@link TrialPlan}, prints the results, and exits. */
  public static void main(String[] arguments, ReplicatedSystem.Factory factory) {
    TrialPlan plan = TrialPlan.parse(arguments);
    Trial.exitAfter(() -> {
      PrivateNetwork network = PrivateNetwork.ofParent(ReplicatedSystem.NODES.size());
      // Every link between nodes ends at one of these two.
      network.delayLinks(1, ONE_WAY_MS, plan.directory());
      network.delayLinks(2, ONE_WAY_MS, plan.directory());
      try (var trial = new ReplicatedTrial(factory.start(plan.directory(), network))) {
        trial.measureThroughput(plan);
        trial.measureLatency(
            Integer.getInteger(RATE_PROPERTY), Duration.ofSeconds((long) plan.seconds()));
      }
      return plan;
    });
  }

  /** Returns a generous limit for the duration of a trial. */
  static double maxSeconds(TrialPlan plan) {
    return plan.prewarmSeconds()
        + plan.maxWarmSeconds()
        + 30 * plan.seconds()
        + 6 * MAX_RECOVERY_SECONDS;
  }

  private void measureThroughput(TrialPlan plan) throws InterruptedException {
    awaitHealthy();
    Trial.measure(plan, this, System.out);
    for (int window = 0; window < WINDOWS; window++) {
      for (int callers : List.of(plan.outstanding(), 4 * plan.outstanding())) {
        retried.set(0);
        // Orders tend to finish in waves, so the window lasts until its last order has finished.
        long first = orders.get();
        Usage before = Usage.now();
        ClosedLoop.Outcome outcome = run(callers, 0, plan.seconds());
        Usage usage = Usage.now().since(before);
        long count = orders.get() - first;
        print(
            new PhaseResult(
                callers + CLOSED_LOOP,
                count / usage.seconds(),
                outcome.micros(50) / 1e3,
                outcome.micros(99) / 1e3,
                outcome.micros(100) / 1e3,
                usage.cpuMicrosPer(count) / 1e3,
                usage.othersCores(),
                retried.get(),
                0,
                0));
      }
    }
  }

  private void measureLatency(int rate, Duration unit) throws IOException, InterruptedException {
    Duration healthy = unit.multipliedBy(2);
    Duration faulty = unit.multipliedBy(3);
    try (OpenLoop<Ending> load = new OpenLoop<>(rate, this::order)) {
      Thread.sleep(healthy);
      awaitHealthy();
      measureSlowDisk("slow follower disk", system.follower(), load, faulty);
      // These windows also keep the two slow disks apart, so that they are independent faults.
      for (int window = 0; window < WINDOWS; window++) {
        print(window("healthy", load, healthy, () -> {}));
      }
      measureSlowDisk("slow leader disk", system.leader(), load, faulty);
      int leader = system.leader();
      System.out.println("killing node " + leader + " of: " + system.status());
      print(
          window(
              "killed leader",
              load,
              faulty,
              () -> {
                liveNodes = liveNodes.stream().filter(node -> node != leader).toList();
                system.kill(leader);
              }));
    }
  }

  private void measureSlowDisk(String phase, int node, OpenLoop<Ending> load, Duration length)
      throws IOException, InterruptedException {
    print(window(phase, load, length, () -> system.disk(node).set(SLOW_SYNC_MS)));
    System.out.println(phase + " on node " + node + " of: " + system.status());
    system.disk(node).set(0);
    // Waits for the backlog, which must not count in the next window.
    load.samples(Long.MIN_VALUE, System.nanoTime());
    awaitHealthy();
  }

  interface Fault {
    void inject() throws IOException, InterruptedException;
  }

  /** Measures the orders that are due from the start of a fault, whenever and however they end. */
  PhaseResult window(String phase, OpenLoop<Ending> load, Duration length, Fault fault)
      throws IOException, InterruptedException {
    retried.set(0);
    long startNanos = System.nanoTime();
    fault.inject();
    Usage before = Usage.now();
    long endNanos = startNanos + length.toNanos();
    TimeUnit.NANOSECONDS.sleep(endNanos - System.nanoTime());
    Usage usage = Usage.now().since(before);
    List<Sample<Ending>> samples = load.samples(startNanos, endNanos);
    // Errors are cumulative, to include the orders that were in flight when the fault began.
    List<Ending> endings =
        load.samples(Long.MIN_VALUE, endNanos).stream().map(Sample::result).toList();
    if (endings.contains(Ending.WRONG)) {
      throw new IllegalStateException("an order has returned a wrong result");
    }
    return new PhaseResult(
        phase,
        samples.size() * 1e9 / length.toNanos(),
        OpenLoop.percentileMs(samples, 50),
        OpenLoop.percentileMs(samples, 99),
        OpenLoop.percentileMs(samples, 100),
        usage.cpuMicrosPer(samples.size()) / 1e3,
        usage.othersCores(),
        retried.get(),
        Collections.frequency(endings, Ending.FAILED),
        Collections.frequency(endings, Ending.UNANSWERED));
  }

  private void awaitHealthy() throws InterruptedException {
    for (int waited = 0; !system.healthy(); waited++) {
      if (waited == MAX_RECOVERY_SECONDS) {
        throw new IllegalStateException("the cluster is not healthy: " + system.status());
      }
      TimeUnit.SECONDS.sleep(1);
    }
  }

  /** Runs an order as a load balancer would: live nodes take turns, and errors are retried. */
  CompletableFuture<Ending> order() {
    long number = orders.incrementAndGet();
    CompletableFuture<Ending> result = new CompletableFuture<>();
    Thread.startVirtualThread(() -> {
      for (int attempt = 0; !result.isDone(); attempt++) {
        List<Integer> nodes = liveNodes;
        Ending ending = attempt(nodes.get(Math.floorMod(number + attempt, nodes.size())), number);
        if (ending == Ending.UNANSWERED) {
          retried.addAndGet(attempt == 0 ? 1 : 0);
          LockSupport.parkNanos(RETRY_DELAY.toNanos());
        } else {
          result.complete(ending);
        }
      }
    });
    return result.completeOnTimeout(Ending.UNANSWERED, ORDER_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
  }

  private Ending attempt(int node, long number) {
    try {
      return system.order(node, number);
    } catch (RuntimeException e) {
      System.err.println("order " + number + ": " + e);
      return Ending.UNANSWERED;
    }
  }

  @Override
  public ClosedLoop.Outcome run(int outstanding, double warmSeconds, double seconds)
      throws InterruptedException {
    return new ClosedLoop(
            outstanding,
            (number, loop) -> loop.endsWith(number, order().thenAccept(ReplicatedTrial::requireOk)))
        .run(warmSeconds, seconds);
  }

  private static void requireOk(Ending ending) {
    if (ending != Ending.OK) {
      throw new IllegalStateException("an order has ended as " + ending);
    }
  }

  private static void print(PhaseResult result) {
    System.out.println(result.line());
    // If a later phase fails, the parent shows only this log.
    System.err.println(result);
  }

  @Override
  public void close() throws IOException {
    system.close();
  }
}
