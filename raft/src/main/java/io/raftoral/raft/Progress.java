package io.raftoral.raft;

import io.raftoral.raft.log.InFlights;

/**
 * How far one member's log has come, as its leader sees it, and how eagerly to send.
 *
 * <pre>
 *                   answered               snapshot needed
 *        PROBE ───────────────▶ REPLICATE ─────────────────▶ SNAPSHOT
 *          ▲   ◀──────────────                                  │
 *          │    rejected, lost                                  │
 *          └────────────────────────────────────────────────────┘
 *                        delivered, failed
 * </pre>
 *
 * <p>Invariant: {@code match < next}. Everything up to {@code match} is known to be in the member's
 * durable log; {@code next} is what is sent next. In PROBE one message at a time looks for the
 * point where the logs agree. In REPLICATE {@code next} runs ahead of the answers, within the
 * window of the appends in flight. In SNAPSHOT nothing is sent.
 */
final class Progress {

  private final RaftConfig config;
  private final RaftInvariantViolation.Place place;
  private final InFlights inFlights = new InFlights();
  private Status.Replication state = Status.Replication.PROBE;
  private long match;
  private long next;
  private long sentCommit;
  private long pendingSnapshot;
  private boolean recentlyActive;
  private boolean paused;
  private long confirmedRound;

  /**
   * A member of which only a guess is known: that it might hold everything before {@code next}.
   *
   * @param config bounds the window of its unanswered appends
   * @param place names the leader and its term if flow control turns out to be broken
   */
  Progress(long next, RaftConfig config, RaftInvariantViolation.Place place) {
    if (next < 1) {
      throw place.violated(next, "flow control: the next index must be at least 1");
    }
    this.next = next;
    this.config = config;
    this.place = place;
  }

  /** Looks for the point where the logs agree, beginning after what is known to match. */
  void becomeProbe() {
    // A snapshot that was delivered moves next past it, one that failed has cleared pendingSnapshot
    // before.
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
   * The member has lost its log: it might hold nothing of what it acknowledged. That it followed
   * this leader when it confirmed its rounds stays true.
   */
  void forget(long newNext) {
    enter(Status.Replication.PROBE);
    match = 0;
    next = newNext;
    sentCommit = 0;
    // No snapshot is read for it before it is heard of again.
    recentlyActive = false;
  }

  /** A snapshot up to {@code index} was sent; wait for it. */
  void becomeSnapshot(long index) {
    enter(Status.Replication.SNAPSHOT);
    pendingSnapshot = index;
    next = index + 1;
    sentCommit = index;
  }

  /** The snapshot under way got lost. */
  void snapshotFailed() {
    pendingSnapshot = 0;
  }

  private void enter(Status.Replication newState) {
    state = newState;
    paused = false;
    pendingSnapshot = 0;
    inFlights.reset();
  }

  /** An append was sent that carried so many entries and bytes. */
  void sentEntries(int entries, long bytes) {
    switch (state) {
      case REPLICATE -> {
        if (entries > 0) {
          if (isWindowFull()) {
            throw place.violated(
                next, "flow control: an append was sent although the window is full");
          }
          next += entries;
          inFlights.add(next - 1, bytes);
        }
        // A full window is left only by an answer; an empty append after each heartbeat's answer
        // provokes one.
        paused = isWindowFull();
      }
      case PROBE -> {
        if (entries > 0) {
          paused = true;
        }
      }
      case SNAPSHOT ->
          throw place.violated(
              next, "flow control: an append was sent while a snapshot is in flight");
    }
  }

  /** The member was told this commit index. */
  void sentCommit(long commit) {
    sentCommit = commit;
  }

  /** Whether telling the member that {@code commit} is committed would tell it something new. */
  boolean canBumpCommit(long commit) {
    // Telling it of entries that it has not been sent is useless: it commits no further than its
    // log.
    return commit > sentCommit && sentCommit < next - 1;
  }

  /** The member holds everything up to {@code index}; returns whether that is news. */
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
   * The member refused an append.
   *
   * @param rejected the index before the refused entries
   * @param hint the highest index at which the logs may agree
   * @return false if the answer is an old one and says nothing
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
    // While probing one append is under way at a time, the one that begins at next: any other
    // answer is an old one.
    if (next - 1 != rejected) {
      return false;
    }
    next = Math.max(Math.min(rejected, hint + 1), match + 1);
    sentCommit = Math.min(sentCommit, next - 1);
    paused = false;
    return true;
  }

  /** The member answered up to {@code index} while replicating: the window opens that far. */
  void free(long index) {
    inFlights.freeUpTo(index);
  }

  /**
   * Whether no more entries may be sent before some are answered. The append that reaches the limit
   * still goes out.
   */
  boolean isWindowFull() {
    return inFlights.count() == config.maxInFlightMessages()
        || (config.maxInFlightBytes() != 0 && inFlights.bytes() >= config.maxInFlightBytes());
  }

  /** Whether flow control holds appends back. */
  boolean isPaused() {
    return paused || state == Status.Replication.SNAPSHOT;
  }

  /** Hold appends back until the member is heard of. */
  void pause() {
    paused = true;
  }

  /** The member is alive: one more append may be tried. */
  void resume() {
    paused = false;
  }

  /** The member answered a heartbeat of round {@code round}. Rounds never go back. */
  void confirmRound(long round) {
    confirmedRound = Math.max(confirmedRound, round);
  }

  /** Whether the member was heard of since this was last cleared. */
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

  /** The last round of heartbeats that the member answered. */
  long confirmedRound() {
    return confirmedRound;
  }

  /** Whether the member was heard of since check-quorum looked last. */
  boolean recentlyActive() {
    return recentlyActive;
  }

  /** What an operator is told of the member. */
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
