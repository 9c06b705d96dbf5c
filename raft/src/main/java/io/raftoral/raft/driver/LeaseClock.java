package io.raftoral.raft.driver;

import io.raftoral.raft.RawNode;
import java.util.Arrays;

/**
 * Converts a leader lease, which the core counts in ticks, into an expiry time on the node's clock.
 * Safety requires that this time is never too late.
 *
 * <p><b>Correctness.</b> Suppose that a quorum has acknowledged heartbeats sent after the leader's
 * tick {@code s}, which occurred at time {@code T(s)}. Each of these followers received its
 * heartbeat after {@code T(s)}, and grants no vote for the next {@code electionTicks} ticks. Hosts
 * never tick early and deliver at most one missed tick ({@link RaftDriver#tick()}), so two ticks
 * may occur at once, but each further one takes a full period. No other node can therefore lead
 * until {@code electionTicks - 2} periods after {@code T(s)} on a follower's clock. {@link
 * RawNode#leaseDurationTicks()} is shorter than that by the permitted clock drift, and the lease
 * expires at {@code T(s) + leaseDurationTicks * tickNanos}.
 *
 * <p>{@code T(s)} must be recorded, not calculated backwards from the current time. A leader that
 * was paused, or whose ticks are late under load, underestimates the elapsed time and would publish
 * a lease that has long expired.
 *
 * <p><b>Suspended machines.</b> The monotonic clock stops during suspension, but the wall clock
 * does not. A lease therefore has an expiry on each, and ends when either is reached. Setting the
 * wall clock forward ends a lease needlessly, until a quorum acknowledges the next heartbeat.
 * Setting it back has no effect, because the monotonic expiry still applies.
 */
final class LeaseClock {
  private static final long NANOS_PER_MS = 1_000_000;

  private final long tickNanos;

  /** A ring buffer of the monotonic times of recent ticks, indexed by tick number. */
  private long[] times;

  /** The wall-clock times of the same ticks, in milliseconds. */
  private long[] wallTimes;

  private long tick;

  LeaseClock(long tickNanos, long nowMs, long nowNanos) {
    this.tickNanos = tickNanos;
    this.times = new long[] {nowNanos};
    this.wallTimes = new long[] {nowMs};
  }

  /** Grows the buffers to cover a group's leases. Must be called before the first tick. */
  void prepare(int electionTicks) {
    if (times.length <= electionTicks) {
      long start = times[0];
      times = new long[electionTicks + 1];
      Arrays.fill(times, start);
      long wallStart = wallTimes[0];
      wallTimes = new long[electionTicks + 1];
      Arrays.fill(wallTimes, wallStart);
    }
  }

  /**
   * Records a tick.
   *
   * @param nowMs must be read before {@code nowNanos}, so that a suspension in between can only
   *     shorten the lease
   */
  void tick(long nowMs, long nowNanos) {
    tick++;
    times[slot(tick)] = nowNanos;
    wallTimes[slot(tick)] = nowMs;
  }

  /** Returns the number of ticks so far. */
  long now() {
    return tick;
  }

  /**
   * Returns the lease expiry on the monotonic clock, or {@code Long.MIN_VALUE} if there is no
   * lease.
   *
   * @param startTick the tick preceding the heartbeats that a quorum has acknowledged, or {@link
   *     RawNode#NO_LEASE}
   */
  long leaseUntilNanos(long startTick, int durationTicks) {
    return isOver(startTick, durationTicks)
        ? Long.MIN_VALUE
        : times[slot(startTick)] + durationTicks * tickNanos;
  }

  /** Returns the lease expiry on the wall clock, or {@code Long.MIN_VALUE} if there is no lease. */
  long leaseUntilMs(long startTick, int durationTicks) {
    return isOver(startTick, durationTicks)
        ? Long.MIN_VALUE
        : wallTimes[slot(startTick)] + durationTicks * tickNanos / NANOS_PER_MS;
  }

  private boolean isOver(long startTick, int durationTicks) {
    return startTick == RawNode.NO_LEASE
        || startTick + durationTicks < tick
        || tick - startTick >= times.length;
  }

  private int slot(long tick) {
    return (int) (tick % times.length);
  }
}
