package io.raftoral.cli.demo;

import io.raftoral.cli.text.Counted;
import io.raftoral.cli.text.EventLog;
import io.raftoral.cli.text.Tone;
import io.raftoral.examples.orders.Expectation;
import io.raftoral.examples.orders.Order;
import io.raftoral.examples.samples.Sleeper;
import io.raftoral.examples.service.MemoryLedger;
import io.raftoral.workflow.NodeStatus;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.internal.node.DataInspection;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Runs the demo's scenario. It starts three nodes, submits the orders, and kills the leader after a
 * number of checkpoints. Once the other nodes have taken over, it restarts the killed node, and
 * waits until all orders have finished and all nodes have the same state. {@link Verdict} checks
 * the resulting {@link Evidence}.
 */
final class Demo {
  private static final Duration LEADER_TIMEOUT = Duration.ofSeconds(30);
  private static final Duration FAILOVER_TIMEOUT = Duration.ofSeconds(30);
  private static final Duration CONVERGENCE_TIMEOUT = Duration.ofSeconds(30);
  private static final Duration BASE_TIMEOUT = Duration.ofMinutes(2);
  private static final Duration TIMEOUT_PER_ORDER = Duration.ofMillis(20);
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(10);
  private static final long POLL_MS = 50;

  private final List<Order> orders;
  private final long killAfter;
  private final long expectedCheckpoints;
  private final EventLog timeline;
  private final String tag;
  private final String prefix;
  private final Duration timeout;
  private final MemoryLedger ledger = new MemoryLedger();
  private final DemoObserver observer;
  private final DemoCluster cluster;

  /**
   * Prepares the demo without starting any node.
   *
   * @param directory the parent of the nodes' data directories
   * @param basePort the first of three ports, 0 for any free ones
   * @param killAfter the number of committed checkpoints after which the leader is killed
   */
  Demo(List<Order> orders, Path directory, int basePort, long killAfter, EventLog timeline) {
    this.orders = orders;
    this.killAfter = killAfter;
    this.expectedCheckpoints = checkpoints(orders);
    this.timeline = timeline;
    // A reused directory contains the runs of an earlier demo, whose IDs must not be repeated.
    boolean reused = DemoCluster.NAMES.stream().map(directory::resolve).anyMatch(Files::exists);
    this.tag = reused ? Long.toString(System.currentTimeMillis(), Character.MAX_RADIX) + "-" : "";
    this.prefix = "order-" + tag;
    long longestWaitMs = orders.stream().mapToLong(Order::waitMs).max().orElse(0);
    this.timeout =
        BASE_TIMEOUT.plus(TIMEOUT_PER_ORDER.multipliedBy(orders.size())).plusMillis(longestWaitMs);
    this.observer = new DemoObserver(prefix, timeline::event);
    this.cluster = new DemoCluster(directory, basePort, ledger, observer);
  }

  /** Uses the cluster after the scenario, before the nodes stop. */
  @FunctionalInterface
  interface Epilogue {
    void accept(Evidence evidence, LiveDemo live) throws InterruptedException;
  }

  /** Returns the number of checkpoints that {@code orders} are expected to commit. */
  static long checkpoints(List<Order> orders) {
    return orders.stream().mapToLong(order -> Expectation.of(order).checkpoints()).sum();
  }

  /**
   * Runs the scenario and then {@code epilogue}, and stops the nodes.
   *
   * @throws io.raftoral.workflow.ConfigurationException if a port is in use, or a directory cannot
   *     be used
   * @throws DemoFailedException if a phase of the scenario times out
   */
  Evidence run(Epilogue epilogue) throws InterruptedException, DemoFailedException {
    long startedAt = System.nanoTime();
    try (cluster) {
      for (String name : DemoCluster.NAMES) {
        cluster.start(name);
        timeline.event(name + " listens on " + cluster.address(name));
      }
      await("no node became the leader", LEADER_TIMEOUT, () -> observer.leader().isPresent());
      await(
          "the workflows were not distributed across the nodes",
          LEADER_TIMEOUT,
          cluster::isBalanced);
      timeline.event("each node owns a third of the workflows");
      observer.killAfter(killAfter);
      try (RaftoralClient client = RaftoralClient.connect(cluster.addresses(), REQUEST_TIMEOUT);
          OrderSubmitter submitter = new OrderSubmitter(client, prefix, timeout)) {
        Evidence evidence = run(client, submitter, startedAt);
        epilogue.accept(
            evidence,
            new LiveDemo(cluster, client, new LiveWorkload(client, orders, tag), timeline));
        return evidence;
      }
    }
  }

  private Evidence run(RaftoralClient client, OrderSubmitter submitter, long startedAt)
      throws InterruptedException, DemoFailedException {
    timeline.event("submitting " + Counted.of(orders.size(), "order"));
    submitter.submit(orders);
    awaitKillMoment(submitter);
    DemoObserver.Kill kill =
        cluster.kill(
            observer.leader().orElseThrow(),
            newestToken(),
            imminent ->
                timeline.event(
                    imminent.node()
                        + " is killed after "
                        + Counted.of(imminent.afterCheckpoints(), "checkpoint"),
                    Tone.BAD));

    List<String> probes = awaitFailover(client);
    observer
        .failoverNanos()
        .ifPresent(nanos ->
            timeline.event(
                "its workflows resumed on other nodes, "
                    + nanos / 1_000_000
                    + " ms after the kill"));

    long restartAfterCheckpoints =
        kill.afterCheckpoints() + (expectedCheckpoints - kill.afterCheckpoints()) / 3;
    await(
        "the orders have stalled",
        timeout,
        () -> hasReachedOrFinished(submitter, restartAfterCheckpoints));
    observer.restarting();
    Optional<Evidence.Restart> restart = restart(kill.node());

    await("some orders have not finished", timeout, () -> submitter.ended() == orders.size());
    timeline.done();
    timeline.event("all orders have finished");
    deleteProbes(client, probes);
    List<NodeStatus> statuses = awaitConvergence(client);
    List<String> lost = new LostCheckpoints(client, timeout).missing(kill.acknowledged());
    timeline.done();
    return new Evidence(
        orders,
        prefix,
        submitter.ends(),
        ledger.entries().stream()
            .filter(entry -> entry.call().workflow().startsWith(prefix))
            .toList(),
        observer.periods(),
        kill,
        observer.failoverNanos(),
        probes.contains(observer.failoverOf()),
        observer.takenOver(),
        restart,
        observer.count(),
        lost,
        statuses,
        observer.problems(),
        startedAt,
        System.nanoTime());
  }

  /** Returns the highest fencing token so far. Every later takeover has a higher one. */
  private long newestToken() {
    return ledger.entries().stream().mapToLong(entry -> entry.call().term()).max().orElse(0);
  }

  /**
   * Waits until it is time to kill the leader. Uses a latch, because the orders could finish
   * between two polls.
   */
  private void awaitKillMoment(OrderSubmitter submitter)
      throws InterruptedException, DemoFailedException {
    long end = System.nanoTime() + timeout.toNanos();
    while (!observer.killMoment().await(POLL_MS, TimeUnit.MILLISECONDS)) {
      if (hasReachedOrFinished(submitter, killAfter)) {
        break;
      }
      if (System.nanoTime() - end > 0) {
        throw new DemoFailedException("the orders have stalled", observer.problems());
      }
    }
    await("the cluster has no leader", LEADER_TIMEOUT, () -> observer.leader().isPresent());
  }

  private boolean hasReachedOrFinished(OrderSubmitter submitter, long checkpoints) {
    timeline.progress(() -> progress(submitter));
    return observer.count() >= checkpoints || submitter.ended() == orders.size();
  }

  private String progress(OrderSubmitter submitter) {
    return "%d of %s finished, %s, %s"
        .formatted(
            submitter.ended(),
            Counted.of(orders.size(), "order"),
            Counted.of(observer.count(), "checkpoint"),
            observer.leader().map(name -> name + " is leader").orElse("no leader"));
  }

  /**
   * Waits for the first checkpoint by a new owner. The killed node's orders may all have finished,
   * so this also starts probe runs, of which about a third belong to that node.
   *
   * @return the IDs of the probe runs
   */
  private List<String> awaitFailover(RaftoralClient client) throws InterruptedException {
    List<String> probes = new ArrayList<>();
    long end = System.nanoTime() + FAILOVER_TIMEOUT.toNanos();
    for (int i = 1; !observer.failover().await(0, TimeUnit.MILLISECONDS); i++) {
      if (System.nanoTime() - end > 0) {
        // The verdict reports the missing failover.
        timeline.event(
            "none of its workflows resumed within " + FAILOVER_TIMEOUT.toSeconds() + " s",
            Tone.BAD);
        break;
      }
      probes.add(observer.probePrefix() + i);
      try {
        client.start(Sleeper.type(), probes.getLast(), new Sleeper.Request(1)).result();
      } catch (RaftoralException e) {
        timeline.event("a run started after the kill did not finish: " + e.getMessage(), Tone.BAD);
      }
    }
    return probes;
  }

  /** Removes the probe runs, so that the console lists only orders. */
  private void deleteProbes(RaftoralClient client, List<String> probes) {
    for (String probe : probes) {
      try {
        client.delete(probe);
      } catch (RaftoralException e) {
        timeline.event(probe + " could not be deleted: " + e.getMessage());
      }
    }
  }

  private Optional<Evidence.Restart> restart(String name) throws InterruptedException {
    DataInspection.GroupData storedData = cluster.inspect(name);
    long restartedAt = System.nanoTime();
    long targetIndex = cluster.anyRunning().status().appliedIndex();
    cluster.start(name);
    timeline.event(
        name + " is restarted, with its log up to index " + storedData.log().lastIndex());
    long end = restartedAt + CONVERGENCE_TIMEOUT.toNanos();
    while (System.nanoTime() - end < 0) {
      long applied = cluster.running(name).status().appliedIndex();
      if (applied >= targetIndex) {
        long nanos = System.nanoTime() - restartedAt;
        timeline.event(name + " has caught up to index " + applied);
        return Optional.of(
            new Evidence.Restart(
                storedData.log().lastIndex(), storedData.applied().index(), applied, nanos));
      }
      Thread.sleep(POLL_MS);
    }
    return Optional.empty();
  }

  /**
   * Waits until all nodes have the same state or the timeout expires, and returns their statuses.
   */
  private List<NodeStatus> awaitConvergence(RaftoralClient client) throws InterruptedException {
    long end = System.nanoTime() + CONVERGENCE_TIMEOUT.toNanos();
    while (true) {
      List<NodeStatus> statuses = client.clusterStatus().nodes();
      if (Verdict.converged(statuses) || System.nanoTime() - end > 0) {
        return statuses;
      }
      timeline.progress(() -> "comparing the nodes");
      Thread.sleep(POLL_MS);
    }
  }

  private void await(String message, Duration maxWait, BooleanSupplier condition)
      throws InterruptedException, DemoFailedException {
    long end = System.nanoTime() + maxWait.toNanos();
    while (!condition.getAsBoolean()) {
      if (System.nanoTime() - end > 0) {
        timeline.done();
        throw new DemoFailedException(
            message + " after " + maxWait.toSeconds() + " s", observer.problems());
      }
      Thread.sleep(POLL_MS);
    }
  }
}
