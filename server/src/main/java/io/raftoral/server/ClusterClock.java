package io.raftoral.server;

import io.raftoral.proto.v1.ServerProto;
import io.raftoral.raft.driver.DriverHost;

/**
 * The replicated time, derived from the clock readings that leaders add to commands. Not
 * thread-safe.
 *
 * <p>One process leads a term, so two monotonic readings of the same term give a duration that no
 * clock adjustment affects. The sum of these durations is {@link #elapsedMs}, which never runs
 * faster than real time. {@link #timeMs} follows the leader's wall clock, but advances by at least
 * the same durations, so it does not freeze after a clock was set back.
 */
final class ClusterClock {
  private long timeMs;
  private long elapsedMs;
  private long term;
  private long monotonicMs;

  /** A leader's two clocks. */
  record ClockReading(long wallMs, long monotonicMs) {
    /**
     * Reads the wall clock first, so that a pause between the two calls cannot move the cluster's
     * time ahead.
     */
    static ClockReading of(DriverHost host) {
      return new ClockReading(host.nowMs(), Math.floorDiv(host.nanoTime(), 1_000_000));
    }
  }

  ClusterClock(ServerProto.ClockState stored) {
    timeMs = stored.getTimeMs();
    elapsedMs = stored.getElapsedMs();
    term = stored.getTerm();
    monotonicMs = stored.getMonotonicMs();
  }

  void advance(long entryTerm, ClockReading reading) {
    if (entryTerm != term) {
      term = entryTerm;
      monotonicMs = reading.monotonicMs();
    }
    // Readings of different threads may reach the log out of order.
    long passedMs = Math.max(0, reading.monotonicMs() - monotonicMs);
    monotonicMs += passedMs;
    elapsedMs += passedMs;
    timeMs = Math.max(timeMs + passedMs, reading.wallMs());
  }

  long timeMs() {
    return timeMs;
  }

  long elapsedMs() {
    return elapsedMs;
  }

  ServerProto.ClockState encode() {
    return ServerProto.ClockState.newBuilder()
        .setTimeMs(timeMs)
        .setElapsedMs(elapsedMs)
        .setTerm(term)
        .setMonotonicMs(monotonicMs)
        .build();
  }
}
