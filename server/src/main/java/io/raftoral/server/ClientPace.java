package io.raftoral.server;

import java.time.Duration;

/**
 * Estimates from a client's completed batches how many requests the cluster can serve in time. Not
 * thread-safe.
 *
 * <p>The fastest batch approximates the network and disk latency, which does not depend on the size
 * of a batch. The rest is the state machine's time. Each estimate is the lower of the last two
 * samples, so that one election or slow request does not count.
 */
final class ClientPace {
  /** Half of the time after which the client tries another server. */
  private static final long MAX_BATCH_NANOS = 500_000_000;

  private final long timeoutNanos;
  private long latencyNanos = Long.MAX_VALUE;
  private long lastBatchNanos;
  private long lastRequestNanos;
  private long batchNanos;
  private long requestNanos;

  /** Whether the current backlog has already made a request too late. */
  private boolean overloaded;

  ClientPace(Duration timeout) {
    timeoutNanos = timeout.toNanos();
  }

  void batchCompleted(int requests, long nanos) {
    // If the latency rises, batches shrink until one with a single request measures it again.
    latencyNanos = requests == 1 ? nanos : Math.min(latencyNanos, nanos);
    long eachNanos = (nanos - latencyNanos) / requests;
    requestNanos = Math.min(eachNanos, lastRequestNanos);
    batchNanos = Math.min(nanos, lastBatchNanos);
    lastRequestNanos = eachNanos;
    lastBatchNanos = nanos;
  }

  /** Limits a batch, whose results arrive together, to a small part of the timeout. */
  long maxBatchSize() {
    return Math.max(1, Math.min(MAX_BATCH_NANOS, timeoutNanos / 8) / Math.max(1, requestNanos));
  }

  /** Notes the age of the oldest request, or 0 if the next batch takes all requests. */
  void recordBacklog(long oldestAgeNanos) {
    overloaded = oldestAgeNanos > 0 && (overloaded || isTooLate(oldestAgeNanos));
  }

  /**
   * Returns whether a new request would probably time out. The estimate alone is not enough,
   * because the queued requests may be much cheaper than the completed ones.
   */
  boolean isBacklogTooLong(int queued) {
    return overloaded && requestNanos > timeoutNanos / 8 * 7 / queued;
  }

  /** Returns whether a request of this age would probably time out during the next batch. */
  boolean isTooLate(long ageNanos) {
    return ageNanos + batchNanos + batchNanos / 4 > timeoutNanos;
  }
}
