package io.raftoral.workflow.client;

import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * A deadline on the monotonic clock, and the retry backoff that it bounds.
 *
 * @param atNanos on the scale of the clock
 * @param clock {@link System#nanoTime()}, unless a test controls the time
 */
public record Deadline(long atNanos, LongSupplier clock) {
  /** Timeouts are capped at about a hundred years to prevent overflow. */
  private static final Duration FOREVER = Duration.ofDays(36_500);

  /** The initial backoff. */
  private static final long FIRST_PAUSE_MS = 20;

  private static final long MAX_PAUSE_MS = 500;

  /** The number of retries after which the backoff stops growing. */
  private static final int MAX_DOUBLINGS = 5;

  /** A deadline that is {@code timeout} from now. */
  public static Deadline after(Duration timeout) {
    Duration bounded = timeout.compareTo(FOREVER) < 0 ? timeout : FOREVER;
    return new Deadline(System.nanoTime() + bounded.toNanos(), System::nanoTime);
  }

  /** Returns a deadline that is {@code timeoutMs} from now. */
  public static Deadline afterMs(long timeoutMs) {
    return after(Duration.ofMillis(timeoutMs));
  }

  /** Returns the remaining time, rounded up; 0 if the deadline has passed. */
  public long leftMs() {
    long nanos = atNanos - clock.getAsLong();
    return nanos <= 0 ? 0 : TimeUnit.NANOSECONDS.toMillis(nanos + 999_999);
  }

  /** Whether the deadline has passed. */
  public boolean isOver() {
    return atNanos - clock.getAsLong() <= 0;
  }

  /** Returns the {@linkplain #pauseMs backoff}, capped at the remaining time. */
  public long pauseLeftMs(int pauses) {
    return Math.min(pauseMs(pauses), leftMs());
  }

  /**
   * Returns the retry backoff, which doubles from {@value #FIRST_PAUSE_MS} ms to {@value
   * #MAX_PAUSE_MS} ms. Jitter of up to half of it keeps rejected callers from retrying together.
   *
   * @param pauses the number of earlier backoffs
   */
  public static long pauseMs(int pauses) {
    long upper = Math.min(MAX_PAUSE_MS, FIRST_PAUSE_MS << Math.min(pauses, MAX_DOUBLINGS));
    return ThreadLocalRandom.current().nextLong(upper / 2, upper + 1);
  }
}
