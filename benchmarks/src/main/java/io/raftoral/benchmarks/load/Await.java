package io.raftoral.benchmarks.load;

import java.time.Duration;
import java.util.Collection;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/** Polls for a condition, and throws {@link IllegalStateException} on timeout. */
public final class Await {
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(1);
  private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(60);

  private Await() {}

  /** Waits up to a minute. {@code what} describes the condition in the error message. */
  public static void until(String what, BooleanSupplier condition) {
    until(what, DEFAULT_TIMEOUT, condition);
  }

  public static void until(String what, Duration timeout, BooleanSupplier condition) {
    long deadline = System.nanoTime() + timeout.toNanos();
    while (!condition.getAsBoolean()) {
      if (System.nanoTime() - deadline > 0) {
        throw new IllegalStateException(
            "timed out after " + timeout.toSeconds() + " s waiting for " + what);
      }
      LockSupport.parkNanos(POLL_NANOS);
    }
  }

  /** Waits until an element matches, and returns it. */
  public static <T> T first(String what, Collection<T> all, Predicate<T> condition) {
    until(what, () -> all.stream().anyMatch(condition));
    Optional<T> found = all.stream().filter(condition).findFirst();
    return found.orElseThrow(() -> new IllegalStateException(what + " was there, and is gone"));
  }
}
