package io.raftoral.simulation.properties;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.simulation.cluster.ClusterControl;
import io.raftoral.simulation.generator.PlanJson;
import io.raftoral.simulation.plan.SimPlan;
import io.raftoral.simulation.run.RunResult;
import io.raftoral.simulation.run.Simulation;
import java.nio.file.Path;
import java.util.Collections;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * Observes a simulation, in addition to the simulator's own invariants, and records what the
 * properties assert on: the leaders of each term, how long a majority had no leader or made no
 * progress, and what minorities appended and committed.
 *
 * <p>A <em>majority</em> is a quorum of running nodes that are connected to each other and to no
 * other node. The timers restart whenever connectivity changes (a node crashes or restarts, a link
 * is cut or healed), so they measure the recovery of an undisturbed cluster. A node is in a
 * <em>minority</em> if no quorum can reach it, even indirectly. Observation ends when the healed
 * cluster has converged, because the clients are then stopped.
 */
final class ClusterObserver implements Consumer<ClusterControl> {
  private final SimPlan plan;
  private final RunResult result;
  private final TreeMap<Long, SortedSet<Integer>> leaders = new TreeMap<>();
  private long connectivity = -1;
  private int majority;
  private int minorities;
  private boolean hadLeader;
  private long ledUntil;
  private long progress;
  private long lastProgressAt;
  private long newestEntry;

  private int leadersLost;
  private long longestLeaderless;
  private long longestFailover;
  private long longestStall;
  private long appendedByMinorities;
  private long committedByMinorities;
  private long missingInLeaders;
  private long committedUnderFaults;
  private boolean converged;

  private ClusterObserver(SimPlan plan) {
    this.plan = plan;
    this.result = Simulation.run(plan, this);
  }

  /** Runs a plan, and asserts that at least one fault occurred and no invariant was violated. */
  static ClusterObserver of(SimPlan plan) {
    ClusterObserver observer = new ClusterObserver(plan);
    assertThat(observer.result.counts().faults()).as("faults that happened").isPositive();
    assertThat(observer.result.violation()).as(observer::replayCommand).isNull();
    return observer;
  }

  /** Saves the plan and returns the replay command. Each shrinking attempt overwrites the file. */
  private String replayCommand() {
    Path file = Path.of("target", "simulation-failures", "property-" + plan.seed() + ".json");
    PlanJson.write(file, plan);
    return "replay: ./raftoral simulate --plan simulation/" + file;
  }

  /** The simulator's result. */
  RunResult result() {
    return result;
  }

  /** The nodes that considered themselves leader, by term. */
  SortedMap<Long, SortedSet<Integer>> leaders() {
    return Collections.unmodifiableSortedMap(leaders);
  }

  /** How often a majority lost its leader, by whatever cause. */
  int leadersLost() {
    return leadersLost;
  }

  /** The longest time for which a majority had no leader, in election timeouts. */
  double longestLeaderless() {
    return timeouts(longestLeaderless);
  }

  /**
   * Like {@link #longestLeaderless}, but only between the first election and the end of the faults.
   */
  double longestFailover() {
    return timeouts(longestFailover);
  }

  /**
   * The longest time in which a majority committed nothing, in election timeouts. Clients generate
   * load throughout.
   */
  double longestStall() {
    return timeouts(longestStall);
  }

  /**
   * The most entries that a minority appended beyond the longest log at the time of its isolation.
   */
  long appendedByMinorities() {
    return appendedByMinorities;
  }

  /** How many of the {@link #appendedByMinorities} entries a minority committed. */
  long committedByMinorities() {
    return committedByMinorities;
  }

  /** How many committed entries a node did not have when it became leader. */
  long missingInLeaders() {
    return missingInLeaders;
  }

  /**
   * Whether the cluster committed a new entry after the faults, and all remaining nodes applied the
   * same log.
   */
  boolean converged() {
    return converged;
  }

  private double timeouts(long nanos) {
    return nanos / 1e6 / plan.knobs().electionTimeoutMs();
  }

  @Override
  public void accept(ClusterControl cluster) {
    if (converged) {
      return;
    }
    long currentConnectivity = connectivity(cluster);
    if (currentConnectivity != connectivity) {
      connectivity = currentConnectivity;
      onConnectivityChanged(cluster);
    }
    watchLeaders(cluster);
    watchMajority(cluster);
    for (int node = 1; node <= cluster.nodes(); node++) {
      if ((minorities & 1 << node) != 0) {
        appendedByMinorities =
            Math.max(appendedByMinorities, cluster.lastIndex(node) - newestEntry);
        committedByMinorities =
            Math.max(committedByMinorities, cluster.applied(node) - newestEntry);
      }
    }
    if (cluster.nowNanos() <= plan.faultMs() * 1_000_000) {
      committedUnderFaults = cluster.committed();
    } else {
      converged = hadLeader && cluster.committed() > committedUnderFaults && agree(cluster);
    }
  }

  private void watchLeaders(ClusterControl cluster) {
    boolean majorityHasLeader = false;
    for (int node = 1; node <= cluster.nodes(); node++) {
      long term = cluster.leads(node);
      if (term > 0) {
        majorityHasLeader |= (majority & 1 << node) != 0;
        if (leaders.computeIfAbsent(term, any -> new TreeSet<>()).add(node)) {
          missingInLeaders =
              Math.max(missingInLeaders, cluster.committed() - cluster.lastIndex(node));
        }
      }
    }
    if (majorityHasLeader) {
      ledUntil = cluster.nowNanos();
    } else if (hadLeader) {
      leadersLost++;
    }
    hadLeader = majorityHasLeader;
  }

  private void watchMajority(ClusterControl cluster) {
    if (majority == 0) {
      return;
    }
    long now = cluster.nowNanos();
    longestLeaderless = Math.max(longestLeaderless, now - ledUntil);
    if (!leaders.isEmpty() && now <= plan.faultMs() * 1_000_000) {
      longestFailover = Math.max(longestFailover, now - ledUntil);
    }
    long applied = applied(cluster, majority);
    if (applied > progress) {
      progress = applied;
      lastProgressAt = now;
    }
    longestStall = Math.max(longestStall, now - lastProgressAt);
  }

  private void onConnectivityChanged(ClusterControl cluster) {
    ledUntil = cluster.nowNanos();
    lastProgressAt = ledUntil;
    majority = 0;
    minorities = 0;
    newestEntry = 0;
    int quorum = cluster.nodes() / 2 + 1;
    for (int node = 1; node <= cluster.nodes(); node++) {
      newestEntry = Math.max(newestEntry, cluster.lastIndex(node));
      if (cluster.isAwake(node)) {
        int senders = nodesThatReach(cluster, node);
        if (Integer.bitCount(senders) < quorum) {
          minorities |= 1 << node;
        } else if (isIsolatedClique(cluster, senders)) {
          majority = senders;
        }
      }
    }
    progress = applied(cluster, majority);
  }

  // The methods below represent sets of nodes as bit masks.

  /** Encodes which nodes are running, and which nodes each can receive from. */
  private static long connectivity(ClusterControl cluster) {
    long bits = 1;
    for (int to = 1; to <= cluster.nodes(); to++) {
      bits = bits << cluster.nodes() | sendersTo(cluster, to) >> 1;
    }
    return bits;
  }

  private static int sendersTo(ClusterControl cluster, int node) {
    int senders = 0;
    for (int from = 1; from <= cluster.nodes() && cluster.isAwake(node); from++) {
      senders |= cluster.isAwake(from) && cluster.reaches(from, node) ? 1 << from : 0;
    }
    return senders;
  }

  private static int nodesThatReach(ClusterControl cluster, int node) {
    int before = 0;
    int senders = 1 << node;
    while (senders != before) {
      before = senders;
      for (int via = 1; via <= cluster.nodes(); via++) {
        senders |= (before & 1 << via) == 0 ? 0 : sendersTo(cluster, via);
      }
    }
    return senders;
  }

  /**
   * Whether the nodes in {@code set} are fully connected to each other and isolated from the rest.
   */
  private static boolean isIsolatedClique(ClusterControl cluster, int set) {
    for (int node = 1; node <= cluster.nodes(); node++) {
      int senders = sendersTo(cluster, node) & ~(1 << node);
      boolean inside = (set & 1 << node) != 0;
      if (inside ? senders != (set & ~(1 << node)) : (senders & set) != 0) {
        return false;
      }
    }
    return true;
  }

  private static long applied(ClusterControl cluster, int set) {
    long maxIndex = 0;
    for (int node = 1; node <= cluster.nodes(); node++) {
      maxIndex = (set & 1 << node) == 0 ? maxIndex : Math.max(maxIndex, cluster.applied(node));
    }
    return maxIndex;
  }

  private static boolean agree(ClusterControl cluster) {
    for (int node = 1; node <= cluster.nodes(); node++) {
      boolean same =
          cluster.applied(node) == cluster.committed()
              && cluster.lastIndex(node) == cluster.committed();
      if (cluster.isUp(node) && !same) {
        return false;
      }
    }
    return true;
  }
}
