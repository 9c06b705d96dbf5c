package io.raftoral.simulation.cluster;

import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.check.Marks.Mark;
import io.raftoral.workflow.internal.engine.WorkflowEngine;
import io.raftoral.workflow.internal.engine.owners.Ownership;
import io.raftoral.workflow.internal.engine.state.model.OwnerTable;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Holder;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Checks the owner lease protocol at each decision: when a leader grants a lease or revokes slots,
 * and when an owner accepts a lease.
 *
 * <p>A slot is a partition of the workflow IDs. The process that owns it (a {@link Holder}) may
 * start side effects only while it has a lease. Long-running effects may continue for a grace
 * period after the lease has expired.
 */
final class OwnerRules {
  private static final long NEVER = Long.MIN_VALUE / 2;

  /** The documented lease duration, in percent of the election timeout. */
  private static final int LEASE_PERCENT = 85;

  /** How long a lease may last on a slow clock, in percent of the election timeout. */
  private static final int SLOW_LEASE_PERCENT = 90;

  private static final int GRACE_TIMEOUTS = 3;

  /**
   * After this many election timeouts on a responsive cluster, even the grace period of a dead
   * owner is over.
   */
  private static final int REASSIGNED_TIMEOUTS = 4;

  private record Grant(long arrivedNanos, BitSet grace) {}

  private final SimCluster cluster;
  private final long timeoutNanos;
  private final Map<Holder, List<Grant>> grants = new HashMap<>();

  /** By process and table version: when its latest granted request was sent, on its own clock. */
  private final Map<Holder, TreeMap<Long, Long>> renewals = new HashMap<>();

  OwnerRules(SimCluster cluster) {
    this.cluster = cluster;
    timeoutNanos = cluster.electionTimeoutMs() * 1_000_000;
  }

  void onGranted(int leader, Holder holder, long arrivedNanos, Answer.Permit lease) {
    cluster.rules(SimCluster.GROUP).checkConfirmed(leader, arrivedNanos, "an owner lease");
    List<Grant> recentGrants = grants.computeIfAbsent(holder, _ -> new ArrayList<>());
    recentGrants.removeIf(
        grant -> arrivedNanos - grant.arrivedNanos > GRACE_TIMEOUTS * timeoutNanos);
    recentGrants.add(new Grant(arrivedNanos, lease.grace()));
  }

  /** Records a renewal, which takes effect with a version of the owner table. */
  void onRenewed(Holder holder, long version, long sentLocalNanos) {
    renewals
        .computeIfAbsent(holder, _ -> new TreeMap<>())
        .merge(version, sentLocalNanos, Math::max);
  }

  /** Checks that a process does not rely on a longer lease than it was granted. */
  void checkLease(int node, Ownership ownership) {
    long sentNanos = NEVER;
    for (long each :
        renewals
            .getOrDefault(ownership.self(), new TreeMap<>())
            .headMap(ownership.owners().version(), true)
            .values()) {
      sentNanos = Math.max(sentNanos, each);
    }
    long limitNanos = sentNanos + timeoutNanos * LEASE_PERCENT / 100;
    if (ownership.lease().expiryNanos() > limitNanos) {
      cluster.violated(
          Invariant.LEASE,
          node,
          "an owner lease to count from its request, and only once its table version is applied",
          "it lasts until " + ownership.lease().expiryNanos() + " ns instead of " + limitNanos);
    }
  }

  /** Checks a leader's decision to take slots from another process. */
  void onRevoking(int leader, long term, Holder holder, BitSet slots) {
    if (holder.equals(Holder.NOBODY) || term != cluster.checks().newestTerm(SimCluster.GROUP)) {
      return;
    }
    cluster.marks().hit(Mark.SLOTS_REVOKED);
    int node = (int) holder.node();
    for (Grant grant : grants.getOrDefault(holder, List.of())) {
      long ageNanos = cluster.nowNanos() - grant.arrivedNanos;
      boolean inGrace =
          ageNanos < GRACE_TIMEOUTS * timeoutNanos
              && grant.grace.intersects(slots)
              && !cluster.peerExits().appearsGone(leader, node);
      if (inGrace || ageNanos < timeoutNanos * SLOW_LEASE_PERCENT / 100) {
        cluster.violated(
            Invariant.LEASE,
            leader,
            "slots to be revoked only after their owner's lease and grace period",
            holder + " was granted a renewal " + ageNanos / 1_000_000 + " ms ago");
      }
    }
    WorkflowEngine owner = engineOf(holder);
    if (owner != null
        && (hasLease(node, owner)
            || owner.ownership().lease().extensionExpiryNanos() > cluster.nanoTime(node)
            || isResponsiveFor(1))) {
      cluster.violated(
          Invariant.LEASE,
          leader,
          "an owner that is healthy or has a lease or an extension to keep its slots",
          holder + " loses them");
    }
  }

  /**
   * Checks that the owners of a responsive cluster are alive and have leases. Returns whether all
   * slots have such an owner.
   */
  boolean checkOwners(OwnerTable table) {
    boolean allOwnersHaveLeases = true;
    for (Holder holder : table.owners()) {
      WorkflowEngine owner = engineOf(holder);
      if (owner == null || !hasLease((int) holder.node(), owner)) {
        allOwnersHaveLeases = false;
        if (!holder.equals(Holder.NOBODY) && isResponsiveFor(REASSIGNED_TIMEOUTS)) {
          cluster.violated(
              Invariant.TIMELY,
              (int) holder.node(),
              "every owner of a healthy cluster to be alive and have a lease",
              holder + (owner == null ? " is dead" : " has no lease"));
        }
      }
    }
    return allOwnersHaveLeases;
  }

  private boolean isResponsiveFor(int timeouts) {
    return cluster.health().hasAmpleTimeout()
        && cluster.responsiveMs() > timeouts * cluster.electionTimeoutMs();
  }

  private boolean hasLease(int node, WorkflowEngine engine) {
    return engine.ownership().lease().expiryNanos() > cluster.nanoTime(node);
  }

  private @Nullable WorkflowEngine engineOf(Holder holder) {
    WorkflowEngine engine =
        holder.equals(Holder.NOBODY)
            ? null
            : new ClusterControl(cluster).engine((int) holder.node());
    return engine != null && engine.ownership().self().equals(holder) ? engine : null;
  }
}
