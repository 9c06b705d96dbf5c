package io.raftoral.simulation.cluster;

import io.raftoral.simulation.check.ClusterChecks;
import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.plan.Fault;
import io.raftoral.simulation.plan.SimPlan.Knobs;
import java.util.HashMap;
import java.util.Map;

/**
 * Tracks how long the cluster has been healthy, and therefore must serve requests promptly.
 * Retries, and the recovery period at the end of a simulation, would otherwise hide a lost response
 * or a late timer.
 *
 * <p>The cluster becomes <em>stable</em> when no fault has been active for a few election timeouts,
 * a quorum is up, and its members have caught up. It stays so until the next fault, whatever the
 * production code does. It is <em>responsive</em> while, in addition, its log has no backlog.
 */
final class Health {
  private static final long NEVER = Long.MAX_VALUE;
  private static final int SETTLING_TIMEOUTS = 2;

  /**
   * A chain of exponentially distributed delays practically never exceeds this multiple of its
   * mean.
   */
  private static final int LATENCY_FACTOR = 30;

  /** The driver may hold proposals and commit notifications back for a few milliseconds. */
  private static final long BATCHING_NANOS = 15_000_000;

  private final SimCluster cluster;
  private final long timeoutNanos;
  private final long hopNanos;
  private long faultsUntilNanos;
  private long disturbedUntilNanos;
  private long stableSinceNanos = NEVER;
  private long responsiveSinceNanos = NEVER;

  /** By group: the end of the leader's log at the previous sample. */
  private final Map<Long, Long> logEnds = new HashMap<>();

  private record Replica(int node, long group) {}

  private record Lag(long applied, long sinceNanos) {}

  private final Map<Replica, Lag> lags = new HashMap<>();

  Health(SimCluster cluster, Knobs knobs) {
    this.cluster = cluster;
    timeoutNanos = knobs.electionTimeoutMs() * 1_000_000;
    hopNanos =
        1_000
            * (knobs.latencyMicros()
                + knobs.jitterMicros()
                + knobs.writeMicros()
                + knobs.syncMicros()
                + knobs.applyMicros());
  }

  /** Treats the cluster as unstable for the next {@code nanos}. */
  void disturb(long nanos) {
    disturbedUntilNanos = Math.max(disturbedUntilNanos, cluster.nowNanos() + nanos);
    stableSinceNanos = NEVER;
    responsiveSinceNanos = NEVER;
  }

  void onFault(Fault fault) {
    long durationMs =
        switch (fault) {
          // A quorum must work without the node that is down.
          case Fault.Crash _, Fault.Load _, Fault.Shutdown _, Fault.Trigger _ -> 0;
          case Fault.Partition partition -> partition.durationMs() + partition.flapMs();
          default -> fault.durationMs();
        };
    faultsUntilNanos = Math.max(faultsUntilNanos, cluster.nowNanos() + durationMs * 1_000_000);
    disturb(fault instanceof Fault.DiskSlow slow ? (durationMs + slow.syncMs()) * 1_000_000 : 0);
  }

  void onHealed() {
    faultsUntilNanos = 0;
    disturb(0);
  }

  /** Treats a message that happens to be very slow as a fault. */
  void onDelay(long nanos) {
    if (nanos > timeoutNanos / 5) {
      disturb(nanos);
    }
  }

  /** Reports that a proposal was refused, after which its sender backs off. */
  void onOverload() {
    responsiveSinceNanos = NEVER;
  }

  boolean isStableSince(long nanos) {
    return stableSinceNanos <= nanos;
  }

  /** Returns for how long the cluster has been responsive; 0 if it is not. */
  long responsiveMs() {
    return Math.max(0, cluster.nowNanos() - responsiveSinceNanos) / 1_000_000;
  }

  /** Whether ordinary delays are too short to cause an election. */
  boolean hasAmpleTimeout() {
    return timeoutNanos >= 15 * hopNanos;
  }

  /** Returns how long a single request may take on an idle, stable cluster. */
  long latencyBoundNanos() {
    // After reordered appends, replication may resume only with the next heartbeat.
    return LATENCY_FACTOR * hopNanos
        + BATCHING_NANOS
        + (cluster.knobs().ordered() ? 0 : timeoutNanos);
  }

  /** Reports that a node starts an election or steps down. */
  void onLeaderLost(int node, String how) {
    if (stableSinceNanos != NEVER && hasAmpleTimeout()) {
      cluster.violated(
          Invariant.TIMELY,
          node,
          "a healthy cluster to keep its leader",
          "node " + node + " " + how);
    }
    disturb(0);
  }

  /** Updates the state, and checks that no member of a stable cluster stops applying entries. */
  void sample() {
    long now = cluster.nowNanos();
    if (now < Math.max(faultsUntilNanos, disturbedUntilNanos) + SETTLING_TIMEOUTS * timeoutNanos
        || cluster.knobs().loss() > 0 && !cluster.healed()) {
      logEnds.clear();
      lags.clear();
      return;
    }
    boolean caughtUp = true;
    for (long group = 1; group <= cluster.groups(); group++) {
      caughtUp &= sample(group);
    }
    if (caughtUp) {
      stableSinceNanos = Math.min(stableSinceNanos, now);
    }
    responsiveSinceNanos = caughtUp ? Math.min(responsiveSinceNanos, now) : NEVER;
  }

  private boolean sample(long group) {
    int leader = cluster.checks().newestLeader(group);
    SimProcess leaderProcess = leader == 0 ? null : cluster.node(leader).process;
    if (leaderProcess == null
        || !leaderProcess.group(group).leads()
        || !ClusterChecks.quorum(
            cluster.checks().configuration(group), id -> cluster.node((int) id).isUp())) {
      return false;
    }
    Long end = logEnds.put(group, leaderProcess.log().issued(group).lastIndex());
    if (end == null) {
      return false;
    }
    boolean caughtUp = true;
    for (int node = 1; node <= cluster.nodes(); node++) {
      if (!cluster.node(node).isUp()) {
        continue;
      }
      // A node that was removed may campaign at any time.
      caughtUp &=
          cluster.isMember(node, group) && !cluster.media(node, group).hardState().amnesic();
      caughtUp &= !awaitsSnapshotTimeout(leaderProcess.group(group), node);
      long applied = cluster.applied(node, group);
      if (applied < end) {
        caughtUp = false;
        checkProgress(new Replica(node, group), applied, end);
      }
    }
    return caughtUp;
  }

  /**
   * Whether a snapshot transfer is unacknowledged, and not yet due to be retried. Unlike TCP, the
   * simulated network can lose the acknowledgement without reporting a broken connection.
   */
  private boolean awaitsSnapshotTimeout(SimGroup leader, long follower) {
    int timeouts = NodeConfigs.SNAPSHOT_ELECTION_TIMEOUTS + SETTLING_TIMEOUTS;
    return leader.handle().transfers().followers().contains(follower)
        && cluster.nowNanos() < disturbedUntilNanos + timeouts * timeoutNanos;
  }

  private void checkProgress(Replica replica, long applied, long end) {
    Lag lag = lags.get(replica);
    if (lag == null || lag.applied != applied) {
      lags.put(replica, new Lag(applied, cluster.nowNanos()));
    } else if (isStableSince(lag.sinceNanos)
        && cluster.nowNanos() - lag.sinceNanos > timeoutNanos + latencyBoundNanos()) {
      cluster.violated(
          Invariant.TIMELY,
          replica.node,
          "every member of a healthy cluster to keep applying the log, which reaches " + end,
          replica + " has been at " + applied + " since " + lag.sinceNanos / 1_000_000 + " ms");
    }
  }
}
