package io.raftoral.transactions;

import io.raftoral.workflow.internal.client.RequestRouter;
import io.raftoral.workflow.internal.client.SimulationHost;
import io.raftoral.workflow.internal.wire.Request;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The transactional outbox state that the writers and dispatchers of one {@link Transactions}
 * object share, such as the cluster that new rows belong to. See decisions 0038 and 0136.
 */
final class StartOutbox {
  private static final int MAX_RECENT_WRITES = 10_000;

  /** A SQL condition on either outbox table, with its parameters. */
  record Filter(String sql, List<?> parameters) {
    static final Filter ALL = new Filter("1 = 1", List.of());

    Filter and(String condition, List<?> more) {
      return new Filter(
          sql + " AND " + condition,
          Stream.<Object>concat(parameters.stream(), more.stream()).toList());
    }

    Filter failed() {
      return and("failed_ms IS NOT NULL", List.of());
    }
  }

  private final DispatchSignal dispatchSignal = new DispatchSignal();
  private final ClusterIdentity configured;
  private volatile ClusterIdentity cluster;

  /** How the running dispatchers reach their cluster. */
  private final List<RequestRouter> routers = new CopyOnWriteArrayList<>();

  /** A token for the last write of each workflow whose rows may be pending, oldest first. */
  private final SequencedMap<String, Object> recentWrites = new LinkedHashMap<>();

  StartOutbox(ClusterIdentity configured) {
    this.configured = configured;
    cluster = configured;
  }

  /** Registers a dispatcher's cluster, and returns the action that undoes this. */
  Runnable connect(RequestRouter router) {
    routers.add(router);
    return () -> routers.remove(router);
  }

  /** Returns the time, which is virtual while a dispatcher serves a simulated cluster. */
  long nowMs() {
    for (RequestRouter router : routers) {
      SimulationHost simulation = router.simulation();
      if (simulation != null) {
        return simulation.nowMs();
      }
    }
    return System.currentTimeMillis();
  }

  /** Asks the node in this process, if there is one; see {@link RequestRouter#checkStart}. */
  void checkStart(Request.Start start) {
    routers.forEach(router -> router.checkStart(start));
  }

  /** Notes that a workflow has a new row, and wakes the dispatchers. */
  synchronized void onWrite(String workflowId) {
    recentWrites.putLast(workflowId, new Object());
    if (recentWrites.size() > MAX_RECENT_WRITES) {
      recentWrites.pollFirstEntry();
    }
    dispatchSignal.signal();
  }

  /** Returns a token for {@link #forgetWrite}; null unless this process has written a row. */
  synchronized @Nullable Object lastWrite(String workflowId) {
    return recentWrites.get(workflowId);
  }

  synchronized void forgetWrite(String workflowId, Object token) {
    recentWrites.remove(workflowId, token);
  }

  /** Wakes dispatchers after a commit. */
  DispatchSignal dispatchSignal() {
    return dispatchSignal;
  }

  /**
   * Returns the identity that {@link Transactions#withCluster} has set, which is otherwise unknown.
   */
  ClusterIdentity configured() {
    return configured;
  }

  /** The cluster that new starts belong to. */
  ClusterIdentity cluster() {
    return cluster;
  }

  /**
   * Assigns new starts to the cluster that a dispatcher has reached, and returns its identity. A
   * configured name takes precedence.
   */
  synchronized ClusterIdentity bind(String name, String id) {
    ClusterIdentity reportedCluster =
        new ClusterIdentity(configured.name().isEmpty() ? name : configured.name(), id);
    if (!cluster.name().isEmpty() && !cluster.name().equals(reportedCluster.name())) {
      Transactions.LOG.warn(
          "new workflow starts now go to cluster {} instead of {}: use a separate Transactions.withCluster(…) for each cluster",
          reportedCluster.name(),
          cluster.name());
    }
    cluster = reportedCluster;
    return reportedCluster;
  }

  /** Forgets a simulated cluster that has ended. */
  void unbind() {
    cluster = configured;
  }

  /**
   * The rows that certainly may be sent to {@code target}: its own, and those without a cluster.
   */
  static Filter dispatchable(ClusterIdentity target) {
    return new Filter(
        "(cluster_name IS NULL OR cluster_name = ? AND (cluster_id IS NULL OR cluster_id = ?))",
        List.of(target.name(), target.id()));
  }

  /** The rows that are not known to belong to a cluster other than {@code target}. */
  static Filter visible(ClusterIdentity target) {
    if (target.name().isEmpty()) {
      return Filter.ALL;
    }
    return target.id().isEmpty()
        ? new Filter("(cluster_name IS NULL OR cluster_name = ?)", List.of(target.name()))
        : dispatchable(target);
  }
}
