package io.raftoral.raft;

import io.raftoral.raft.message.HardState;
import io.raftoral.raft.message.Message;

/**
 * Tracks which bootstrap of the group this node's log descends from, and handles nodes whose logs
 * descend from another.
 *
 * <p>If a majority of the initial members lose their data, they may unknowingly bootstrap the group
 * again ({@link DataLossRecovery}). A node that was down or partitioned still has the earlier
 * group's log. Terms and indexes restart at 1, so Raft's consistency check can mistake the two logs
 * for one. Here, node 3 accepts entry 4 because the preceding entry appears to match:
 *
 * <pre>
 * nodes 1 and 2   1@1 blank   2@1 "later 0"   3@1 "later 1"   4@1 "later 2"
 * node 3          1@1 blank   2@1 "payment"   3@1 "invoice"   4@1 "later 2"
 * </pre>
 *
 * <p>Each bootstrap therefore has an ID, chosen by the candidate that bootstraps the group. Other
 * nodes learn it from the vote request, the first entry or a snapshot, and store it with their
 * vote. Requests include it. If two nodes each know of a committed entry and their IDs differ,
 * their logs conflict. They ignore each other's messages, and one of them stops:
 *
 * <ul>
 *   <li>The node with the older log stops on a message from a leader of the later bootstrap, unless
 *       its own leader is alive. Most initial members have then lost the older log, and an operator
 *       must choose which log to keep. The node keeps running if the membership has changed,
 *       because the members that still have the older log may form a quorum.
 *   <li>The node with the later log stops if a leader of the older bootstrap stays active for
 *       longer than it could without a quorum. The original group has then grown since its
 *       bootstrap, and works without this node.
 * </ul>
 *
 * <p>A log from a release without bootstrap IDs counts as bootstrapped no later than when a newer
 * release first opened it.
 *
 * <p>An ID consists of a time and random bits; see {@link HardState}, which calls it {@code
 * founding}. It is <em>exact</em> if its random bits are not 0. Otherwise it is only an upper bound
 * on the time of the bootstrap. A candidate takes the random bits of the ID that it last voted for.
 * Such IDs form a <em>series</em>.
 */
final class BootstrapLineage {
  private static final long RANDOM_BITS_MASK = (1L << HardState.FOUNDING_BITS) - 1;

  /**
   * A leader that lacks a quorum notices within two election timeouts; twice as long leaves room
   * for clocks and pauses.
   */
  private static final int QUORUM_PROOF_ELECTION_TIMEOUTS = 4;

  /**
   * For this long, a node's first ID has its start time. After that, it may have missed another
   * bootstrap, which must not seem to be the later one.
   */
  private static final long STARTUP_MS = 1_000;

  /** How far an ID may run ahead of its predecessor, if the candidate's clock is behind. */
  private static final long MAX_STEP_MS = 128;

  private final RaftCore core;
  private final long randomBits;
  private long bootstrapId;
  private long nowMs;
  private BootstrapPolicy policy = BootstrapPolicy.MAJORITY;
  private boolean membersChanged;

  // The first and latest tick of continuous contact with a leader of an older bootstrap.
  private long firstContactTick;
  private long lastContactTick;

  /**
   * Starts from the stored bootstrap ID.
   *
   * @param random supplies the ID's random bits if this node bootstraps the group
   */
  BootstrapLineage(RaftCore core, long bootstrapId, long random) {
    this.core = core;
    this.bootstrapId = bootstrapId;
    // A seeded generator must not repeat the series after a loss of data.
    this.randomBits = Math.max(1, series(random + millis(bootstrapId)));
    this.lastContactTick = Long.MIN_VALUE / 2;
  }

  /** See {@link RawNode#configureBootstrap}. */
  void configure(BootstrapPolicy newPolicy, boolean changed, long wallClockMs) {
    policy = newPolicy;
    membersChanged = changed;
    nowMs = wallClockMs;
  }

  BootstrapPolicy policy() {
    return policy;
  }

  /** Returns the bootstrap ID, as defined in {@link HardState}. */
  long number() {
    return bootstrapId;
  }

  /**
   * Returns the bootstrap ID once an entry is known to be committed. Until then it returns 0,
   * because the first entry may still be replaced.
   */
  long confirmedId() {
    return core.log().committed() > 0 ? bootstrapId : 0;
  }

  /**
   * Chooses an ID when this node campaigns to bootstrap the group. A bootstrap that it has voted
   * for may have succeeded without its knowledge, so it chooses a later ID.
   */
  void begin() {
    if (bootstrapId == 0) {
      return;
    }
    long timeMs = millis(bootstrapId);
    if (isExact(bootstrapId)) {
      // Candidates whose clocks are behind must not all choose the same time.
      long laterMs = nowMs > timeMs ? nowMs : timeMs + 1 + randomBits % MAX_STEP_MS;
      bootstrapId = HardState.foundedBy(laterMs) | series(bootstrapId);
    } else if (core.term() > 0) {
      bootstrapId = HardState.foundedBy(Math.max(nowMs, timeMs + 1)) | randomBits;
    } else {
      bootstrapId = HardState.foundedBy(nowMs - timeMs > STARTUP_MS ? nowMs : timeMs) | randomBits;
    }
  }

  /**
   * Adopts the bootstrap ID of a node whose log matches this one.
   *
   * @param fromTheBeginning whether this node is accepting the start of that log: the first entry,
   *     a snapshot or a bootstrap vote request
   */
  void learn(long peerBootstrapId, boolean fromTheBeginning) {
    if (fromTheBeginning || isExact(peerBootstrapId)) {
      bootstrapId = peerBootstrapId;
    }
  }

  /**
   * Returns whether the ID is exact and identifies this node's own, possibly pending, bootstrap.
   */
  boolean isOwn(long peerBootstrapId) {
    return isExact(peerBootstrapId) && peerBootstrapId == bootstrapId;
  }

  /**
   * Returns whether a message must be ignored because the sender's log conflicts with this one.
   *
   * @throws RaftInvariantViolation if this node must stop
   */
  boolean isForeign(Message message) {
    if (!differ(confirmedId(), confirmedId(message))) {
      return false;
    }
    long peerBootstrapId = message.founding();
    boolean senderIsLeader =
        message instanceof Message.AppendRequest
            || message instanceof Message.Heartbeat
            || message instanceof Message.InstallSnapshot;
    boolean followsAnotherLeader =
        core.leader() != Message.NOBODY && core.leader() != message.from();
    if (senderIsLeader && bootstrapId > peerBootstrapId && olderLeaderStaysActive()) {
      throw core.violation(
          "node "
              + message.from()
              + " leads a group that is older than this node's, which was founded anew (bootstrapped"
              + " again) by mistake. Writes that this node acknowledged since then are not in that group."
              + " Move its directory aside to keep them, and start this node with an empty directory");
    }
    if (senderIsLeader
        && bootstrapId < peerBootstrapId
        && !followsAnotherLeader
        && !membersChanged) {
      throw core.violation(
          "node "
              + message.from()
              + " leads a group that was founded anew (bootstrapped again) while most initial members had no data."
              + " This node's data belongs to the earlier group and cannot be merged. To keep this node's data, restore all"
              + " nodes from a backup of it; to keep the leader's, start this node with an empty directory."
              + " Either way, move the replaced directories aside, because each side has writes that the other lacks");
    }
    return true;
  }

  /**
   * Stops a node that knows of no commit before it mistakes its entries for those of a leader of
   * another bootstrap. Rival bootstraps of a new group never share a term, so their entries do not
   * match. The first entry is blank in every log.
   *
   * @throws RaftInvariantViolation if this node must stop
   */
  void checkUnconfirmedLog(Message fromLeader) {
    if (core.log().committed() == 0
        && core.log().lastIndex() > 1
        && isExact(bootstrapId)
        && differ(bootstrapId, fromLeader.founding())
        && appearsToMatch(fromLeader)) {
      throw core.violation(
          "node "
              + fromLeader.from()
              + " leads another group than this node's: one of them was founded anew (bootstrapped again)"
              + " while most initial members had no data. This node may have acknowledged writes that the leader lacks."
              + " Move its directory aside to keep them, and start this node with an empty directory");
    }
  }

  /**
   * Stops a node whose leader has committed another entry at a committed index. With a wrong clock,
   * voters can take the original bootstrap for a later one; see {@link BootstrapVotes}.
   *
   * @throws RaftInvariantViolation if this node must stop
   */
  void checkCommittedLog(Message.AppendRequest m) {
    if (m.prevIndex() > Math.min(m.commit(), core.log().committed()) || !isOwn(m.founding())) {
      return;
    }
    long term = core.termOrZero(m.prevIndex());
    if (term != 0 && term != m.prevTerm()) {
      throw core.violation(
          "node "
              + m.from()
              + " leads, but lacks committed entry "
              + m.prevIndex()
              + ": the group was founded anew (bootstrapped again) while most members had no data."
              + " This node has writes that the leader lacks. Move its directory aside to keep them,"
              + " and start this node with an empty directory");
    }
  }

  private boolean appearsToMatch(Message message) {
    return switch (message) {
      case Message.AppendRequest m when m.prevIndex() > 0 ->
          core.log().term(m.prevIndex()) == m.prevTerm();
      case Message.AppendRequest m ->
          !m.entries().isEmpty() && core.log().term(1) == m.entries().getFirst().term();
      case Message.InstallSnapshot m ->
          core.log().term(m.snapshot().metadata().index()) == m.snapshot().metadata().term();
      case Message.Heartbeat m -> m.commit() > 0;
      default -> false;
    };
  }

  /**
   * Returns a request's bootstrap ID if that bootstrap is known to have succeeded, and otherwise 0.
   * The sender must know of a committed entry, or lead a term in which it must have all entries
   * committed here.
   */
  private long confirmedId(Message message) {
    return switch (message) {
      case Message.AppendRequest m when m.commit() == 0 && m.term() < core.term() -> 0;
      case Message.VoteRequest m when m.commit() == 0 -> 0;
      case Message.PreVoteRequest m when m.commit() == 0 -> 0;
      default -> message.founding();
    };
  }

  /**
   * Records a message from a leader of an older bootstrap. Returns whether it has been active for
   * longer than it could without a quorum.
   */
  private boolean olderLeaderStaysActive() {
    long now = core.ticks();
    if (now - lastContactTick > core.config().electionTicks()) {
      firstContactTick = now;
    }
    lastContactTick = now;
    return now - firstContactTick
        > (long) QUORUM_PROOF_ELECTION_TIMEOUTS * core.config().electionTicks();
  }

  /** Returns whether two IDs cannot belong to the same bootstrap. */
  private static boolean differ(long one, long other) {
    if (one == 0 || other == 0) {
      return false;
    }
    if (isExact(one) && isExact(other)) {
      return one != other;
    }
    // An inexact ID is an upper bound on the time, so it conflicts with any later exact ID.
    return isExact(one)
        ? millis(one) > millis(other)
        : isExact(other) && millis(other) > millis(one);
  }

  static boolean isExact(long bootstrapId) {
    return series(bootstrapId) != 0;
  }

  static long series(long bootstrapId) {
    return bootstrapId & RANDOM_BITS_MASK;
  }

  static long millis(long bootstrapId) {
    return bootstrapId >>> HardState.FOUNDING_BITS;
  }
}
