package io.raftoral.raft;

import io.raftoral.raft.message.HardState;
import io.raftoral.raft.message.Message;

/**
 * Which founding of the group this node's log goes back to, and what it makes of nodes whose logs
 * go back to another one.
 *
 * <p>When most founders have lost their data, they found the group anew and cannot know better
 * ({@link Amnesia}). A node that was down or cut off meanwhile has the log of the group before.
 * Terms and indexes begin at 1 again, so Raft's own checks may take the two logs for one:
 *
 * <pre>
 *   nodes 1 and 2    1@1 blank    2@1 "later 0"    3@1 "later 1"    4@1 "later 2"
 *   node 3           1@1 blank    2@1 "payment"    3@1 "invoice"    4@1 "later 2"   the entry before seems to match
 * </pre>
 *
 * <p>So each founding has a number. It is chosen by the candidate that asks for votes to found the
 * group, goes to the others with that wish, the first entry or a snapshot, and is kept beside the
 * vote. Requests name it. If two nodes know of a committed entry each, and their numbers differ,
 * their logs contradict each other: what the one says does not count for the other, and one of them
 * stops.
 *
 * <ul>
 *   <li>The node with the older log stops when a leader of the later founding speaks, unless its
 *       own leader is alive: most founders have forgotten what it knows, and people have to decide
 *       which data count. It keeps running if the members have changed, because the rest may be a
 *       quorum.
 *   <li>The node with the later log stops when a leader of the older founding goes on speaking for
 *       longer than a leader without a quorum can. So the group lives without it, for it has grown
 *       since it was founded.
 * </ul>
 *
 * <p>Logs of releases that knew no numbers count as founded by the time at which a release that
 * does has opened them first.
 */
final class Founding {
  private static final long DIGITS = (1L << HardState.FOUNDING_BITS) - 1;

  /**
   * A leader that lacks a quorum notices within two election timeouts; twice as long leaves room
   * for clocks and pauses.
   */
  private static final int OUTLIVES_ELECTION_TIMEOUTS = 4;

  private final RaftCore core;
  private final long digits;
  private long number;
  private BootstrapPolicy policy = BootstrapPolicy.MAJORITY;
  private boolean membersChanged;

  // Since when, and when last, a leader of an older founding was heard of.
  private long heardSinceTick;
  private long heardAtTick;

  /**
   * Of the number that storage has.
   *
   * @param random what this node's number is made of if it founds the group
   */
  Founding(RaftCore core, long number, long random) {
    this.core = core;
    this.number = number;
    this.digits = Math.max(1, random & DIGITS);
    this.heardAtTick = Long.MIN_VALUE / 2;
  }

  /** See {@link RawNode#configureBootstrap}. */
  void configure(BootstrapPolicy newPolicy, boolean changed) {
    policy = newPolicy;
    membersChanged = changed;
  }

  BootstrapPolicy policy() {
    return policy;
  }

  /** As in {@link HardState}. */
  long number() {
    return number;
  }

  /**
   * The number once an entry is known to be committed, 0 before: until then another first entry may
   * take its place.
   */
  long certain() {
    return core.log().committed() > 0 ? number : 0;
  }

  /**
   * This node without data asks for votes to found the group; it keeps the number that it has voted
   * for before.
   */
  void begin() {
    if (number != 0 && !isExact(number)) {
      number |= digits;
    }
  }

  /**
   * This node's log agrees with that of another one.
   *
   * @param fromTheBeginning whether this node takes over its beginning: the first entry, a snapshot
   *     or the wish to found the group
   */
  void learn(long theirs, boolean fromTheBeginning) {
    if (fromTheBeginning || isExact(theirs)) {
      number = theirs;
    }
  }

  /** Whether a log with this number certainly begins as this one does, or as it will. */
  boolean isOwn(long theirs) {
    return isExact(theirs) && theirs == number;
  }

  /**
   * Whether a message comes from a node whose log contradicts this one's. Then it does not count.
   *
   * @throws RaftInvariantViolation if this node has to give way
   */
  boolean isForeign(Message message) {
    if (!differ(certain(), certain(message))) {
      return false;
    }
    long theirs = message.founding();
    boolean leads =
        message instanceof Message.AppendRequest
            || message instanceof Message.Heartbeat
            || message instanceof Message.InstallSnapshot;
    boolean follows = core.leader() != Message.NOBODY && core.leader() != message.from();
    if (leads && number > theirs && outlives()) {
      throw core.violation(
          "node "
              + message.from()
              + " leads a group that is older than this node's, which was founded anew (bootstrapped"
              + " again) by mistake. Writes that this node acknowledged since then are not in that group."
              + " Start this node with an empty directory");
    }
    if (leads && number < theirs && !follows && !membersChanged) {
      throw core.violation(
          "node "
              + message.from()
              + " leads a group that was founded anew (bootstrapped again) while most initial members had no data."
              + " This node's data belongs to the earlier group and cannot be merged. To keep this node's data, restore all"
              + " nodes from a backup of it; to keep the leader's, start this node with an empty directory");
    }
    return true;
  }

  /**
   * What a request says about a founding that took place: its sender knows of a committed entry, or
   * leads in a term in which it must have all that is committed here.
   */
  private long certain(Message message) {
    return switch (message) {
      case Message.AppendRequest m when m.commit() == 0 && m.term() < core.term() -> 0;
      case Message.VoteRequest m when m.commit() == 0 -> 0;
      case Message.PreVoteRequest m when m.commit() == 0 -> 0;
      default -> message.founding();
    };
  }

  /**
   * A leader of an older founding speaks: whether it has done so for longer than it could without a
   * quorum.
   */
  private boolean outlives() {
    long now = core.ticks();
    if (now - heardAtTick > core.config().electionTicks()) {
      heardSinceTick = now;
    }
    heardAtTick = now;
    return now - heardSinceTick > (long) OUTLIVES_ELECTION_TIMEOUTS * core.config().electionTicks();
  }

  /** Whether logs with these numbers cannot go back to the same founding. */
  private static boolean differ(long one, long other) {
    if (one == 0 || other == 0) {
      return false;
    }
    if (isExact(one) && isExact(other)) {
      return one != other;
    }
    // The one was there by a certain time, the other began in a later millisecond.
    return isExact(one)
        ? millis(one) > millis(other)
        : isExact(other) && millis(other) > millis(one);
  }

  private static boolean isExact(long number) {
    return (number & DIGITS) != 0;
  }

  private static long millis(long number) {
    return number >>> HardState.FOUNDING_BITS;
  }
}
