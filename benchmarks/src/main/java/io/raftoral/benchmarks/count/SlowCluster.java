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
import io.raftoral.workflow.internal.engine.cluster.EngineConfig;
import io.raftoral.workflow.internal.engine.read.EngineViews;
import io.raftoral.workflow.internal.payload.Payloads;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Format;
import io.raftoral.workflow.internal.wire.Request;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Three simulated nodes whose commits take about 5 ms, for counts that are reproducible only in
 * virtual time. For example, whether a commit notification can wait for the next append depends on
 * the time between entries.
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

  private final World world = new World(SEED);
  private final SimCluster cluster;
  private final ClusterControl control;

  private SlowCluster(List<WorkflowType<?, ?>> types) {
    SimPlan plan = SimPlan.calm(SEED, NODES, TIMEOUT_MS).withKnobs(KNOBS);
    cluster = new SimCluster(world, plan, Trace.recent(), new Marks(), new Setup(types));
    control = new ClusterControl(cluster);
  }

  static SlowCluster start(List<WorkflowType<?, ?>> types) {
    SlowCluster slow = new SlowCluster(types);
    slow.bootstrap();
    return slow;
  }

  /** Runs workflows sequentially on a new cluster, and returns the average number of messages. */
  static double framesPerOrder(int valueBytes) {
    WorkflowType<?, ?> type = WorkflowType.of(OrderWorkflow.class);
    SlowCluster slow = start(List.of(type));
    SampleOrders orders = new SampleOrders(valueBytes);
    long sentBefore = slow.cluster.messagesSent();
    for (int i = 0; i < RUNS; i++) {
      slow.run(type, "order-" + i, orders.next());
    }
    return (double) (slow.cluster.messagesSent() - sentBefore) / RUNS;
  }

  private void bootstrap() {
    cluster.start();
    await(() -> control.leader() != 0);
    EngineViews leader = Objects.requireNonNull(control.engine(control.leader())).views();
    for (int node = 1; node <= NODES; node++) {
      send(new Request.Announce(node, "n" + node, leader.announcedTypes(), "announce-" + node));
    }
    await(() -> leader.format() == Format.NEWEST);
  }

  private void run(WorkflowType<?, ?> type, String id, SampleOrder order) {
    byte[] input = Payloads.ofRequests().encode("the order", SampleOrder.class, order);
    send(new Request.Start(type.name(), type.version(), id, input));
    awaitCompletion(id);
  }

  void awaitCompletion(String id) {
    Answer end = send(new Request.AwaitEnd(id, Request.AwaitEnd.ANY));
    if (!(end instanceof Answer.Completed)) {
      throw new IllegalStateException(id + " did not complete: " + end);
    }
  }

  void awaitShadows() {
    await(control::isIdle);
  }

  String leader() {
    return "n" + control.active();
  }

  Answer send(Request request) {
    return await(serve(request));
  }

  CompletableFuture<Answer> serve(Request request) {
    return cluster.serve(control.leader(), request, TIMEOUT_MS);
  }

  Answer await(CompletableFuture<Answer> response) {
    await(response::isDone);
    if (response.join() instanceof Answer.Refused refused) {
      throw new IllegalStateException("the simulated cluster refused a request: " + refused);
    }
    return response.join();
  }

  void await(BooleanSupplier condition) {
    while (!condition.getAsBoolean()) {
      if (!world.step(TimeUnit.MILLISECONDS.toNanos(TIMEOUT_MS))) {
        throw new IllegalStateException("the simulated cluster stalled" + cluster.describeNodes());
      }
    }
  }

  private record Setup(List<WorkflowType<?, ?>> registered) implements EngineSetup {
    @Override
    public EngineConfig config(int node, SimRandom random) {
      return EngineConfig.of("slow", "n" + node, SimCluster.GROUP);
    }

    @Override
    public List<WorkflowType<?, ?>> types(int node, SimRuntime runtime) {
      return registered;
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
