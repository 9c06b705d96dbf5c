package io.raftoral.simulation.workload;

import io.raftoral.raft.message.Message;
import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.plan.Fault;
import io.raftoral.simulation.plan.SimPlan;
import io.raftoral.simulation.workflow.WorkflowCluster;
import io.raftoral.workflow.ImpairedNode;
import io.raftoral.workflow.internal.engine.WorkflowEngine;
import io.raftoral.workflow.internal.engine.owners.SlowNodes;
import io.raftoral.workflow.internal.engine.state.model.OwnerTable;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Checks which nodes are named and set aside, against what the plan's faults have done to them. */
final class SlowNodeRules {
  private static final long MOVE_MS = 10_000;
  private static final long RECOVERY_MS = 30_000;

  /** The time in which every node learns of a change. */
  private static final long SPREAD_MS = 6_000;

  /** Covers the interval between checks, and a new leader's first decision reaching its peers. */
  private static final long NEW_LEADER_MS = 3_000;

  private final WorkflowCluster cluster;
  private final SimPlan plan;
  private final boolean enabled;
  private final List<Sickness> sicknesses;
  private final Set<String> everAside = new TreeSet<>();

  /**
   * When a node last had no leader. Only a leader readmits a node, and votes may split repeatedly.
   */
  private final Map<Integer, Long> leaderlessMs = new HashMap<>();

  /** A fault that the detector should notice; {@code node} is 0 if it follows a role. */
  private record Sickness(Fault fault, int node, String cause, long ms) {
    static @Nullable Sickness of(Fault fault) {
      return switch (fault) {
        case Fault.LinksSlow f when f.atMs() > 0 ->
            new Sickness(f, f.target().node(), "latency", f.delayMs());
        case Fault.DiskSlow f -> new Sickness(f, f.target().node(), "disk", f.syncMs());
        case Fault.EffectsFail f -> new Sickness(f, f.target().node(), "effects", f.afterMs());
        default -> null;
      };
    }

    boolean isMasked() {
      return fault instanceof Fault.DiskSlow && ms < 1_000;
    }
  }

  SlowNodeRules(WorkflowCluster cluster, SimPlan plan, boolean enabled) {
    this.cluster = cluster;
    this.plan = plan;
    this.enabled = enabled;
    sicknesses = plan.faults().stream().map(Sickness::of).filter(Objects::nonNull).toList();
  }

  /** Returns the only node with a fault; 0 if there is none, or there are other faults. */
  int onlySickNode() {
    long faults = plan.faults().stream().filter(each -> !(each instanceof Fault.Transfer)).count();
    return faults == 1 && sicknesses.size() == 1 && plan.nodes() > 2
        ? sicknesses.getFirst().node
        : 0;
  }

  void check(int node, WorkflowEngine engine, long nowMs) {
    SlowNodes view = engine.ownership().slowNodes();
    List<String> aside =
        view.impaired().stream()
            .filter(each -> each.state().equals("aside"))
            .map(ImpairedNode::node)
            .toList();
    everAside.addAll(aside);
    long up =
        plan.nodes()
            - plan.faults().stream()
                .filter(each ->
                    each instanceof Fault.Crash
                        && nowMs > each.atMs() + SPREAD_MS
                        && nowMs < endMs(each))
                .count();
    if (engine.leadership().role().leader() == Message.NOBODY) {
      leaderlessMs.put(node, nowMs);
    }
    boolean awaitsLeader = nowMs < leaderlessMs.getOrDefault(node, 0L) + NEW_LEADER_MS;
    boolean hasPartitions = plan.faults().stream().anyMatch(Fault.Partition.class::isInstance);
    require(
        node,
        view,
        hasPartitions || aside.stream().allMatch(this::mayBeSick),
        "only a node that is worse than its peers to be set aside");
    require(
        node,
        view,
        aside.isEmpty() || awaitsLeader || up - 1 > plan.nodes() / 2,
        "no node to be aside unless the others are a majority");
    require(
        node,
        view,
        up > plan.nodes() / 2 || view.notServingProblem() == null,
        "the nodes of a cluster without a leader to stay ready");
    require(
        node,
        view,
        enabled || aside.isEmpty() && engine.healthChecks().problems().isEmpty(),
        "nothing but reports without the switch");
    require(
        node,
        view,
        everAside.size() <= 1 || sicknesses.stream().anyMatch(each -> each.node > 0),
        "slowness that follows the leader to set only one node aside");
    if (onlySickNode() > 0) {
      checkTimeline(node, engine, nowMs);
    }
  }

  private boolean mayBeSick(String name) {
    boolean allAlike = sicknesses.stream().map(Sickness::node).distinct().count() == plan.nodes();
    return !allAlike
        && sicknesses.stream().anyMatch(each -> each.node == 0 || name.equals("n" + each.node));
  }

  private void checkTimeline(int node, WorkflowEngine engine, long nowMs) {
    Sickness sick = sicknesses.getFirst();
    boolean effects = sick.fault instanceof Fault.EffectsFail;
    boolean shared = engine.ownership().isShared();
    if (nowMs < sick.fault.atMs() + MOVE_MS
        || sick.fault.durationMs() < MOVE_MS
        || effects && !shared) {
      return;
    }
    SlowNodes view = engine.ownership().slowNodes();
    List<String> reported =
        view.impaired().stream()
            .map(each -> each.node() + " " + each.cause() + " " + each.state())
            .toList();
    boolean ejected = enabled && !sick.isMasked();
    double share =
        engine.ownership().owners().shares().entrySet().stream()
                .filter(each -> each.getKey().node() == sick.node)
                .mapToInt(Map.Entry::getValue)
                .sum()
            / (double) OwnerTable.SLOTS;
    // Without work, nothing shows when side effects recover.
    long healedMs = effects && ejected ? sick.fault.atMs() + MOVE_MS : endMs(sick.fault);
    if (nowMs < healedMs + (ejected ? RECOVERY_MS : 0)) {
      String expected = "n" + sick.node + " " + sick.cause + (ejected ? " aside" : " suspect");
      require(node, view, reported.equals(List.of(expected)), "the report " + expected);
      if (ejected && node != sick.node) {
        require(
            node, view, share < 0.01, "the sick node to lose its idle slots, not to own " + share);
        require(
            node,
            view,
            effects || engine.leadership().role().leader() != sick.node,
            "another leader");
      }
    } else if (nowMs
        > endMs(sick.fault) + (effects ? 3 : 1) * RECOVERY_MS + MOVE_MS + SPREAD_MS / 2) {
      require(
          node,
          view,
          reported.isEmpty() && (!shared || share > 0.7 / plan.nodes()),
          "the healed node to return, not to own " + share);
    } else if (effects
        && ejected
        && nowMs / 1_000 == (healedMs + 2 * RECOVERY_MS + SPREAD_MS) / 1_000) {
      require(node, view, share > 0.04 && share < 0.11, "a small share on probation, not " + share);
    }
  }

  private static long endMs(Fault fault) {
    return fault.atMs() + fault.durationMs();
  }

  private void require(int node, SlowNodes view, boolean holds, String expected) {
    if (!holds) {
      cluster.violated(Invariant.TIMELY, node, expected, "it reports " + view.impaired());
    }
  }
}
