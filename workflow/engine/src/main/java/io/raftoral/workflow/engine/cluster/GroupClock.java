package io.raftoral.workflow.engine.cluster;

import io.raftoral.workflow.engine.runtime.EngineRuntime;
import java.util.concurrent.atomic.AtomicReference;

/**
 * The group's clock as this node sees it. It never goes back and is never behind what was applied, so that a sleep takes as
 * long as it was asked to, whichever nodes begin and end it.
 *
 * <p>It follows this node's wall clock, put right by {@link #followWallClock} where other nodes say that it is off. If it is ahead of
 * that, since an earlier leader's was, it goes {@link #SLEW_DIVISOR} slower until the two meet. A node that does not know yet whether
 * its clock is right goes on from what was applied, at the pace of real time. Any thread.
 */
public final class GroupClock {
  /** How far a wall clock may leap ahead before it is checked against those of other nodes, where there are any. */
  public static final long MAX_JUMP_MS = 5_000;

  /** Which part of the time a clock that is ahead loses. */
  public static final int SLEW_DIVISOR = 10;

  private static final long NANOS_PER_MS = 1_000_000;

  private final EngineRuntime runtime;

  /** Every step of a workflow reads it. No lock: see {@link io.raftoral.workflow.engine.runtime.ShortLock} for what a monitor would do. */
  private final AtomicReference<Reading> reading;

  /**
   * What it has shown last.
   *
   * @param remainderNanos what it was ahead of {@code timeMs}
   * @param readAtNanos when that was, on the monotonic clock
   * @param skewChecked whether this node's wall clock is compared with those of other nodes, and {@link #followWallClock} is called again and again
   */
  private record Reading(
      long timeMs, long remainderNanos, long readAtNanos, long appliedMs, boolean followsWallClock, boolean skewChecked, long correctionMs) {
    /** What has become of it by now. Within a millisecond that is the same one. */
    Reading advancedTo(long nowNanos, long wallMs) {
      long passedNanos = Math.max(0, nowNanos - readAtNanos);
      long steadyMs = timeMs + (remainderNanos + passedNanos) / NANOS_PER_MS;
      boolean stillFollows = followsWallClock && !(skewChecked && wallMs - steadyMs > MAX_JUMP_MS);
      long nanos = remainderNanos + passedNanos - (stillFollows && wallMs < steadyMs ? passedNanos / SLEW_DIVISOR : 0);
      long ms = timeMs + nanos / NANOS_PER_MS;
      boolean isBehind = stillFollows && wallMs > ms;
      if (ms == timeMs && !isBehind && stillFollows == followsWallClock) {
        return this;
      }
      return new Reading(isBehind ? wallMs : ms, isBehind ? 0 : nanos % NANOS_PER_MS, nowNanos, appliedMs, stillFollows, skewChecked, correctionMs);
    }

    Reading withTime(long ms, long nowNanos) {
      return new Reading(ms, 0, nowNanos, appliedMs, followsWallClock, skewChecked, correctionMs);
    }

    Reading withAppliedMs(long ms) {
      return ms == appliedMs ? this : new Reading(timeMs, remainderNanos, readAtNanos, ms, followsWallClock, skewChecked, correctionMs);
    }

    Reading withMode(boolean nowFollows, boolean nowCompared, long nowCorrectionMs) {
      return new Reading(timeMs, remainderNanos, readAtNanos, appliedMs, nowFollows, nowCompared, nowCorrectionMs);
    }
  }

  /** A clock that has seen nothing but this node's wall clock. */
  public GroupClock(EngineRuntime runtime) {
    this.runtime = runtime;
    reading = new AtomicReference<>(new Reading(runtime.nowMs(), 0, runtime.nanoTime(), 0, true, false, 0));
  }

  /** The time, in milliseconds since 1970. */
  public long nowMs() {
    return now().timeMs;
  }

  @SuppressWarnings("ReferenceEquality") // All processors would fight over a reading that is written though it is the same.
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

  private long wallMs(Reading with) {
    return runtime.nowMs() + with.correctionMs;
  }

  /** A command was applied that carried this time. */
  public void applied(long timeMs) {
    reading.updateAndGet(
        before -> {
          Reading now = advance(before).withAppliedMs(timeMs);
          return timeMs > now.timeMs ? now.withTime(timeMs, runtime.nanoTime()) : now;
        });
  }

  /**
   * This node's wall clock is compared with others: until {@link #followWallClock}, and whenever it leaps, the clock goes on from
   * what was applied. Called before the clock is first read.
   */
  public void enableSkewCheck() {
    reading.updateAndGet(
        before -> {
          Reading now = before.withMode(false, true, before.correctionMs);
          return now.appliedMs > 0 ? now.withTime(now.appliedMs, runtime.nanoTime()) : now;
        });
  }

  /** From now on it follows this node's wall clock, which is to be put right by {@code changedMs}. */
  public void followWallClock(long correctionMs) {
    reading.updateAndGet(
        before -> {
          Reading now = advance(before.withMode(before.followsWallClock, before.skewChecked, correctionMs)).withMode(true, before.skewChecked, correctionMs);
          long wallMs = wallMs(now);
          // Before anything was applied it may go back: it was never shown.
          return wallMs > now.timeMs || now.appliedMs == 0 ? now.withTime(wallMs, runtime.nanoTime()) : now;
        });
  }

  /** What was applied last; 0 if nothing was. */
  public long appliedMs() {
    return reading.get().appliedMs;
  }

  /** How far it is ahead of the wall clock that it follows, in milliseconds. */
  public long aheadMs() {
    Reading now = now();
    return now.followsWallClock ? Math.max(0, now.timeMs - wallMs(now)) : 0;
  }
}
