package io.raftoral.benchmarks.count;

import io.raftoral.benchmarks.cluster.OrderWorkflow;
import io.raftoral.benchmarks.load.SampleOrder;
import io.raftoral.benchmarks.load.SampleOrders;
import io.raftoral.simulation.check.Marks;
import io.raftoral.simulation.cluster.ClusterControl;
import io.raftoral.simulation.cluster.SimCluster;
import io.raftoral.simulation.plan.SimPlan;
import io.raftoral.simulation.plan.SimPlan.Knobs;
import io.raftoral.simulation.trace.Trace;
import io.raftoral.simulation.workflow.EngineSetup;
import io.raftoral.simulation.workflow.EngineThreads;
import io.raftoral.simulation.workflow.SimRuntime;
import io.raftoral.simulation.world.SimRandom;
import io.raftoral.simulation.world.World;
import io.raftoral.workflow.NodeListener;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.engine.cluster.EngineConfig;
import io.raftoral.workflow.engine.read.EngineViews;
import io.raftoral.workflow.payload.Payloads;
import io.raftoral.workflow.wire.Answer;
import io.raftoral.workflow.wire.Format;
import io.raftoral.workflow.wire.Request;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Counts the Raft messages of the headline workflow on three simulated nodes whose commits take
 * about 5 ms. Whether a commit notification can wait for the next append depends on the time
 * between entries, so this count is reproducible only in virtual time.
 */
final class SlowCluster {
  private static final int NODES = 3;
  private static final int RUNS = 50;
  private static final long SEED = 1;
  private static final long TIMEOUT_MS = 60_000;
  private static final long LATENCY_MICROS = 2_000;

  private static final Knobs KNOBS =
      new Knobs(
          /* tickMs= */ 100,
          /* electionTicks= */ 50,
          /* heartbeatTicks= */ 10,
          /* preVote= */ true,
          /* checkQuorum= */ true,
          /* leaderLease= */ true,
          /* leaseReads= */ false,
          LATENCY_MICROS,
          /* jitterMicros= */ 100,
          /* loss= */ 0,
          /* ordered= */ true,
          /* writeMicros= */ 20,
          /* syncMicros= */ 500,
          /* snapshotEntries= */ 1_000,
          /* maxInFlightMessages= */ 64,
          /* maxBytesPerMessage= */ 16 * 1024,
          /* applyMicros= */ 20,
          /* groups= */ 1);

  private static final WorkflowType<?, ?> ORDER = WorkflowType.of(OrderWorkflow.class);

  private final World world = new World(SEED);
  private final SimCluster cluster =
      new SimCluster(
          world,
          SimPlan.calm(SEED, NODES, TIMEOUT_MS).withKnobs(KNOBS),
          Trace.recent(),
          new Marks(),
          new Setup());
  private final ClusterControl control = new ClusterControl(cluster);

  private SlowCluster() {}

  /** Runs workflows sequentially on a new cluster, and returns the average number of messages. */
  static double framesPerOrder(int valueBytes) {
    SlowCluster slow = new SlowCluster();
    slow.start();
    SampleOrders orders = new SampleOrders(valueBytes);
    long sentBefore = slow.cluster.messagesSent();
    for (int i = 0; i < RUNS; i++) {
      slow.run("order-" + i, orders.next());
    }
    return (double) (slow.cluster.messagesSent() - sentBefore) / RUNS;
  }

  private void start() {
    cluster.start();
    await(() -> control.active() != 0);
    EngineViews leader = Objects.requireNonNull(control.engine(control.active())).views();
    for (int node = 1; node <= NODES; node++) {
      send(new Request.Announce(node, "n" + node, leader.announcedTypes(), "announce-" + node));
    }
    await(() -> leader.format() == Format.NEWEST);
  }

  private void run(String id, SampleOrder order) {
    byte[] input = Payloads.ofRequests().encode("the order", SampleOrder.class, order);
    send(new Request.Start(ORDER.name(), ORDER.version(), id, input));
    Answer end = send(new Request.AwaitEnd(id, Request.AwaitEnd.ANY));
    if (!(end instanceof Answer.Completed)) {
      throw new IllegalStateException(id + " did not complete: " + end);
    }
  }

  private Answer send(Request request) {
    CompletableFuture<Answer> response = cluster.serve(control.active(), request, TIMEOUT_MS);
    await(response::isDone);
    return response.join();
  }

  private void await(BooleanSupplier condition) {
    while (!condition.getAsBoolean()) {
      if (!world.step(TimeUnit.MILLISECONDS.toNanos(TIMEOUT_MS))) {
        throw new IllegalStateException("the simulated cluster stalled" + cluster.describeNodes());
      }
    }
  }

  private static final class Setup implements EngineSetup {
    @Override
    public EngineConfig config(int node, SimRandom random) {
      return EngineConfig.of("slow", "n" + node, SimCluster.GROUP);
    }

    @Override
    public List<WorkflowType<?, ?>> types(int node, SimRuntime runtime) {
      return List.of(ORDER);
    }

    @Override
    public NodeListener listener(int node) {
      return new NodeListener() {};
    }

    @Override
    public EngineThreads.Kind threads() {
      return EngineThreads.Kind.best();
    }

    @Override
    public boolean clocksAreSet() {
      return false;
    }
  }
}
