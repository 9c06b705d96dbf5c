package io.raftoral.transactions;

/** Wakes dispatchers when there may be new starts. */
final class DispatchSignal {
  private long rings;

  synchronized void ring() {
    rings++;
    notifyAll();
  }

  synchronized long rings() {
    return rings;
  }

  /**
   * Waits until the ring count exceeds {@code seen} or the timeout expires, and returns the count.
   */
  synchronized long await(long seen, long millis) throws InterruptedException {
    long endNanos = System.nanoTime() + millis * 1_000_000;
    for (long leftMs = millis;
        rings == seen && leftMs > 0;
        leftMs = (endNanos - System.nanoTime() + 999_999) / 1_000_000) {
      wait(leftMs);
    }
    return rings;
  }
}
