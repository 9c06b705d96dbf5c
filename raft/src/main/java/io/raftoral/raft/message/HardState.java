package io.raftoral.raft.message;

/**
 * The state that a node must persist across restarts in addition to its log (Raft paper, figure 2,
 * "persistent state").
 *
 * <p>The term and vote must be written atomically. Otherwise a crash between the two writes would
 * let a node vote twice in one term (hashicorp/raft#661).
 *
 * @param term the latest term that this node has seen, initially 0
 * @param vote the candidate that this node voted for in {@code term}, or {@link Message#NOBODY}. It
 *     is stored as its bitwise complement, which is negative, while the node may have lost its data
 *     and has not caught up
 * @param commit an index up to which the log is known to be committed. It may lag, because the
 *     leader sends it again, but it must cover any commit on which a stored entry depends. A leader
 *     appends a membership change only after the previous one is committed, and a node that forgot
 *     that commit would count quorums with former members
 * @param founding the bootstrap ID, which identifies the bootstrap of the group that the log
 *     descends from, or 0 if it is unknown. It consists of the bootstrap time in milliseconds since
 *     the Unix epoch, followed by {@link #FOUNDING_BITS} random bits. If those bits are 0, the time
 *     is only an upper bound. A node that awaits the result of a bootstrap election or its first
 *     snapshot may store another positive value here
 */
public record HardState(long term, long vote, long commit, long founding) {
  /** The number of random bits in a bootstrap ID. */
  public static final int FOUNDING_BITS = 14;

  /** The state of a node that has never run. */
  public static final HardState EMPTY = new HardState(0, Message.NOBODY, 0);

  /** Creates a hard state with an unknown bootstrap ID. */
  public HardState(long term, long vote, long commit) {
    this(term, vote, commit, 0);
  }

  /**
   * Returns a bootstrap ID that states only that the group was bootstrapped no later than the given
   * time.
   */
  public static long foundedBy(long nowMs) {
    return Math.max(1, nowMs) << FOUNDING_BITS;
  }

  /**
   * Returns whether this node may have lost earlier votes and acknowledgements, and therefore
   * restricts its votes.
   */
  public boolean amnesic() {
    return vote < 0;
  }

  /**
   * Returns the candidate that this node voted for in {@code term}, without the data-loss marker.
   */
  public long votedFor() {
    return amnesic() ? ~vote : vote;
  }

  /**
   * Returns a copy that marks this node as possibly having lost earlier votes and acknowledgements.
   */
  public HardState withAmnesia() {
    return amnesic() ? this : new HardState(term, ~vote, commit, founding);
  }

  /** Returns a copy with the given commit index. */
  public HardState withCommit(long index) {
    return new HardState(term, vote, index, founding);
  }

  /** Returns a copy with the given bootstrap ID. */
  public HardState withFounding(long other) {
    return new HardState(term, vote, commit, other);
  }
}
