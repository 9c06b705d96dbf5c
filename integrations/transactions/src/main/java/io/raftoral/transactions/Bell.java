package io.raftoral.transactions;

/** Wakes dispatchers when there may be something to do. */
final class Bell {
  private long rings;

  synchronized void ring() {
    rings++;
    notifyAll();
  }

  synchronized long rings() {
    return rings;
  }

  /** Waits until it has rung since {@code seen}, or for so long; returns how often it has. */
  synchronized long await(long seen, long millis) throws InterruptedException {
    long endNanos = System.nanoTime() + millis * 1_000_000;
    for (long leftMs = millis; rings == seen && leftMs > 0; leftMs = (endNanos - System.nanoTime() + 999_999) / 1_000_000) {
      wait(leftMs);
    }
    return rings;
  }
}
