package io.raftoral.simulation.cluster;

import io.raftoral.raft.driver.Group.ProposalListener;
import io.raftoral.raft.driver.Group.ReadListener;
import io.raftoral.raft.membership.ConfChange;
import io.raftoral.raft.membership.ConfState;
import io.raftoral.simulation.check.ClusterChecks;
import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.check.Marks.Mark;
import io.raftoral.simulation.plan.Fault;
import io.raftoral.simulation.world.SimRandom;
import io.raftoral.simulation.world.World;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Checks liveness after the faults have ended and the cluster has converged. First, the idle
 * cluster must keep its leader and send few messages. Then it must serve reads on every member,
 * transfer leadership, change its membership, and replace a leader that is isolated or removed.
 */
public final class LivenessCheck {
  private static final long IDLE_ELECTION_TIMEOUTS = 4;

  /** The maximum number of heartbeat rounds for owner leases per election timeout. */
  private static final long OWNER_LEASE_ROUNDS = 10;

  /** Allows for the response, and for probes of a member that is down. */
  private static final long MESSAGES_PER_HEARTBEAT = 4;

  private static final int EXTRA_MESSAGES = 100;

  private final SimCluster cluster;
  private final World world;
  private final ClusterChecks checks;
  private final SimRandom random;
  private final List<Long> undisturbedGroups = new ArrayList<>();
  private final long initialElections;
  private final long initialMessages;

  /** Sequences of probes that are selected together, because a later one undoes an earlier one. */
  private final List<List<LivenessProbe>> sequences = new ArrayList<>();

  private final Deque<LivenessProbe> pendingProbes = new ArrayDeque<>();

  /** A request to the cluster. If {@code once} is set, a stable cluster must not need a retry. */
  private record LivenessProbe(String what, Runnable ask, BooleanSupplier done, boolean once) {
    LivenessProbe(String what, Runnable ask, BooleanSupplier done) {
      this(what, ask, done, false);
    }
  }

  /** Whether the current probe was sent to a stable cluster without late messages. */
  private boolean sentWhileStable;

  LivenessCheck(SimCluster cluster, World world) {
    this.cluster = cluster;
    this.world = world;
    this.checks = cluster.checks();
    this.random = world.random("exam");
    for (long group = 1; group <= cluster.groups(); group++) {
      if (!hasRunningNonMembers(group)) {
        undisturbedGroups.add(group);
      }
    }
    this.initialElections = campaigns();
    this.initialMessages = cluster.messagesSent();
  }

  /**
   * Whether a node that was removed from this group is still running for another group. It may
   * campaign forever, which is disruptive without pre-vote.
   */
  private boolean hasRunningNonMembers(long group) {
    for (int id = 1; id <= cluster.nodes(); id++) {
      if (cluster.node(id).isUp() && !cluster.isMember(id, group)) {
        return true;
      }
    }
    return false;
  }

  /** Counts the elections that were not caused by a leadership transfer. */
  private long campaigns() {
    return undisturbedGroups.stream().mapToLong(checks::elections).sum()
        - cluster.marks().count(Mark.LEADERSHIP_TRANSFERRED);
  }

  private long timeoutNanos() {
    return cluster.knobs().electionTimeoutMs() * 1_000_000;
  }

  /** Returns the length of the idle period. */
  public long idleNanos() {
    return IDLE_ELECTION_TIMEOUTS * timeoutNanos();
  }

  /** Describes unexpected activity during the idle period, or returns null. */
  public @Nullable String unexpectedActivity() {
    if (campaigns() > initialElections) {
      return campaigns() - initialElections + " elections without a fault";
    }
    long heartbeats =
        IDLE_ELECTION_TIMEOUTS * cluster.knobs().electionTicks() / cluster.knobs().heartbeatTicks()
            + 1;
    if (cluster.engines() != null) {
      heartbeats += IDLE_ELECTION_TIMEOUTS * OWNER_LEASE_ROUNDS;
    }
    long bound =
        MESSAGES_PER_HEARTBEAT * heartbeats * cluster.nodes() * cluster.groups() + EXTRA_MESSAGES;
    long sent = cluster.messagesSent() - initialMessages;
    return sent > bound ? sent + " messages in an idle cluster; " + bound + " is the limit" : null;
  }

  /** Runs the probes in sequence, retrying each until it succeeds. */
  public void ask() {
    for (long group = 1; group <= cluster.groups(); group++) {
      addGroupProbes(group);
    }
    ConfState members = checks.configuration(1);
    if (cluster.allNodesCheckQuorum() && members.voters().size() > 1) {
      isolateLeader();
    }
    boolean allUp = members.voters().stream().allMatch(id -> cluster.node(id.intValue()).isUp());
    if (allUp && members.voters().size() > 2 && members.votersOutgoing().isEmpty()) {
      removeTheLeader();
    }
    int maxSequences = cluster.plan().workload().questions();
    while (maxSequences > 0 && sequences.size() > maxSequences) {
      sequences.remove(random.nextInt(sequences.size()));
    }
    if (leaderReplica(1).registers() != null) {
      IdleProbe probe = new IdleProbe(cluster, world, 1L + random.nextInt(cluster.groups()));
      probe.start();
      pendingProbes.add(
          new LivenessProbe("the probe of the idle cluster", () -> {}, probe::isDone));
    }
    sequences.forEach(pendingProbes::addAll);
    runNext();
  }

  /**
   * Isolates the leader, which must step down. After it reconnects, there must be a leader again.
   */
  private void isolateLeader() {
    int[] isolatedNode = {0};
    boolean[] reconnected = {false};
    LivenessProbe steppedDown =
        new LivenessProbe(
            "an isolated leader to step down",
            () -> {
              if (isolatedNode[0] == 0) {
                isolatedNode[0] = leaderReplica(1).node();
                cutOff(isolatedNode[0], true);
              }
            },
            () -> isolatedNode[0] != 0 && !leads(isolatedNode[0]));
    LivenessProbe replaced =
        new LivenessProbe(
            "a reachable leader",
            () -> {
              if (!reconnected[0]) {
                reconnected[0] = true;
                cutOff(isolatedNode[0], false);
              }
            },
            () -> reconnected[0] && leads(leaderReplica(1).node()));
    sequences.add(List.of(steppedDown, replaced));
  }

  /** Removes the leader from the group, which must then elect another. */
  private void removeTheLeader() {
    int[] removed = {0};
    sequences.add(
        List.of(
            new LivenessProbe(
                "a removed leader to be replaced",
                () -> {
                  removed[0] = removed[0] == 0 ? leaderReplica(1).node() : removed[0];
                  ConfChange change =
                      new ConfChange(
                          ConfChange.Transition.AUTO,
                          List.of(new ConfChange.Change(ConfChange.Kind.REMOVE, removed[0])));
                  leaderReplica(1).handle().proposeChange(change, ProposalListener.IGNORE);
                },
                () ->
                    removed[0] != 0
                        && !checks.configuration(1).voters().contains((long) removed[0])
                        && leaderReplica(1).node() != removed[0]
                        && leads(leaderReplica(1).node()))));
  }

  private boolean leads(int node) {
    SimProcess process = cluster.node(node).process;
    return process != null && process.group(1).leads();
  }

  private void cutOff(int node, boolean cut) {
    for (int other = 1; other <= cluster.nodes(); other++) {
      if (other != node) {
        cluster.network().cut(node, other, cut);
        cluster.network().cut(other, node, cut);
      }
    }
  }

  private void addGroupProbes(long group) {
    ConfState members = checks.configuration(group);
    List<Integer> voters = new ArrayList<>();
    for (int id = 1; id <= cluster.nodes(); id++) {
      if (cluster.node(id).isUp() && cluster.isMember(id, group)) {
        read(group, id);
        if (members.voters().contains((long) id)) {
          voters.add(id);
        }
      }
    }
    int target = voters.get(random.nextInt(voters.size()));
    if (members.votersOutgoing().isEmpty()) {
      sequences.add(
          List.of(
              new LivenessProbe(
                  "leadership of group " + group + " to be handed to node " + target,
                  () -> leaderReplica(group).transferLeadership(target),
                  () -> leaderReplica(group).node() == target,
                  true)));
      int before = checks.configurations(group, 0).size();
      ConfChange noOpChange =
          new ConfChange(
              ConfChange.Transition.AUTO,
              List.of(new ConfChange.Change(ConfChange.Kind.ADD_VOTER, target)));
      sequences.add(
          List.of(
              new LivenessProbe(
                  "the members of group " + group + " to be changed",
                  () ->
                      leaderReplica(group)
                          .handle()
                          .proposeChange(noOpChange, ProposalListener.IGNORE),
                  () -> checks.configurations(group, 0).size() > before,
                  true)));
    }
  }

  private SimGroup leaderReplica(long group) {
    for (int id = 1; id <= cluster.nodes(); id++) {
      SimProcess process = cluster.node(id).process;
      if (process != null && process.group(group).leads() && checks.newestLeader(group) == id) {
        return process.group(group);
      }
    }
    return anyReplica(group);
  }

  private SimGroup anyReplica(long group) {
    for (int id = 1; id <= cluster.nodes(); id++) {
      SimProcess process = cluster.node(id).process;
      if (process != null) {
        return process.group(group);
      }
    }
    throw new IllegalStateException("a converged cluster has running members");
  }

  private void read(long group, int node) {
    boolean[] confirmed = {false};
    sequences.add(
        List.of(
            new LivenessProbe(
                "a read of group " + group + " on node " + node + " to be confirmed",
                () -> {
                  SimProcess process = cluster.node(node).process;
                  if (process != null) {
                    process
                        .group(group)
                        .handle()
                        .read(
                            new ReadListener() {
                              @Override
                              public void confirmed(long index) {
                                confirmed[0] = true;
                              }

                              @Override
                              public void failed() {}
                            });
                  }
                },
                () -> confirmed[0],
                true)));
  }

  private void runNext() {
    LivenessProbe current = pendingProbes.peek();
    if (current == null) {
      return;
    }
    if (current.done().getAsBoolean()) {
      pendingProbes.remove();
      runNext();
      return;
    }
    sentWhileStable =
        cluster.health().isStableSince(world.nowNanos())
            && cluster.health().hasAmpleTimeout()
            && cluster.plan().faults().stream()
                .noneMatch(fault -> fault instanceof Fault.Links links && links.late() > 0);
    current.ask().run();
    watch(current, 10);
  }

  /** Polls a probe, and retries it after {@code pollsLeft} unsuccessful polls. */
  private void watch(LivenessProbe current, int pollsLeft) {
    world.later(
        timeoutNanos() / 5,
        () -> {
          if (pollsLeft == 0
              && current.once()
              && sentWhileStable
              && !current.done().getAsBoolean()) {
            cluster.violated(
                Invariant.TIMELY,
                0,
                current.what() + " at the first attempt",
                "that has not happened in two election timeouts");
          } else if (pollsLeft == 0 || current.done().getAsBoolean()) {
            runNext();
          } else {
            watch(current, pollsLeft - 1);
          }
        });
  }

  /** Describes the pending probe, or returns null if all have succeeded. */
  public @Nullable String missing() {
    LivenessProbe current = pendingProbes.peek();
    return current == null ? null : current.what() + " is still pending";
  }
}
