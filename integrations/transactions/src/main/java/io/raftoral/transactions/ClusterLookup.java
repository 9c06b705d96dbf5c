package io.raftoral.transactions;

import io.raftoral.workflow.ClusterStatus;
import io.raftoral.workflow.RaftoralClient;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Asks the cluster of a {@link StartDispatcher} for its name and ID until both are known. A new
 * cluster has no ID before its first election.
 */
final class ClusterLookup implements Runnable {
  private static final long FIRST_BACKOFF_MS = 20;
  private static final long MAX_BACKOFF_MS = 10_000;

  private final RaftoralClient client;
  private final StartOutbox outbox;
  private final CountDownLatch firstAttempt = new CountDownLatch(1);
  private volatile ClusterIdentity cluster;

  ClusterLookup(RaftoralClient client, StartOutbox outbox) {
    this.client = client;
    this.outbox = outbox;
    cluster = outbox.configured();
  }

  /** Returns the cluster's identity, whose name and ID are empty until they are known. */
  ClusterIdentity cluster() {
    return cluster;
  }

  /** Asks the cluster unless its ID is known. Returns the ID, which may still be empty. */
  String lookUpId() {
    if (cluster.id().isEmpty()) {
      try {
        ClusterStatus status = client.clusterStatus(false);
        // A closed dispatcher must not take the outbox from its successor.
        if (!Thread.currentThread().isInterrupted()) {
          cluster = outbox.bind(status.cluster(), status.clusterId());
        }
        outbox.dispatchSignal().signal();
      } catch (RuntimeException failed) {
        Transactions.LOG.debug("the cluster did not report its name and ID; retrying", failed);
      }
    }
    return cluster.id();
  }

  /** Uses a simulated cluster, whose ID keeps its rows apart from those of other tests. */
  void simulate(String id) {
    outbox.unbind();
    cluster = outbox.bind("simulated", id);
  }

  /** Runs until the ID is known or the thread is interrupted. */
  @Override
  public void run() {
    for (long backoffMs = FIRST_BACKOFF_MS; ; backoffMs = Math.min(MAX_BACKOFF_MS, 2 * backoffMs)) {
      lookUpId();
      firstAttempt.countDown();
      if (!cluster.id().isEmpty()) {
        return;
      }
      try {
        Thread.sleep(backoffMs);
      } catch (InterruptedException closed) {
        return;
      }
    }
  }

  /**
   * Waits for the first response unless the name is configured, and warns if the name is still
   * unknown.
   */
  void awaitName(Duration timeout) {
    try {
      if (outbox.configured().name().isEmpty()
          && (!firstAttempt.await(timeout.toMillis(), TimeUnit.MILLISECONDS)
              || cluster.name().isEmpty())) {
        Transactions.LOG.warn(
            "the cluster has not reported its name yet. Until it does, any cluster that shares raftoral_starts may take this process's"
                + " workflow starts; Transactions.withCluster(…) prevents that");
      }
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
    }
  }
}
