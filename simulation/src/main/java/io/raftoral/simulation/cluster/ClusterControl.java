package io.raftoral.simulation.cluster;

import io.raftoral.simulation.workflow.EngineMachine;
import io.raftoral.simulation.workflow.SimRuntime;
import io.raftoral.workflow.engine.WorkflowEngine;
import io.raftoral.workflow.engine.state.codec.KeyLayout;
import io.raftoral.workflow.engine.state.model.OwnerTable;
import io.raftoral.workflow.wire.Holder;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A cluster in the hands of a test: what it does to nodes and links, what it sees of them, and
 * whether anything is going on. Faults happen at once, between two events. Of several Raft groups
 * the first is meant.
 */
public final class ClusterControl {
  private final SimCluster cluster;

  /** The version of the table of owners that was looked at last, and who is in it. */
  private long seenVersion;

  private Set<Holder> holders = Set.of();

  /** Takes hold of a cluster. */
  public ClusterControl(SimCluster cluster) {
    this.cluster = cluster;
  }

  /** Nodes are numbered from 1 to this. */
  public int nodes() {
    return cluster.nodes();
  }

  /** Virtual time since the run began, in nanoseconds. */
  public long nowNanos() {
    return cluster.nowNanos();
  }

  /** Whether a node's process runs. */
  public boolean isUp(int node) {
    return cluster.node(node).isUp();
  }

  /** Whether it runs and does not stand still. */
  public boolean isAwake(int node) {
    return isUp(node) && cluster.node(node).pausedUntilNanos <= cluster.nowNanos();
  }

  /** Whether what one node sends reaches another, as far as cuts are concerned. */
  public boolean reaches(int from, int to) {
    return !cluster.network().isCut(from, to);
  }

  /** The term that a node leads by its own account; 0 if it does not lead or is down. */
  public long leads(int node) {
    SimProcess process = cluster.node(node).process;
    SimGroup group = process == null ? null : process.group(SimCluster.GROUP);
    return group != null && group.leads() ? group.term() : 0;
  }

  /** Up to which index a node's state machine has applied the log; 0 if it is down. */
  public long applied(int node) {
    return cluster.applied(node, SimCluster.GROUP);
  }

  /** Where a node's log ends; 0 if it is down. */
  public long lastIndex(int node) {
    SimProcess process = cluster.node(node).process;
    return process == null ? 0 : process.log().issued(SimCluster.GROUP).lastIndex();
  }

  /** Up to which index the log is committed, by whatever leader. */
  public long committed() {
    return cluster.checks().committed(SimCluster.GROUP);
  }

  /**
   * The process of a node and its machine die; what was not synced is lost. Stays down until it is
   * restarted.
   */
  public void kill(int node) {
    cluster.node(node).stop(true, "is killed by the test");
  }

  /** Starts a node that is down. */
  public void restart(int node) {
    cluster.node(node).start();
  }

  /** Cuts or mends the link from one node to another, in this direction. */
  public void cut(int from, int to, boolean on) {
    cluster.network().cut(from, to, on);
  }

  /** All links are whole again. */
  public void mend() {
    cluster.network().heal();
  }

  /** The node whose engine runs workflows actively, 0 if there is none. */
  public int active() {
    for (int id = 1; id <= cluster.nodes(); id++) {
      WorkflowEngine engine = engine(id);
      if (engine != null
          && engine.status().active()
          && id == cluster.checks().newestLeader(SimCluster.GROUP)) {
        return id;
      }
    }
    return 0;
  }

  /**
   * The node that acts for a workflow: its owner or, where there are none, the leader; 0 if none
   * does.
   */
  public int actsFor(String workflowId) {
    int leader = active();
    WorkflowEngine leading = leader == 0 ? null : engine(leader);
    Holder owner =
        leading == null ? null : leading.ownership().owners().owner(KeyLayout.slot(workflowId));
    if (owner == null) {
      return leader;
    }
    WorkflowEngine engine = engine((int) owner.node());
    boolean acts = engine != null && engine.ownership().owns(KeyLayout.slot(workflowId));
    return acts ? (int) owner.node() : 0;
  }

  /**
   * Whether a leader still has to give workflows to others, since their owner is gone or out of
   * reach.
   */
  private boolean isOrphaned(int leader, WorkflowEngine leading) {
    OwnerTable owners = leading.ownership().owners();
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
   * Whether nothing moves but clocks: everything that was proposed is committed and applied on all
   * nodes that can hear of it, and no thread wants a turn.
   */
  public boolean isIdle() {
    int leader = active();
    WorkflowEngine leading = leader == 0 ? null : engine(leader);
    if (leading == null || hasUncommitted(leader) || isOrphaned(leader, leading)) {
      return false;
    }
    long end = cluster.checks().committed(SimCluster.GROUP);
    for (int id = 1; id <= cluster.nodes(); id++) {
      SimProcess process = cluster.node(id).process;
      if (process == null) {
        continue;
      }
      boolean reached =
          id == leader
              || !cluster.network().isCut(leader, id) && !cluster.network().isCut(id, leader);
      EngineMachine machine = machine(id);
      boolean busy = process.pumping() || machine != null && machine.runtime().hasTurns();
      if (busy || reached && process.group(SimCluster.GROUP).appliedIndex() < end) {
        return false;
      }
    }
    return true;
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

  /**
   * The clocks on the walls move on, and engines' timers with them; for everything else no time
   * passes.
   */
  public void leap(long nanos) {
    for (int id = 1; id <= cluster.nodes(); id++) {
      cluster.node(id).clock.leap(nanos);
      EngineMachine machine = machine(id);
      SimRuntime runtime = machine == null ? null : machine.runtime();
      if (runtime != null) {
        runtime.leapt();
      }
    }
  }

  /**
   * From now on no engine's timer goes off, and no side effect begins: threads go as far as they
   * get without.
   */
  public void runOut() {
    for (int id = 1; id <= cluster.nodes(); id++) {
      EngineMachine machine = machine(id);
      if (machine != null) {
        machine.runtime().runOut();
      }
    }
  }

  /** The wall clock of a node, in milliseconds since the epoch. */
  public long nowMs(int node) {
    return cluster.node(node).clock.nowMs();
  }
}
