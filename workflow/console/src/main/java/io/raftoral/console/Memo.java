package io.raftoral.console;

import java.time.Duration;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Caches a view that all subscribers share. An expensive view is refreshed less often, so that
 * computing it takes at most 5% of the time.
 */
final class Memo<T> {
  private static final int INTERVAL_FACTOR = 20;

  private final Supplier<T> source;
  private final long maxAgeNs;
  private @Nullable T value;
  private long dueNs;
  private long lastTookNs;

  Memo(Duration maxAge, Supplier<T> source) {
    this.source = source;
    maxAgeNs = maxAge.toNanos();
  }

  /** Returns the view. Concurrent callers wait for a refresh in progress. */
  synchronized T get() {
    T cachedValue = value;
    if (cachedValue == null || System.nanoTime() - dueNs >= 0) {
      long beganNs = System.nanoTime();
      cachedValue = source.get();
      value = cachedValue;
      long nowNs = System.nanoTime();
      // One slow read, as during an election, does not show that the view is expensive.
      dueNs = nowNs + Math.max(maxAgeNs, INTERVAL_FACTOR * Math.min(nowNs - beganNs, lastTookNs));
      lastTookNs = nowNs - beganNs;
    }
    return cachedValue;
  }
}
