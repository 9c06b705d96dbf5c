package io.raftoral.simulation.workload;

import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.check.Marks;
import io.raftoral.simulation.plan.Fault;
import io.raftoral.simulation.plan.SimPlan;
import io.raftoral.simulation.workflow.EngineThreads;
import io.raftoral.simulation.workflow.SimRuntime;
import io.raftoral.simulation.workflow.WorkflowCluster;
import io.raftoral.simulation.world.SimRandom;
import io.raftoral.simulation.world.World;
import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.NodeListener;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.engine.WorkflowEngine;
import io.raftoral.workflow.internal.engine.cluster.EngineConfig;
import io.raftoral.workflow.internal.wire.Holder;
import io.raftoral.workflow.internal.wire.Request;
import java.net.ConnectException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Places orders at a steady rate through random nodes, once the processes are old enough to be
 * judged, under {@link SlowNodeRules}. Every twelfth seed leaves {@code avoidSlowNodes} off. If one
 * node is sick, a second workflow type can run only there.
 */
public final class SlowNodeWorkload extends ClusterWorkload {
  private static final long FIRST_ORDER_MS = 61_000;
  private static final long POLL_MS = 500;
  private static final long REQUEST_MS = 2_000;
  private static final String LABEL = "gpu";

  private final SimPlan plan;
  private final SimRandom random;
  private final SlowNodeRules rules;
  private final boolean enabled;
  private final boolean everyNode;

  /** Whether every move is planned, and so must interrupt no at-most-once effect. */
  private final boolean movesAreGraceful;

  private final Map<Integer, Fault.EffectsFail> failing = new HashMap<>();
  private final Set<String> unfinished = new TreeSet<>();
  private final Set<String> charges = new HashSet<>();
  private long processes;

  /** Schedules the orders and the checks. */
  public SlowNodeWorkload(
      World world,
      WorkflowCluster cluster,
      Marks marks,
      SimPlan plan,
      ReferenceState reference,
      EngineThreads.Kind threads) {
    super(world, cluster, reference, threads);
    this.plan = plan;
    random = world.random("slow");
    enabled = plan.seed() % 12 != 0;
    everyNode = plan.workload().owners() != SimPlan.OwnerPolicy.LEADER;
    rules = new SlowNodeRules(cluster, plan, enabled);
    movesAreGraceful =
        rules.onlySickNode() > 0
            && plan.faults().stream()
                .allMatch(each ->
                    switch (each) {
                      case Fault.Transfer _ -> each.atMs() < FIRST_ORDER_MS;
                      // Slower links let leases lapse.
                      case Fault.LinksSlow links -> links.delayMs() <= 150;
                      default -> each instanceof Fault.EffectsFail;
                    });
    RollingUpgrade announcements = new RollingUpgrade(world, cluster, marks);
    for (int node = 1; node <= plan.allNodes(); node++) {
      announcements.announce(node);
    }
    for (int number = 0; number < plan.workload().workflows(); number++) {
      String id = "order-" + number;
      unfinished.add(id);
      later(FIRST_ORDER_MS + number * plan.workload().thinkMs(), () -> place(id));
    }
    later(FIRST_ORDER_MS, this::check);
  }

  private void later(long delayMs, Runnable action) {
    world.later(delayMs * 1_000_000, action);
  }

  private long nowMs() {
    return world.nowNanos() / 1_000_000;
  }

  /** Starts an order, and follows it to its end. */
  private void place(String id) {
    RunRules.Run run = reference.runs().newest(id);
    if (run != null && !run.isOpen()) {
      unfinished.remove(id);
      return;
    }
    if (run == null) {
      int node = 1 + random.nextInt(cluster.nodes());
      cluster.onNode(
          node,
          _ -> {
            var _ =
                cluster.serve(
                    node, new Request.Start("order", 1, id, new byte[] {'0'}), REQUEST_MS);
          });
    }
    later(REQUEST_MS, () -> place(id));
  }

  private void check() {
    if (nowMs() >= plan.faultMs()) {
      return;
    }
    cluster.onEachNode((node, engine) -> rules.check(node, engine, nowMs()));
    if (movesAreGraceful && reference.owners().owners().contains(Holder.NOBODY)) {
      cluster.violated(
          Invariant.TIMELY,
          0,
          "the only node that can run a type to keep it",
          "its slots have no owner");
    }
    later(POLL_MS, this::check);
  }

  @Override
  public void failEffects(int node, Fault.EffectsFail fault) {
    failing.put(node, fault);
  }

  private long reserve(int node, SimRuntime runtime) throws InterruptedException, ConnectException {
    Fault.EffectsFail fault = failing.get(node);
    if (fault != null && nowMs() < fault.atMs() + fault.durationMs()) {
      runtime.sleep(fault.afterMs() * 1_000_000);
      throw new ConnectException("refused");
    }
    runtime.sleep(random.exponential(10e6));
    return 0;
  }

  private long charge(int node, SimRuntime runtime, String id) throws InterruptedException {
    if (!charges.add(id)) {
      cluster.violated(
          Invariant.I9_JOURNAL, node, "an at-most-once effect to run once", id + " runs it again");
    }
    try {
      runtime.sleep(random.between(1, 300) * 1_000_000);
      return 0;
    } catch (InterruptedException e) {
      if (movesAreGraceful) {
        cluster.violated(
            Invariant.TIMELY,
            node,
            "stepping aside to interrupt no at-most-once effect",
            id + " is interrupted");
      }
      throw e;
    }
  }

  @Override
  public List<WorkflowType<?, ?>> types(int node, SimRuntime runtime) {
    List<WorkflowType<?, ?>> types = new ArrayList<>();
    types.add(
        WorkflowType.of(
            "order",
            1,
            Long.class,
            Long.class,
            (context, _) -> {
              context
                  .sideEffect("reserve", Long.class, _ -> reserve(node, runtime))
                  .withTimeout(Program.LONG_TIMEOUT)
                  .withRetry(RetryPolicy.exponential(3, Duration.ofSeconds(1)))
                  .call();
              return context
                  .sideEffect(
                      "charge", Long.class, call -> charge(node, runtime, call.workflowId()))
                  .withTimeout(Program.LONG_TIMEOUT)
                  .withDelivery(Delivery.AT_MOST_ONCE)
                  .call();
            }));
    if (everyNode && rules.onlySickNode() > 0) {
      types.add(
          WorkflowType.of("render", 1, Long.class, Long.class, (_, input) -> input)
              .withRunsOn(LABEL));
    }
    return types;
  }

  @Override
  public EngineConfig config(int node, SimRandom nodeRandom) {
    Set<String> labels = node == rules.onlySickNode() ? Set.of(LABEL) : Set.of();
    return EngineConfig.of("sim", "n" + node, 1)
        .withSharing(
            new EngineConfig.Sharing(
                everyNode, new Holder(node, ++processes), cluster.electionTimeoutMs(), labels))
        .withLeaseMarginMs(RandomWorkflows.LEASE_MARGIN_MS)
        .withShadowLagMs(1_000);
  }

  @Override
  public void bound(WorkflowEngine engine) {
    engine.setAvoidSlowNodes(enabled);
    engine.startProbes();
  }

  @Override
  public void heal() {
    failing.clear();
  }

  @Override
  public @Nullable String waitsFor() {
    return unfinished.isEmpty() ? null : unfinished.iterator().next() + " has not ended";
  }

  @Override
  public NodeListener listener(int node) {
    return NodeListener.NONE;
  }
}
