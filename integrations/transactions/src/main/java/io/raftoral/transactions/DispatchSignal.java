package io.raftoral.transactions;

/** Wakes each {@link StartDispatcher} when the outbox table may have new workflow starts. */
final class DispatchSignal {
  private long signalCount;

  synchronized void signal() {
    signalCount++;
    notifyAll();
  }

  synchronized long signalCount() {
    return signalCount;
  }

  /**
   * Waits until the signal count exceeds {@code lastSeenCount} or the timeout expires, and returns
   * the count.
   */
  synchronized long await(long lastSeenCount, long millis) throws InterruptedException {
    long endNanos = System.nanoTime() + millis * 1_000_000;
    for (long remainingMs = millis;
        signalCount == lastSeenCount && remainingMs > 0;
        remainingMs = (endNanos - System.nanoTime() + 999_999) / 1_000_000) {
      wait(remainingMs);
    }
    return signalCount;
  }
}
