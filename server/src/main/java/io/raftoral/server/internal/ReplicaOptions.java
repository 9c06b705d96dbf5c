package io.raftoral.server.internal;

import java.time.Duration;

/**
 * The settings of a replica; see the builder's methods of the same names.
 *
 * @param staggerSnapshots whether members take turns to write periodic snapshots
 */
public record ReplicaOptions(
    Duration electionTimeout,
    Duration requestIdRetention,
    long maxRequestIdBytes,
    boolean staggerSnapshots) {
  /** The default retention time, unless the request timeout calls for a longer one. */
  public static final Duration REQUEST_ID_RETENTION = Duration.ofMinutes(5);

  /** The default size of the request ID table. */
  public static final long MAX_REQUEST_ID_BYTES = 128L << 20;
}
