package io.raftoral.simulation.cluster;

import io.raftoral.simulation.plan.Fault;
import io.raftoral.simulation.workflow.EngineMachine;
import io.raftoral.simulation.workflow.SimRuntime;
import io.raftoral.workflow.internal.engine.WorkflowEngine;
import io.raftoral.workflow.internal.engine.state.codec.KeyLayout;
import io.raftoral.workflow.internal.engine.state.model.OwnerTable;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Format;
import io.raftoral.workflow.internal.wire.Holder;
import io.raftoral.workflow.internal.wire.Request;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Lets a test inspect a cluster and inject faults, which take effect immediately, between two
 * events. All methods refer to the first Raft group.
 */
public final class ClusterControl {
  private final SimCluster cluster;

  /** The version of the owner table from which {@code holders} was cached. */
  private long seenVersion;

  private Set<Holder> holders = Set.of();

  public ClusterControl(SimCluster cluster) {
    this.cluster = cluster;
  }

  /** Returns the number of nodes. Node numbers start at 1. */
  public int nodes() {
    return cluster.nodes();
  }

  /** Virtual time since the run began, in nanoseconds. */
  public long nowNanos() {
    return cluster.nowNanos();
  }

  public boolean isUp(int node) {
    return cluster.node(node).isUp();
  }

  /** Whether a node is up and not paused. */
  public boolean isAwake(int node) {
    return isUp(node) && cluster.node(node).pausedUntilNanos <= cluster.nowNanos();
  }

  /** Whether the link from one node to another is intact. */
  public boolean reaches(int from, int to) {
    return !cluster.network().isCut(from, to);
  }

  /** Returns the term that a node believes it leads, or 0 if it is not a leader or is down. */
  public long leads(int node) {
    SimProcess process = cluster.node(node).process;
    SimGroup group = process == null ? null : process.group(SimCluster.GROUP);
    return group != null && group.leads() ? group.term() : 0;
  }

  /** Returns the node's applied index, or 0 if it is down. */
  public long applied(int node) {
    return cluster.applied(node, SimCluster.GROUP);
  }

  /** Returns the last index of a node's log, or 0 if the node is down. */
  public long lastIndex(int node) {
    SimProcess process = cluster.node(node).process;
    return process == null ? 0 : process.log().issued(SimCluster.GROUP).lastIndex();
  }

  /** Returns the highest index that any leader has committed. */
  public long committed() {
    return cluster.checks().committed(SimCluster.GROUP);
  }

  /**
   * Cuts a node's power, which loses unsynced writes. The node stays down until it is restarted.
   */
  public void kill(int node) {
    cluster.node(node).stop(true, "is killed by the test");
  }

  public void restart(int node) {
    cluster.node(node).start();
  }

  /** Cuts or restores one direction of a link. */
  public void cut(int from, int to, boolean on) {
    cluster.network().cut(from, to, on);
  }

  /** Adds a delay to each sync of a node's log. */
  public void slowDisk(int node, long syncMs) {
    cluster.node(node).disk.slowDown(syncMs * 1_000_000);
  }

  /** Injects a fault now. It ends by itself. */
  public void inject(Fault fault) {
    cluster.inject(fault);
  }

  /** Whether the other nodes can replace this node's data. */
  public boolean mayLoseData(int node) {
    return cluster.mayLoseData(node);
  }

  /** Returns the node whose current process has this runtime, or 0. */
  public int nodeOf(SimRuntime runtime) {
    for (int id = 1; id <= cluster.nodes(); id++) {
      EngineMachine machine = machine(id);
      if (machine != null && machine.runtime().equals(runtime)) {
        return id;
      }
    }
    return 0;
  }

  /** Sets all wall clocks, before the nodes start. */
  public void setClocks(long nowMs) {
    for (int id = 1; id <= cluster.nodes(); id++) {
      cluster.node(id).clock.jump(nowMs - nowMs(id));
    }
  }

  /** Restores all links. */
  public void restoreLinks() {
    cluster.network().heal();
  }

  /**
   * The leader that accepts announcements, 0 if there is none. In a new cluster, it is not yet
   * active.
   */
  public int leader() {
    for (int id = 1; id <= cluster.nodes(); id++) {
      WorkflowEngine engine = engine(id);
      if (engine != null
          && (engine.isActive() || engine.views().format() < Format.EXECUTABLE)
          && id == cluster.checks().newestLeader(SimCluster.GROUP)) {
        return id;
      }
    }
    return 0;
  }

  /** The node whose engine runs workflows actively, 0 if there is none. */
  public int active() {
    for (int id = 1; id <= cluster.nodes(); id++) {
      WorkflowEngine engine = engine(id);
      if (engine != null
          && engine.isActive()
          && id == cluster.checks().newestLeader(SimCluster.GROUP)) {
        return id;
      }
    }
    return 0;
  }

  /**
   * Returns the node that executes a workflow: its owner, or the leader if there is no owner table.
   * Returns 0 if no node does.
   */
  public int ownerOf(String workflowId) {
    int leader = active();
    WorkflowEngine leaderEngine = leader == 0 ? null : engine(leader);
    Holder owner =
        leaderEngine == null
            ? null
            : leaderEngine.ownership().owners().owner(KeyLayout.slot(workflowId));
    if (owner == null) {
      return leader;
    }
    WorkflowEngine engine = engine((int) owner.node());
    boolean ownsSlot = engine != null && engine.ownership().owns(KeyLayout.slot(workflowId));
    return ownsSlot ? (int) owner.node() : 0;
  }

  /** Whether the leader has yet to reassign the workflows of a dead or unreachable owner. */
  private boolean hasOrphanedWorkflows(int leader, WorkflowEngine leaderEngine) {
    OwnerTable owners = leaderEngine.ownership().owners();
    if (owners.version() != seenVersion) {
      seenVersion = owners.version();
      holders = owners.shares().keySet();
    }
    for (Holder holder : holders) {
      int node = (int) holder.node();
      WorkflowEngine engine = engine(node);
      if (engine == null
          || !engine.ownership().self().equals(holder)
          || !reaches(leader, node)
          || !reaches(node, leader)) {
        return true;
      }
    }
    return false;
  }

  /** The engine of a node, null if it is down. */
  public @Nullable WorkflowEngine engine(int node) {
    EngineMachine machine = machine(node);
    return machine == null ? null : machine.engine();
  }

  /**
   * Passes a request to the production request server of a running node.
   *
   * @param local whether the node must respond without forwarding the request
   */
  public CompletableFuture<Answer> serve(int node, Request request, boolean local, long timeoutMs) {
    return Objects.requireNonNull(cluster.node(node).process)
        .requests()
        .serve(request, local, timeoutMs);
  }

  private @Nullable EngineMachine machine(int node) {
    SimProcess process = cluster.node(node).process;
    return process == null ? null : process.group(SimCluster.GROUP).engine();
  }

  /** Whether a node has more in its log than is committed. */
  public boolean hasUncommitted(int node) {
    SimProcess process = cluster.node(node).process;
    return process != null
        && process.log().issued(SimCluster.GROUP).lastIndex()
            > cluster.checks().committed(SimCluster.GROUP);
  }

  /**
   * Whether every proposal is committed and applied on all reachable nodes, no thread is runnable,
   * and no election is due.
   */
  public boolean isIdle() {
    int leader = active();
    WorkflowEngine leaderEngine = leader == 0 ? null : engine(leader);
    if (leaderEngine == null
        || hasUncommitted(leader)
        || hasOrphanedWorkflows(leader, leaderEngine)) {
      return false;
    }
    long end = cluster.checks().committed(SimCluster.GROUP);
    for (int id = 1; id <= cluster.nodes(); id++) {
      SimProcess process = cluster.node(id).process;
      if (process == null) {
        continue;
      }
      boolean reachable =
          id == leader
              || !cluster.network().isCut(leader, id) && !cluster.network().isCut(id, leader);
      EngineMachine machine = machine(id);
      boolean busy = process.pumping() || machine != null && machine.runtime().hasRunnableWork();
      if (busy || reachable && process.group(SimCluster.GROUP).appliedIndex() < end) {
        return false;
      }
    }
    return reachesQuorum(leader) || !hasQuorum();
  }

  /** Whether any node could win an election. */
  public boolean hasQuorum() {
    for (int node = 1; node <= nodes(); node++) {
      if (isUp(node) && reachesQuorum(node)) {
        return true;
      }
    }
    return false;
  }

  private boolean reachesQuorum(int node) {
    int reached = 0;
    for (int peer = 1; peer <= nodes(); peer++) {
      reached += isUp(peer) && reaches(node, peer) && reaches(peer, node) ? 1 : 0;
    }
    return reached > nodes() / 2;
  }

  /** How long until the next alarm of any engine, in nanoseconds; negative if none is set. */
  public long nextAlarmNanos() {
    long next = -1;
    for (int id = 1; id <= cluster.nodes(); id++) {
      EngineMachine machine = machine(id);
      long alarm = machine == null ? -1 : machine.runtime().nextAlarmNanos();
      next = alarm >= 0 && (next < 0 || alarm < next) ? alarm : next;
    }
    return next;
  }

  /** Advances wall-clock time and engine timers. No time passes for Raft, disks or the network. */
  public void skipTime(long nanos) {
    for (int id = 1; id <= cluster.nodes(); id++) {
      cluster.node(id).clock.skipTime(nanos);
      EngineMachine machine = machine(id);
      SimRuntime runtime = machine == null ? null : machine.runtime();
      if (runtime != null) {
        runtime.onTimeSkipped();
      }
    }
  }

  /**
   * Stops firing engine timers and starting side effects. Threads continue until they need either.
   */
  public void stopTimersAndEffects() {
    for (int id = 1; id <= cluster.nodes(); id++) {
      EngineMachine machine = machine(id);
      if (machine != null) {
        machine.runtime().stopTimersAndEffects();
      }
    }
  }

  /** The wall clock of a node, in milliseconds since the epoch. */
  public long nowMs(int node) {
    return cluster.node(node).clock.nowMs();
  }
}
