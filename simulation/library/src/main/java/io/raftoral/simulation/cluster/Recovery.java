package io.raftoral.simulation.cluster;

import io.raftoral.raft.membership.ConfState;
import io.raftoral.raft.message.HardState;
import io.raftoral.simulation.check.ClusterChecks;
import io.raftoral.simulation.check.Marks.Mark;
import io.raftoral.simulation.disk.LogImage;
import io.raftoral.simulation.plan.Fault;
import io.raftoral.simulation.trace.Trace.TraceLine;
import io.raftoral.simulation.world.SimRandom;
import io.raftoral.simulation.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Heals the cluster after the fault phase, and determines whether it can recover and whether it has
 * converged.
 */
final class Recovery {
  private static final long GROUP = SimCluster.GROUP;

  private final SimCluster cluster;
  private final World world;
  private final ClusterChecks checks;

  Recovery(SimCluster cluster, World world, ClusterChecks checks) {
    this.cluster = cluster;
    this.world = world;
    this.checks = checks;
  }

  /**
   * Ends all faults: restores links, corrects clocks and restarts members. In some runs, only a
   * random quorum comes back.
   */
  void heal() {
    cluster.trace(TraceLine.Kind.FAULT, 0, "healed");
    cluster.network().heal();
    cluster.congestion().heal();
    SimRandom random = world.random("heal");
    if (random.chance(0.3) && !checks.wasBootstrappedAgain()) {
      keepOnlyAQuorum(random);
    }
    // Workflow time never goes back. If clocks were reset after jumping hours ahead, workflows
    // would sleep for hours.
    long aheadMs = 0;
    for (int id = 1; cluster.engines() != null && id <= cluster.nodes(); id++) {
      aheadMs = Math.max(aheadMs, cluster.node(id).clock.furthestOffsetMs());
    }
    Set<Long> members = members();
    for (int id = 1; id <= cluster.nodes(); id++) {
      SimNode node = cluster.node(id);
      node.disk.heal();
      node.engineState.heal();
      node.clock.resume();
      node.clock.runAt(1);
      node.clock.correct(aheadMs);
      node.pausedUntilNanos = Math.min(node.pausedUntilNanos, world.nowNanos());
      node.resume();
      node.slowApplyNanos = 0;
      node.diesAfterSnapshot = false;
      if (members.contains((long) id)) {
        node.start();
      }
    }
  }

  /**
   * Stops removed nodes, as an operator would. They may otherwise campaign, which is disruptive
   * without pre-vote.
   */
  void stopNonMembers() {
    Set<Long> members = members();
    for (int id = 1; id <= cluster.nodes(); id++) {
      if (!members.contains((long) id)) {
        cluster.node(id).stop(false, "is no member");
      }
    }
  }

  /** Permanently stops nodes, one by one, as long as the rest form a quorum. */
  private void keepOnlyAQuorum(SimRandom random) {
    List<Integer> order = new ArrayList<>();
    for (int id = 1; id <= cluster.nodes(); id++) {
      order.add(random.nextInt(order.size() + 1), id);
    }
    for (int id : order) {
      if (!cluster.node(id).retired && formsQuorum(intactNodesExcept(id))) {
        cluster.node(id).stop(true, "never comes back");
        cluster.node(id).retired = true;
      }
    }
    cluster.marks().hit(Mark.HEALED_TO_A_CORE);
  }

  /** Returns the voters, outgoing voters and learners of all groups. */
  Set<Long> members() {
    Set<Long> members = new TreeSet<>();
    for (long group = 1; group <= cluster.groups(); group++) {
      members.addAll(members(group));
    }
    return members;
  }

  Set<Long> members(long group) {
    ConfState configuration = checks.configuration(group);
    Set<Long> members = new TreeSet<>(configuration.voters());
    members.addAll(configuration.votersOutgoing());
    members.addAll(configuration.learners());
    members.addAll(configuration.learnersNext());
    return members;
  }

  /** Describes why the nodes have not converged, or returns null if they have. */
  @Nullable String pendingConvergence() {
    for (long group = 1; group <= cluster.groups(); group++) {
      String difference = pendingConvergence(group);
      if (difference != null) {
        return cluster.groups() == 1 ? difference : "group " + group + ": " + difference;
      }
    }
    return null;
  }

  private @Nullable String pendingConvergence(long group) {
    int leader = checks.newestLeader(group);
    SimProcess leaderProcess = leader == 0 ? null : cluster.node(leader).process;
    if (leaderProcess == null || !leaderProcess.group(group).leads()) {
      return "there is no leader; the last one was node "
          + leader
          + " in term "
          + checks.newestTerm(group);
    }
    long end = leaderProcess.log().issued(group).lastIndex();
    if (checks.committed(group) < end) {
      return "the leader's log ends at " + end + ", committed is " + checks.committed(group);
    }
    for (long member : members(group)) {
      SimNode node = cluster.node((int) member);
      if (!node.retired && cluster.applied(node.id, group) < end) {
        return "node " + member + " has applied " + cluster.applied(node.id, group) + " of " + end;
      }
      SimProcess process = node.process;
      if (process != null && process.group(group).unanswered() > 0) {
        return "node "
            + member
            + " has not answered "
            + process.group(group).unanswered()
            + " proposals and reads";
      }
    }
    return null;
  }

  /** Whether enough machines are intact that the healed cluster must make progress. */
  boolean canRecover() {
    return formsQuorum(intactNodesExcept(0));
  }

  /** Whether a quorum remains without this node, now and after every pending membership change. */
  boolean isDispensable(int node) {
    return formsQuorum(intactNodesExcept(node));
  }

  /**
   * Whether this node may safely lose its data: a quorum remains without it, and most initial
   * members still have a log. Otherwise, the empty nodes would bootstrap the group again.
   */
  boolean mayLoseData(int node) {
    for (long group = 1; group <= cluster.groups(); group++) {
      int initialMembers = cluster.plan().nodes();
      int emptyNodes = 0;
      for (int id = 1; id <= initialMembers; id++) {
        emptyNodes += id == node || cluster.media(id, group).lastIndex() == 0 ? 1 : 0;
      }
      if (emptyNodes > initialMembers / 2 || checks.committed(group) == 0) {
        return false;
      }
    }
    return isDispensable(node);
  }

  /**
   * Whether the checks can handle data loss on a majority. That requires the register workload, one
   * group with its initial membership, and check-quorum on every node.
   */
  boolean majorityMayLoseData() {
    boolean hasInitialMembership =
        cluster.groups() == 1 && checks.configurations(GROUP, 0).size() == 1;
    return cluster.engines() == null
        && hasInitialMembership
        && allNodesCheckQuorum()
        && checks.committed(GROUP) > 0;
  }

  boolean allNodesCheckQuorum() {
    for (int id = 1; id <= cluster.nodes(); id++) {
      Fault.Reconfigure flags = cluster.node(id).flags;
      if (!(flags == null ? cluster.knobs().checkQuorum() : flags.checkQuorum())) {
        return false;
      }
    }
    return true;
  }

  /**
   * Describes why the group has not converged after a second bootstrap, or returns null if it has.
   */
  @Nullable String pendingAfterSecondBootstrap() {
    for (int id = 1; id <= cluster.nodes(); id++) {
      if (cluster.node(id).hasConflictingLog && !canRecover()) {
        return null;
      }
    }
    int leader = checks.newestLeader(GROUP);
    SimProcess leaderProcess = cluster.node(leader).process;
    if (leaderProcess == null || !leaderProcess.group(GROUP).leads()) {
      return "the newly bootstrapped group has no leader; the last one was node " + leader;
    }
    long end = leaderProcess.log().issued(GROUP).lastIndex();
    for (int id = 1; id <= cluster.plan().nodes(); id++) {
      if (cluster.node(id).isUp() && checks.hasOldData(id)) {
        return "node " + id + " is still running with the old group's data";
      }
      if (cluster.node(id).isUp() && cluster.applied(id, GROUP) < end) {
        return "node " + id + " has applied " + cluster.applied(id, GROUP) + " of " + end;
      }
    }
    return null;
  }

  /** Whether no node has a log yet. */
  private boolean isBlank(long group) {
    return lastIndex(group) == 0;
  }

  /** Returns the last index of the longest log. */
  private long lastIndex(long group) {
    long last = 0;
    for (int id = 1; id <= cluster.nodes(); id++) {
      last = Math.max(last, cluster.media(id, group).lastIndex());
    }
    return last;
  }

  private Set<Long> intactNodesExcept(int node) {
    Set<Long> intactNodes = new TreeSet<>();
    for (int id = 1; id <= cluster.nodes(); id++) {
      if (id != node && !cluster.node(id).retired && !cluster.node(id).disk.damaged()) {
        intactNodes.add((long) id);
      }
    }
    return intactNodes;
  }

  /**
   * Whether these nodes are a quorum in every group, under every committed configuration that one
   * of them may still use. A node that is unaware of a member's removal still needs its vote.
   */
  private boolean formsQuorum(Set<Long> alive) {
    for (long group = 1; group <= cluster.groups(); group++) {
      long number = group;
      int oldest = Integer.MAX_VALUE;
      for (long id : alive) {
        if (members(group).contains(id)) {
          oldest = Math.min(oldest, checks.configurationInForce((int) id, group));
        }
      }
      if (oldest == Integer.MAX_VALUE) {
        return false;
      }
      for (ConfState configuration : checks.configurations(group, oldest)) {
        if (!ClusterChecks.quorum(
            configuration, voter -> alive.contains(voter) && canVote((int) voter, number))) {
          return false;
        }
      }
    }
    return true;
  }

  /**
   * Whether a node is expected to vote. After a possible data loss, it must catch up first. It may
   * be waiting for an uncommitted entry, so it counts as caught up only when its commit index
   * covers the longest log. Storing a snapshot raises that index before the recovery has ended.
   */
  private boolean canVote(int node, long group) {
    LogImage log = cluster.media(node, group);
    HardState state = log.hardState();
    boolean initialMember = node <= cluster.plan().nodes();
    boolean mayHaveLostData =
        state.amnesic()
            || state.equals(HardState.EMPTY) && (initialMember || cluster.node(node).lostData);
    boolean hasCaughtUp = state.commit() >= lastIndex(group) && log.lastIndex() > log.startIndex();
    return !mayHaveLostData || (checks.committed(group) > 0 ? hasCaughtUp : isBlank(group));
  }
}
