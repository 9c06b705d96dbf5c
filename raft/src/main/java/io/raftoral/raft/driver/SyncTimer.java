package io.raftoral.raft.driver;

/** Times the log writes of one group. Written by the loop, and read by any thread. */
final class SyncTimer {
  private static final long RECENT_NANOS = 1_000_000_000;

  /** The writes in flight, since when the disk has worked on the oldest, and the latest sync. */
  private record State(int inFlight, long busySinceNanos, long syncNanos, long syncedAtNanos) {}

  private volatile State state = new State(0, 0, 0, 0);

  void submitted(long nowNanos) {
    State old = state;
    long busySinceNanos = old.inFlight == 0 ? nowNanos : old.busySinceNanos;
    state = new State(old.inFlight + 1, busySinceNanos, old.syncNanos, old.syncedAtNanos);
  }

  void completed(boolean synced, long nowNanos) {
    State old = state;
    // One sync can complete several writes. Only the first shows its duration.
    boolean measured = synced && (nowNanos - old.syncedAtNanos) > old.syncNanos / 100;
    state =
        measured
            ? new State(old.inFlight - 1, nowNanos, nowNanos - old.busySinceNanos, nowNanos)
            : new State(old.inFlight - 1, nowNanos, old.syncNanos, old.syncedAtNanos);
  }

  /** See {@link Group#logSyncNanos()}. */
  long syncNanos(long nowNanos) {
    State now = state;
    long latestNanos = nowNanos - now.syncedAtNanos < RECENT_NANOS ? now.syncNanos : 0;
    return Math.max(latestNanos, unfinishedNanos(now, nowNanos));
  }

  private static long unfinishedNanos(State now, long nowNanos) {
    return now.inFlight == 0 ? 0 : nowNanos - now.busySinceNanos;
  }
}
