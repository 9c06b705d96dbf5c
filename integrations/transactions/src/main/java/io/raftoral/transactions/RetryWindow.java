package io.raftoral.transactions;

import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;

/** The deadline and growing backoff for retrying a transaction after transient failures. */
final class RetryWindow {
  private static final long FIRST_PAUSE_MS = 4;
  private static final long LONGEST_PAUSE_MS = 1_000;

  private final long endNanos;
  private long pauseMs = FIRST_PAUSE_MS;

  RetryWindow(Duration longest) {
    endNanos = System.nanoTime() + longest.toNanos();
  }

  /**
   * Waits before the next attempt, and returns false after the deadline or an interrupt. Jitter
   * keeps two deadlocked transactions from colliding again.
   */
  boolean pause() {
    long leftMs = (endNanos - System.nanoTime()) / 1_000_000;
    if (leftMs <= 0 || Thread.currentThread().isInterrupted()) {
      return false;
    }
    try {
      Thread.sleep(
          Math.min(leftMs, ThreadLocalRandom.current().nextLong(pauseMs / 2, pauseMs + 1)));
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
      return false;
    }
    pauseMs = Math.min(LONGEST_PAUSE_MS, pauseMs * 2);
    return true;
  }
}
