package io.raftoral.workflow.internal.engine.cluster;

import io.raftoral.workflow.internal.engine.runtime.EngineRuntime;
import java.util.concurrent.atomic.AtomicReference;

/**
 * This node's view of the group's clock. It is monotonic and never behind the last applied
 * timestamp, so a sleep lasts as long as requested even if it starts and ends on different nodes.
 *
 * <p>The clock follows the local wall clock, plus the correction that {@link #followWallClock}
 * derives from other nodes. If it is ahead because an earlier leader's clock was, it slows down by
 * one part in {@link #SLEW_DIVISOR} until the two meet. While the wall clock is unverified, the
 * clock advances from the last applied timestamp at the rate of the monotonic clock. Thread-safe.
 */
public final class GroupClock {
  /**
   * The largest forward jump of the wall clock that is accepted without checking it against other
   * nodes, if any.
   */
  public static final long MAX_JUMP_MS = 5_000;

  /** A clock that is ahead loses the elapsed time divided by this number. */
  public static final int SLEW_DIVISOR = 10;

  private static final long NANOS_PER_MS = 1_000_000;

  private final EngineRuntime runtime;

  /**
   * Lock-free because every workflow step reads it; {@link
   * io.raftoral.workflow.internal.engine.runtime.ShortLock} explains the cost of a monitor.
   */
  private final AtomicReference<Reading> reading;

  /**
   * The clock's state at its last reading.
   *
   * @param remainderNanos the sub-millisecond remainder of {@code timeMs}
   * @param readAtNanos when the reading was taken, on the monotonic clock
   * @param skewChecked whether the wall clock is checked against other nodes, so that {@link
   *     #followWallClock} is called periodically
   */
  private record Reading(
      long timeMs,
      long remainderNanos,
      long readAtNanos,
      long appliedMs,
      boolean followsWallClock,
      boolean skewChecked,
      long correctionMs) {
    /** Returns this reading advanced to now; the same instance within one millisecond. */
    Reading advancedTo(long nowNanos, long wallMs) {
      long elapsedNanos = Math.max(0, nowNanos - readAtNanos);
      long monotonicMs = timeMs + (remainderNanos + elapsedNanos) / NANOS_PER_MS;
      boolean stillFollows =
          followsWallClock && !(skewChecked && wallMs - monotonicMs > MAX_JUMP_MS);
      long nanos =
          remainderNanos
              + elapsedNanos
              - (stillFollows && wallMs < monotonicMs ? elapsedNanos / SLEW_DIVISOR : 0);
      long ms = timeMs + nanos / NANOS_PER_MS;
      boolean isBehind = stillFollows && wallMs > ms;
      if (ms == timeMs && !isBehind && stillFollows == followsWallClock) {
        return this;
      }
      return new Reading(
          isBehind ? wallMs : ms,
          isBehind ? 0 : nanos % NANOS_PER_MS,
          nowNanos,
          appliedMs,
          stillFollows,
          skewChecked,
          correctionMs);
    }

    Reading withTime(long ms, long nowNanos) {
      return new Reading(ms, 0, nowNanos, appliedMs, followsWallClock, skewChecked, correctionMs);
    }

    Reading withAppliedMs(long ms) {
      return ms == appliedMs
          ? this
          : new Reading(
              timeMs, remainderNanos, readAtNanos, ms, followsWallClock, skewChecked, correctionMs);
    }

    Reading withMode(boolean newFollowsWallClock, boolean newSkewChecked, long newCorrectionMs) {
      return new Reading(
          timeMs,
          remainderNanos,
          readAtNanos,
          appliedMs,
          newFollowsWallClock,
          newSkewChecked,
          newCorrectionMs);
    }
  }

  /** Creates a clock that starts at this node's wall clock. */
  public GroupClock(EngineRuntime runtime) {
    this.runtime = runtime;
    reading =
        new AtomicReference<>(
            new Reading(runtime.nowMs(), 0, runtime.nanoTime(), 0, true, false, 0));
  }

  /** Returns the time in milliseconds since the Unix epoch. */
  public long nowMs() {
    return now().timeMs;
  }

  @SuppressWarnings(
      "ReferenceEquality") // Writing back an unchanged reading would cause contention between CPUs.
  private Reading now() {
    while (true) {
      Reading before = reading.get();
      Reading now = advance(before);
      if (now == before || reading.compareAndSet(before, now)) {
        return now;
      }
    }
  }

  private Reading advance(Reading before) {
    return before.advancedTo(runtime.nanoTime(), wallMs(before));
  }

  private long wallMs(Reading current) {
    return runtime.nowMs() + current.correctionMs;
  }

  /** Advances the clock to at least the timestamp of an applied command. */
  public void applied(long timeMs) {
    reading.updateAndGet(before -> {
      Reading now = advance(before).withAppliedMs(timeMs);
      return timeMs > now.timeMs ? now.withTime(timeMs, runtime.nanoTime()) : now;
    });
  }

  /**
   * Enables checking the wall clock against other nodes. Until the next call of {@link
   * #followWallClock}, and after every jump of the wall clock, this clock advances from the last
   * applied timestamp. Must be called before the first read.
   */
  public void enableSkewCheck() {
    reading.updateAndGet(before -> {
      Reading now = before.withMode(false, true, before.correctionMs);
      return now.appliedMs > 0 ? now.withTime(now.appliedMs, runtime.nanoTime()) : now;
    });
  }

  /** Follows the local wall clock from now on, adding {@code correctionMs} to it. */
  public void followWallClock(long correctionMs) {
    reading.updateAndGet(before -> {
      Reading now =
          advance(before.withMode(before.followsWallClock, before.skewChecked, correctionMs))
              .withMode(true, before.skewChecked, correctionMs);
      long wallMs = wallMs(now);
      // Before anything is applied the clock may go back, because its time has not been
      // exposed.
      return wallMs > now.timeMs || now.appliedMs == 0
          ? now.withTime(wallMs, runtime.nanoTime())
          : now;
    });
  }

  /** Returns the timestamp of the last applied command, or 0 if there is none. */
  public long appliedMs() {
    return reading.get().appliedMs;
  }

  /**
   * Returns how far this clock is ahead of the corrected wall clock; 0 while it does not follow
   * that clock.
   */
  public long aheadMs() {
    Reading now = now();
    return now.followsWallClock ? Math.max(0, now.timeMs - wallMs(now)) : 0;
  }
}
