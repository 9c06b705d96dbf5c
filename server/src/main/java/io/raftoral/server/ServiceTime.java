package io.raftoral.server;

/**
 * Estimates how long the state machine needs for one request. One thread records, and any thread
 * may read.
 *
 * <p>Calls are grouped into samples. The estimate is the lower of the last two samples' means, so
 * that a single garbage collection or cold call does not count.
 */
final class ServiceTime {
  private static final int MIN_CALLS = 4;
  private static final int MAX_CALLS = 256;
  private static final long SAMPLE_NANOS = 100_000_000;

  private int calls;
  private long totalNanos;
  private long previousMeanNanos;
  private volatile long estimateNanos;

  void record(long nanos) {
    calls++;
    totalNanos += nanos;
    if (calls == MAX_CALLS || calls >= MIN_CALLS && totalNanos >= SAMPLE_NANOS) {
      long meanNanos = totalNanos / calls;
      estimateNanos = Math.min(meanNanos, previousMeanNanos);
      previousMeanNanos = meanNanos;
      calls = 0;
      totalNanos = 0;
    }
  }

  /** Returns the estimate; 0 if there is none yet. */
  long nanos() {
    return estimateNanos;
  }
}
