package io.raftoral.simulation.cluster;

import io.raftoral.simulation.world.World;

/**
 * A node's clocks: one that runs steadily, if not at the true speed, and one that tells the time of
 * day and may jump.
 */
final class NodeClock {
  static final long EPOCH_MS = 1_767_225_600_000L;

  private final World world;
  private double rate = 1;
  private long anchorTrue;
  private long anchorLocal;
  private long wallOffsetMs;
  private long furthestOffsetMs;
  private long wallAnchor;
  private long leaptNanos;
  private long setBackNanos = Long.MIN_VALUE / 2;

  /**
   * For how long it was suspended before {@link #suspendedNanos}, when it was suspended last, and
   * until when.
   */
  private long sleptNanos;

  private long suspendedNanos;
  private long suspendedUntilNanos;

  /**
   * A clock whose monotonic side began at {@code offsetNanos}, as those of machines do that did not
   * boot together.
   */
  NodeClock(World world, long offsetNanos) {
    this.world = world;
    this.anchorLocal = offsetNanos;
    this.wallAnchor = offsetNanos;
  }

  /** The monotonic clock. */
  long nanoTime() {
    return anchorLocal + (long) ((awakeNanos() - anchorTrue) * rate);
  }

  /** The wall clock. */
  long nowMs() {
    return EPOCH_MS
        + wallOffsetMs
        + (nanoTime() - wallAnchor + leaptNanos + sleptNanos()) / 1_000_000;
  }

  /** How much time has passed for the machine. */
  private long awakeNanos() {
    return world.nowNanos() - sleptNanos();
  }

  /**
   * For how long the machine was suspended so far: its monotonic clock stood still, and its wall
   * clock did not.
   */
  long sleptNanos() {
    return sleptNanos + Math.min(world.nowNanos(), suspendedUntilNanos) - suspendedNanos;
  }

  /** The machine is suspended. */
  void suspend(long nanos) {
    long untilNanos = Math.max(suspendedUntilNanos, world.nowNanos() + nanos);
    sleptNanos = sleptNanos();
    suspendedNanos = world.nowNanos();
    suspendedUntilNanos = untilNanos;
  }

  /** The machine goes on, if it is suspended. */
  void resume() {
    suspendedUntilNanos = Math.min(suspendedUntilNanos, world.nowNanos());
  }

  /** Until when the machine is suspended, or was. */
  long suspendedUntilNanos() {
    return suspendedUntilNanos;
  }

  /** When the wall clock was last set back. */
  long setBackNanos() {
    return setBackNanos;
  }

  /** From now on the clock runs so much faster than time. */
  void runAt(double newRate) {
    anchorLocal = nanoTime();
    anchorTrue = awakeNanos();
    rate = newRate;
  }

  /** The wall clock jumps. */
  void jump(long ms) {
    wallOffsetMs += ms;
    setBackNanos = ms < 0 ? world.nowNanos() : setBackNanos;
    furthestOffsetMs = Math.max(furthestOffsetMs, wallOffsetMs);
  }

  /** How far ahead the wall clock has ever been. */
  long furthestOffsetMs() {
    return furthestOffsetMs;
  }

  /** The wall clock is set, jumps and drift alike forgotten: so far ahead of the true time. */
  void correct(long aheadMs) {
    wallOffsetMs = aheadMs;
    wallAnchor = nanoTime() + sleptNanos() - world.nowNanos();
  }

  /** The wall clock moves on, and timers with it; for everything else no time passes. */
  void leap(long nanos) {
    leaptNanos += nanos;
  }

  long leaptNanos() {
    return leaptNanos;
  }

  /** How much time passes until the clock has moved on by so much. */
  long trueNanos(long localNanos) {
    return Math.max(1, (long) (localNanos / rate));
  }
}
