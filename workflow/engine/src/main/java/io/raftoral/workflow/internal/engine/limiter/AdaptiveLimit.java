package io.raftoral.workflow.internal.engine.limiter;

/**
 * How many attempts of one step may execute at once (decision 0135). Timeouts lower the limit.
 * While attempts wait, it rises unless that would only lengthen a queue at the called service.
 * Reads no clock, and is not thread-safe.
 */
final class AdaptiveLimit {
  static final int INITIAL = 256;
  static final int MIN = 16;

  /** How many timeouts the preceding prompt attempts can offset. */
  private static final int MAX_CREDIT = 16;

  private static final long MAX_REPEATED_HOLD_MS = 60_000;
  private static final int MEAN_WEIGHT = 16;

  /** Lets a lowered limit be tested again about twice a minute. */
  private static final double THROUGHPUT_DECAY = 0.99;

  private int limit = INITIAL;

  // Attempts that have finished, which means that they have not timed out.
  private long lastFinishMs;
  private long fastestMs = Long.MAX_VALUE;
  private double meanMs;
  private int finishedInInterval;

  /** The most attempts that finished in an interval that led to a raise. */
  private double bestThroughput;

  /** The duration of the latest attempt that timed out. Half of that counts as prompt. */
  private long timeoutMs = Long.MAX_VALUE;

  private int credit;

  // After a timeout, the limit is held down for a while.
  private boolean isHeld;
  private long heldSinceMs;
  private long holdMs;
  private long holdEndedMs = Long.MIN_VALUE;

  AdaptiveLimit(long nowMs) {
    lastFinishMs = nowMs;
  }

  int value() {
    return limit;
  }

  void onFinished(long startMs, long nowMs) {
    long tookMs = nowMs - startMs;
    meanMs += (tookMs - meanMs) / (fastestMs == Long.MAX_VALUE ? 1 : MEAN_WEIGHT);
    fastestMs = Math.min(fastestMs, tookMs);
    lastFinishMs = nowMs;
    finishedInInterval++;
    if (tookMs < timeoutMs / 2 && credit < MAX_CREDIT && ++credit == MAX_CREDIT) {
      isHeld = false;
    }
  }

  /**
   * Lowers the limit, unless more attempts finish promptly. Then some calls hang, such as those of
   * one customer, and they would occupy all of a lower limit.
   */
  void onTimedOut(long startMs, long nowMs, int running) {
    timeoutMs = nowMs - startMs;
    if (credit > 0) {
      credit--;
    } else if (startMs >= holdEndedMs) {
      limit = Math.max(MIN, Math.min(limit, Math.max(INITIAL, running)) - 2);
      bestThroughput = 0;
      if (!isHeld) {
        long repeatedMs = lastFinishMs > heldSinceMs ? 0 : 2 * holdMs;
        holdMs = Math.max(2 * timeoutMs, Math.min(repeatedMs, MAX_REPEATED_HOLD_MS));
        heldSinceMs = nowMs;
        isHeld = true;
      }
    }
  }

  /** Starts the first of a series of equal intervals in which attempts wait. */
  void onBacklog() {
    finishedInInterval = 0;
    bestThroughput = 0;
  }

  /** Ends such an interval, and may raise the limit up to {@code max}. */
  void adjust(long nowMs, int max) {
    int throughput = finishedInInterval;
    finishedInInterval = 0;
    if (isHeld) {
      if (nowMs - heldSinceMs < holdMs) {
        return;
      }
      isHeld = false;
      holdEndedMs = nowMs;
    }
    bestThroughput *= limit < INITIAL ? THROUGHPUT_DECAY : 1;
    long raised;
    if (throughput == 0 && nowMs - lastFinishMs > 2 * meanMs) {
      // The attempts are long, or wait for each other.
      raised = Math.max(INITIAL, 2L * limit);
    } else if (meanMs <= 1.5 * fastestMs) {
      // Concurrency does not slow them down.
      raised = 2L * limit;
    } else if (throughput > 1.25 * bestThroughput) {
      // The previous raise has helped.
      raised = limit + limit / 2L;
    } else {
      return;
    }
    limit = (int) Math.min(raised, max);
    bestThroughput = Math.max(bestThroughput, throughput);
  }
}
