package io.raftoral.transactions;

import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;

/** The deadline and growing backoff for retrying a transaction after transient failures. */
final class RetryWindow {
  private static final long FIRST_PAUSE_MS = 4;
  private static final long LONGEST_PAUSE_MS = 1_000;

  private final long deadlineNanos;
  private long pauseMs = FIRST_PAUSE_MS;

  RetryWindow(Duration timeout) {
    deadlineNanos = System.nanoTime() + timeout.toNanos();
  }

  /**
   * Waits before the next attempt, and returns false after the deadline or an interrupt. Jitter
   * keeps two deadlocked transactions from colliding again.
   */
  boolean pause() {
    long remainingMs = (deadlineNanos - System.nanoTime()) / 1_000_000;
    if (remainingMs <= 0 || Thread.currentThread().isInterrupted()) {
      return false;
    }
    try {
      Thread.sleep(
          Math.min(remainingMs, ThreadLocalRandom.current().nextLong(pauseMs / 2, pauseMs + 1)));
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
      return false;
    }
    pauseMs = Math.min(LONGEST_PAUSE_MS, pauseMs * 2);
    return true;
  }
}
