package io.raftoral.transactions;

import io.raftoral.workflow.ClusterStatus;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.List;

/**
 * The transactional outbox state that the writers and dispatchers of one {@link Transactions}
 * object share: the cluster that new workflow starts belong to, and whether {@code raftoral_starts}
 * has the columns to record that cluster. See decision 0038.
 */
final class StartOutbox {
  /** A SQL condition on {@code raftoral_starts} with its parameters. */
  record Filter(String sql, List<String> parameters) {
    static final Filter ALL = new Filter("1 = 1", List.of());

    /** Binds the parameters, beginning at index {@code first}. */
    void bind(PreparedStatement statement, int first) throws SQLException {
      for (int i = 0; i < parameters.size(); i++) {
        statement.setString(first + i, parameters.get(i));
      }
    }
  }

  private final DispatchSignal dispatchSignal = new DispatchSignal();
  private final Runnable wakeUp = dispatchSignal::signal;
  private final ClusterIdentity configured;
  private volatile ClusterIdentity cluster;

  StartOutbox(ClusterIdentity configured) {
    this.configured = configured;
    cluster = configured;
  }

  /** Wakes dispatchers after a commit. */
  DispatchSignal dispatchSignal() {
    return dispatchSignal;
  }

  /**
   * Returns an action that wakes the dispatchers. It is always the same object, so that a {@link
   * TransactionScope} can run it once for a transaction with many starts.
   */
  Runnable wakeUp() {
    return wakeUp;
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
  synchronized ClusterIdentity bind(ClusterStatus status) {
    ClusterIdentity reportedCluster =
        new ClusterIdentity(
            configured.name().isEmpty() ? status.cluster() : configured.name(), status.clusterId());
    if (!cluster.name().isEmpty() && !cluster.name().equals(reportedCluster.name())) {
      Transactions.LOG.warn(
          "new workflow starts now go to cluster {} instead of {}: use a separate Transactions.withCluster(…) for each cluster",
          reportedCluster.name(),
          cluster.name());
    }
    cluster = reportedCluster;
    return reportedCluster;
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
