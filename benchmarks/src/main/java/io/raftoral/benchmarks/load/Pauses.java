package io.raftoral.benchmarks.load;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAccumulator;
import java.util.concurrent.atomic.LongAdder;

/**
 * Times during which nothing at all has ended, not even a step. Percentiles hide them: a stall of a second under 256 outstanding operations
 * is 256 slow ones among millions.
 */
final class Pauses {
  /** What is called a stall. */
  static final long STALL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  private final AtomicLong last = new AtomicLong();
  private final LongAccumulator longest = new LongAccumulator(Math::max, 0);
  private final LongAdder stalls = new LongAdder();

  /** Counts from {@code now} on. */
  void begin(long now) {
    last.set(now);
  }

  /** An operation or a step has ended. */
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
