package io.raftoral.benchmarks.load;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAccumulator;
import java.util.concurrent.atomic.LongAdder;

/**
 * Tracks intervals in which no operation or step completes. Percentiles hide them: a stall of one
 * second delays only the few hundred operations in flight, among millions.
 */
final class Pauses {
  /** A longer pause counts as a stall. */
  static final long STALL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  private final AtomicLong last = new AtomicLong();
  private final LongAccumulator longest = new LongAccumulator(Math::max, 0);
  private final LongAdder stalls = new LongAdder();

  void begin(long now) {
    last.set(now);
  }

  /** Records the completion of an operation or step. */
  void ended(long now) {
    long pause = now - last.getAndSet(now);
    if (pause > 0) {
      longest.accumulate(pause);
      if (pause > STALL_NANOS) {
        stalls.increment();
      }
    }
  }

  long longestNanos() {
    return longest.get();
  }

  long stalls() {
    return stalls.sum();
  }
}
