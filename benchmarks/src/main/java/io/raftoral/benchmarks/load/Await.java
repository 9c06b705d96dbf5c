package io.raftoral.benchmarks.load;

import java.time.Duration;
import java.util.Collection;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/** Waits for systems to get ready. */
public final class Await {
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(1);
  private static final Duration PATIENCE = Duration.ofSeconds(60);

  private Await() {}

  /**
   * Returns when {@code condition} holds.
   *
   * @param what for the message if it does not
   * @throws IllegalStateException after a minute
   */
  public static void until(String what, BooleanSupplier condition) {
    until(what, PATIENCE, condition);
  }

  /**
   * Returns when {@code condition} holds; throws {@link IllegalStateException} after {@code
   * patience}.
   */
  public static void until(String what, Duration patience, BooleanSupplier condition) {
    long deadline = System.nanoTime() + patience.toNanos();
    while (!condition.getAsBoolean()) {
      if (System.nanoTime() - deadline > 0) {
        throw new IllegalStateException(
            "timed out after " + patience.toSeconds() + " s waiting for " + what);
      }
      LockSupport.parkNanos(POLL_NANOS);
    }
  }

  /** The first of {@code all} for which {@code condition} holds, when there is one. */
  public static <T> T first(String what, Collection<T> all, Predicate<T> condition) {
    until(what, () -> all.stream().anyMatch(condition));
    Optional<T> found = all.stream().filter(condition).findFirst();
    return found.orElseThrow(() -> new IllegalStateException(what + " was there, and is gone"));
  }
}
