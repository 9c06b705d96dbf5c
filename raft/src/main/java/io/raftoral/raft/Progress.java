package io.raftoral.raft;

import io.raftoral.raft.log.InFlights;

/**
 * The leader's view of one member's replication progress, and the flow control for it.
 *
 * <pre>
 *          accepted                   snapshot needed
 * PROBE ───────────────▶ REPLICATE ─────────────────▶ SNAPSHOT
 *   ▲   ◀───────────────                                 │
 *   │    rejected, lost                                  │
 *   └────────────────────────────────────────────────────┘
 *                      delivered, failed
 * </pre>
 *
 * <p>Invariant: {@code match < next}. Entries up to {@code match} are known to be durable on the
 * member, and {@code next} is the next index to send. In PROBE, the leader sends one append at a
 * time to find where the logs match. In REPLICATE, it pipelines appends within the in-flight
 * window. In SNAPSHOT, it sends no appends.
 */
final class Progress {

  private static final int MAX_PROBES_WITH_ENTRIES = 16;

  private final RaftConfig config;
  private final RaftInvariantViolation.Place violations;
  private final InFlights inFlights = new InFlights();
  private Status.Replication state = Status.Replication.PROBE;
  private long match;
  private long next;
  private long sentCommit;
  private long pendingSnapshot;
  private boolean recentlyActive;
  private boolean paused;
  private long confirmedRound;
  private int unansweredProbes;

  /**
   * Creates the progress of a member that is assumed to have all entries before {@code next}.
   *
   * @param config limits the window of unacknowledged appends
   * @param violations adds the leader and its term to flow control violations
   */
  Progress(long next, RaftConfig config, RaftInvariantViolation.Place violations) {
    if (next < 1) {
      throw violations.violated(next, "flow control: the next index must be at least 1");
    }
    this.next = next;
    this.config = config;
    this.violations = violations;
  }

  /** Starts probing for the last matching entry, after the entries known to match. */
  void becomeProbe() {
    // Probe after the snapshot if it was delivered. If it failed, pendingSnapshot is already 0.
    long from = state == Status.Replication.SNAPSHOT ? Math.max(match, pendingSnapshot) : match;
    enter(Status.Replication.PROBE);
    next = from + 1;
    sentCommit = Math.min(sentCommit, next - 1);
  }

  /** The logs agree up to {@code match}: stream what follows. */
  void becomeReplicate() {
    enter(Status.Replication.REPLICATE);
    next = match + 1;
  }

  /**
   * Resets the progress of a member that has lost its log. The heartbeat rounds that it confirmed
   * remain valid.
   */
  void forget(long newNext) {
    enter(Status.Replication.PROBE);
    match = 0;
    next = newNext;
    sentCommit = 0;
    // Do not read a snapshot for the member until it responds again.
    recentlyActive = false;
  }

  /** A snapshot up to {@code index} was sent; wait for it. */
  void becomeSnapshot(long index) {
    enter(Status.Replication.SNAPSHOT);
    pendingSnapshot = index;
    next = index + 1;
    sentCommit = index;
  }

  /** Records that the snapshot in flight was lost. */
  void snapshotFailed() {
    pendingSnapshot = 0;
  }

  private void enter(Status.Replication newState) {
    state = newState;
    unansweredProbes = 0;
    paused = false;
    pendingSnapshot = 0;
    inFlights.reset();
  }

  /** Records a sent append with the given number of entries and bytes. */
  void sentEntries(int entries, long bytes) {
    switch (state) {
      case REPLICATE -> {
        if (entries > 0) {
          if (isWindowFull()) {
            throw violations.violated(
                next, "flow control: an append was sent although the window is full");
          }
          next += entries;
          inFlights.add(next - 1, bytes);
        }
        // Only a response frees a full window. An empty append after each heartbeat response
        // triggers one.
        paused = isWindowFull();
      }
      case PROBE -> {
        if (entries > 0) {
          unansweredProbes++;
        }
        if (entries > 0 || !acceptsEntries()) {
          paused = true;
        }
      }
      case SNAPSHOT ->
          throw violations.violated(
              next, "flow control: an append was sent while a snapshot is in flight");
    }
  }

  /** The member was told this commit index. */
  void sentCommit(long commit) {
    sentCommit = commit;
  }

  /** Returns whether sending {@code commit} could advance the member's commit index. */
  boolean canBumpCommit(long commit) {
    // The member cannot commit beyond the entries that it has been sent.
    return commit > sentCommit && sentCommit < next - 1;
  }

  /** Records an acknowledgement up to {@code index}. Returns whether the match index advanced. */
  boolean maybeUpdate(long index) {
    if (index <= match) {
      return false;
    }
    match = index;
    next = Math.max(next, index + 1);
    paused = false;
    return true;
  }

  /**
   * Lowers the next index after a rejected append.
   *
   * @param rejected the index preceding the rejected entries
   * @param hint the highest index at which the logs may match
   * @return false if the rejection is stale
   */
  boolean maybeDecrease(long rejected, long hint) {
    if (state == Status.Replication.REPLICATE) {
      if (rejected <= match) {
        return false;
      }
      next = match + 1;
      sentCommit = Math.min(sentCommit, next - 1);
      return true;
    }
    // Only the probe that starts at next is in flight, so any other rejection is stale.
    if (next - 1 != rejected) {
      return false;
    }
    next = Math.max(Math.min(rejected, hint + 1), match + 1);
    unansweredProbes = 0;
    sentCommit = Math.min(sentCommit, next - 1);
    paused = false;
    return true;
  }

  /** Frees the in-flight window up to the acknowledged {@code index}. */
  void free(long index) {
    inFlights.freeUpTo(index);
  }

  /**
   * Returns whether further entries must wait for acknowledgements. The append that reaches the
   * limit is still sent.
   */
  boolean isWindowFull() {
    return inFlights.count() == config.maxInFlightMessages()
        || (config.maxInFlightBytes() != 0 && inFlights.bytes() >= config.maxInFlightBytes());
  }

  /**
   * Whether the next append may carry entries. A member whose disk hangs responds to heartbeats but
   * not to appends, and would otherwise get the same entries again after every heartbeat.
   */
  boolean acceptsEntries() {
    return state == Status.Replication.REPLICATE
        ? !isWindowFull()
        : unansweredProbes < MAX_PROBES_WITH_ENTRIES;
  }

  /** Whether flow control holds appends back. */
  boolean isPaused() {
    return paused || state == Status.Replication.SNAPSHOT;
  }

  /** Pauses appends until the member responds. */
  void pause() {
    paused = true;
  }

  /** The member is alive: one more append may be tried. */
  void resume() {
    paused = false;
  }

  /** Records a response to heartbeat round {@code round}. The confirmed round never decreases. */
  void confirmRound(long round) {
    confirmedRound = Math.max(confirmedRound, round);
  }

  /** Sets whether the member has responded recently. */
  void recentlyActive(boolean active) {
    recentlyActive = active;
  }

  Status.Replication state() {
    return state;
  }

  /** The highest index that the member is known to hold durably. */
  long match() {
    return match;
  }

  /** The index of the next entry to be sent. */
  long next() {
    return next;
  }

  /** Returns the last heartbeat round that the member acknowledged. */
  long confirmedRound() {
    return confirmedRound;
  }

  /** Returns whether the member has responded since the last quorum check. */
  boolean recentlyActive() {
    return recentlyActive;
  }

  /** Returns the member's progress for monitoring. */
  Status.Peer status(long node, boolean learner) {
    return new Status.Peer(
        node,
        state,
        match,
        next,
        learner,
        isPaused(),
        pendingSnapshot,
        recentlyActive,
        inFlights.count(),
        inFlights.bytes());
  }
}
