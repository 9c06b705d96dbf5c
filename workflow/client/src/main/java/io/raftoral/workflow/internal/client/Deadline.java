package io.raftoral.workflow.internal.client;

import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;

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
    return after(timeout, System::nanoTime);
  }

  /** A deadline that is {@code timeout} from now on {@code clock}. */
  public static Deadline after(Duration timeout, LongSupplier clock) {
    Duration bounded = timeout.compareTo(FOREVER) < 0 ? timeout : FOREVER;
    return new Deadline(clock.getAsLong() + bounded.toNanos(), clock);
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
    return pauseMs(pauses, ThreadLocalRandom.current());
  }

  /** Returns the {@linkplain #pauseMs(int) backoff} with the given source of jitter. */
  public static long pauseMs(int pauses, RandomGenerator jitter) {
    long upper = Math.min(MAX_PAUSE_MS, FIRST_PAUSE_MS << Math.min(pauses, MAX_DOUBLINGS));
    return jitter.nextLong(upper / 2, upper + 1);
  }
}
