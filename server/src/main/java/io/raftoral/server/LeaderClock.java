package io.raftoral.server;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.raft.Status;
import io.raftoral.raft.driver.DriverHost;
import io.raftoral.server.ClusterClock.ClockReading;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Reads the time that a leader adds to commands. The cluster's time never goes back, so the leader
 * uses its wall clock only if the clocks of a majority of the voters have about reached it.
 * Otherwise it uses the latest time that a majority has reached. It does the same if its clock is
 * behind that time, or the next leader would make the time jump. Thread-safe.
 */
final class LeaderClock {
  private static final Logger log = QueuedLog.of(LeaderClock.class);
  private static final long TOLERANCE_MS = 5_000;
  private static final long UNKNOWN = Long.MIN_VALUE;
  private static final long UNLIMITED = Long.MAX_VALUE / 2;

  private final String name;
  private final DriverHost driver;
  private final PeerProbes probes;

  /**
   * The latest time that enough other voters have reached, relative to this process's monotonic
   * clock.
   */
  private volatile long limitMs = UNKNOWN;

  /** Like {@link #limitMs}, but for other voters that form a majority without this one. */
  private volatile long floorMs = UNKNOWN;

  /** Confined to the timer. */
  private boolean reportedSkew;

  LeaderClock(String name, DriverHost driver, PeerProbes probes) {
    this.name = name;
    this.driver = driver;
    this.probes = probes;
  }

  /** Returns null until a majority has reported its clocks. */
  @Nullable ClockReading read() {
    long limit = limitMs;
    if (limit == UNKNOWN) {
      return null;
    }
    ClockReading own = ClockReading.of(driver);
    return new ClockReading(own.wallMs() - skewMs(own, limit), own.monotonicMs());
  }

  /** Returns by how much this clock is ahead (positive) or behind; 0 within the tolerance. */
  private long skewMs(ClockReading own, long limit) {
    long floor = floorMs;
    if (floor != UNKNOWN && aheadMs(own, floor) < -TOLERANCE_MS) {
      return aheadMs(own, floor);
    }
    return aheadMs(own, limit) > TOLERANCE_MS ? aheadMs(own, limit) : 0;
  }

  private static long aheadMs(ClockReading own, long limit) {
    return own.wallMs() - own.monotonicMs() - limit;
  }

  /** Called on the timer. */
  void poll(Status raft) {
    List<Long> voters = raft.confState().voters();
    long[] others =
        voters.stream()
            .filter(node -> node != raft.node())
            .mapToLong(this::offsetMs)
            .sorted()
            .toArray();
    int needed = voters.size() / 2;
    long limit = needed == 0 ? UNLIMITED : others[others.length - needed];
    floorMs = others.length > needed ? others[others.length - needed - 1] : UNKNOWN;
    limitMs = limit;
    long skewMs = limit == UNKNOWN ? 0 : skewMs(ClockReading.of(driver), limit);
    if (skewMs != 0 && !reportedSkew) {
      log.warn(
          "Server {}: its clock is {} s {} the other voters, and is not used for commands. Synchronize the clocks",
          name,
          Math.abs(skewMs) / 1000,
          skewMs > 0 ? "ahead of" : "behind");
    }
    reportedSkew = skewMs != 0;
  }

  private long offsetMs(long node) {
    PeerProbes.ProbedPeer peer = probes.get(node);
    return peer.status().hasWallMs()
        ? peer.status().getWallMs() - Math.floorDiv(peer.contactNanos(), 1_000_000)
        : UNKNOWN;
  }
}
