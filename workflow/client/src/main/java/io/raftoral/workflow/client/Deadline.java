package io.raftoral.workflow.client;

import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * A moment by which something has to be over, on the monotonic clock, and how long to wait before
 * trying again until then.
 *
 * @param atNanos on the scale of the clock
 * @param clock {@link System#nanoTime()}, unless a test controls the time
 */
public record Deadline(long atNanos, LongSupplier clock) {
  /** Longer waits are cut to this: about a hundred years, so that sums do not overflow. */
  private static final Duration FOREVER = Duration.ofDays(36_500);

  /** The first pause before trying again, in milliseconds, and the longest. */
  private static final long FIRST_PAUSE_MS = 20;

  private static final long MAX_PAUSE_MS = 500;

  /** After so many tries pauses are as long as they get. */
  private static final int MAX_DOUBLINGS = 5;

  /** A deadline that is {@code timeout} from now. */
  public static Deadline after(Duration timeout) {
    Duration bounded = timeout.compareTo(FOREVER) < 0 ? timeout : FOREVER;
    return new Deadline(System.nanoTime() + bounded.toNanos(), System::nanoTime);
  }

  /** A deadline that is so many milliseconds from now. */
  public static Deadline afterMs(long timeoutMs) {
    return after(Duration.ofMillis(timeoutMs));
  }

  /** How long there is, rounded up; 0 if it is over. */
  public long leftMs() {
    long nanos = atNanos - clock.getAsLong();
    return nanos <= 0 ? 0 : TimeUnit.NANOSECONDS.toMillis(nanos + 999_999);
  }

  /** Whether it is over. */
  public boolean isOver() {
    return atNanos - clock.getAsLong() <= 0;
  }

  /** The pause after so many {@linkplain #pauseMs pauses}, cut to what is left of the time. */
  public long pauseLeftMs(int pauses) {
    return Math.min(pauseMs(pauses), leftMs());
  }

  /**
   * How long to wait before trying again: doubles from {@value #FIRST_PAUSE_MS} ms to {@value
   * #MAX_PAUSE_MS} ms, and is spread at random over the upper half of that, so that callers which
   * were refused together do not come back together.
   *
   * @param pauses how many there were before this one
   */
  public static long pauseMs(int pauses) {
    long upper = Math.min(MAX_PAUSE_MS, FIRST_PAUSE_MS << Math.min(pauses, MAX_DOUBLINGS));
    return ThreadLocalRandom.current().nextLong(upper / 2, upper + 1);
  }
}
