package io.raftoral.simulation.cluster;

import io.raftoral.simulation.world.World;

/**
 * A node's monotonic clock, which may drift, and its wall clock, which may also jump. "True time"
 * is the virtual time of the {@link World}, which does neither.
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
  private long skippedNanos;
  private long setBackNanos = Long.MIN_VALUE / 2;

  /**
   * The total length of all suspensions before the latest, which began at {@link #suspendedNanos}.
   */
  private long sleptNanos;

  private long suspendedNanos;
  private long suspendedUntilNanos;

  /**
   * Starts the monotonic clock at {@code offsetNanos}, because machines boot at different times.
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
        + (nanoTime() - wallAnchor + skippedNanos + sleptNanos()) / 1_000_000;
  }

  /** Returns the elapsed time, excluding suspensions. */
  private long awakeNanos() {
    return world.nowNanos() - sleptNanos();
  }

  /** Returns the total suspended time, during which only the wall clock advanced. */
  long sleptNanos() {
    return sleptNanos + Math.min(world.nowNanos(), suspendedUntilNanos) - suspendedNanos;
  }

  void suspend(long nanos) {
    long untilNanos = Math.max(suspendedUntilNanos, world.nowNanos() + nanos);
    sleptNanos = sleptNanos();
    suspendedNanos = world.nowNanos();
    suspendedUntilNanos = untilNanos;
  }

  void resume() {
    suspendedUntilNanos = Math.min(suspendedUntilNanos, world.nowNanos());
  }

  /** Returns the end of the current or latest suspension. */
  long suspendedUntilNanos() {
    return suspendedUntilNanos;
  }

  /** When the wall clock was last set back. */
  long setBackNanos() {
    return setBackNanos;
  }

  /** Sets the clock's speed relative to true time. */
  void runAt(double newRate) {
    anchorLocal = nanoTime();
    anchorTrue = awakeNanos();
    rate = newRate;
  }

  /** Moves the wall clock forward, or back if {@code ms} is negative. */
  void jump(long ms) {
    wallOffsetMs += ms;
    setBackNanos = ms < 0 ? world.nowNanos() : setBackNanos;
    furthestOffsetMs = Math.max(furthestOffsetMs, wallOffsetMs);
  }

  /** How far ahead the wall clock has ever been. */
  long furthestOffsetMs() {
    return furthestOffsetMs;
  }

  /** Sets the wall clock to the true time plus {@code aheadMs}, discarding jumps and drift. */
  void correct(long aheadMs) {
    wallOffsetMs = aheadMs;
    wallAnchor = nanoTime() + sleptNanos() - world.nowNanos();
  }

  /** Advances wall-clock time and engine timers. No time passes for Raft, disks or the network. */
  void skipTime(long nanos) {
    skippedNanos += nanos;
  }

  long skippedNanos() {
    return skippedNanos;
  }

  /** Converts a duration on this clock to true time. */
  long trueNanos(long localNanos) {
    return Math.max(1, (long) (localNanos / rate));
  }
}
