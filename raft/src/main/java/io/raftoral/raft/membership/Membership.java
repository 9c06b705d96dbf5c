package io.raftoral.raft.membership;

import java.util.Arrays;
import java.util.List;
import java.util.function.LongPredicate;
import java.util.function.LongUnaryOperator;
import java.util.stream.LongStream;

/**
 * An immutable view of a configuration that answers membership and quorum questions.
 *
 * <p>A joint configuration has two sets of voters, and a quorum requires a majority of each (Raft
 * paper, section 6). Otherwise the outgoing set is empty and does not affect the quorum.
 */
public final class Membership {
  private final ConfState confState;
  private final long[] incoming;
  private final long[] outgoing;
  private final long[] voters;
  private final long[] members;

  /**
   * Validates a configuration, which may come from a peer's snapshot, and returns its membership.
   *
   * @throws ConfChanger.InvalidChangeException if a node is both a voter and a learner, or is in
   *     {@code learnersNext} without being a current voter
   */
  public static Membership of(ConfState confState) {
    Membership membership = new Membership(confState);
    if (!membership.isConsistent()) {
      throw new ConfChanger.InvalidChangeException("not a valid configuration: " + confState);
    }
    return membership;
  }

  /** Returns whether {@code confState} is a configuration that a correct node could have. */
  public static boolean isValid(ConfState confState) {
    return new Membership(confState).isConsistent();
  }

  private Membership(ConfState confState) {
    this.confState = confState;
    this.incoming = ids(confState.voters()).toArray();
    this.outgoing = ids(confState.votersOutgoing()).toArray();
    this.voters = union(LongStream.of(incoming), LongStream.of(outgoing));
    this.members = union(LongStream.of(voters), ids(confState.learners()));
  }

  private static LongStream ids(List<Long> nodes) {
    return nodes.stream().mapToLong(Long::longValue);
  }

  private static long[] union(LongStream some, LongStream others) {
    return LongStream.concat(some, others).sorted().distinct().toArray();
  }

  private boolean isConsistent() {
    boolean noLearnerVotes = ids(confState.learners()).noneMatch(this::isVoter);
    boolean nextLearnersAreOutgoing =
        ids(confState.learnersNext())
            .allMatch(id -> contains(outgoing, id) && !contains(incoming, id));
    boolean positive = LongStream.of(members).allMatch(id -> id > 0);
    boolean jointComplete = outgoing.length == 0 || incoming.length > 0;
    boolean autoLeaveJoint = !confState.autoLeave() || outgoing.length > 0;
    return noLearnerVotes && nextLearnersAreOutgoing && positive && jointComplete && autoLeaveJoint;
  }

  private static boolean contains(long[] ascending, long node) {
    return Arrays.binarySearch(ascending, node) >= 0;
  }

  /** Returns the configuration in its stored and transmitted form. */
  public ConfState confState() {
    return confState;
  }

  /** Returns a new array of all incoming and outgoing voters, in ascending order. */
  public long[] voters() {
    return voters.clone();
  }

  /** Returns a new array of all voters and learners, in ascending order. */
  public long[] members() {
    return members.clone();
  }

  /** Returns whether {@code node} is an incoming or outgoing voter. */
  public boolean isVoter(long node) {
    return contains(voters, node);
  }

  /** Returns whether {@code node} is the only voter. */
  public boolean isOnlyVoter(long node) {
    return voters.length == 1 && voters[0] == node && !isJoint();
  }

  /** Returns whether {@code node} is a learner, which replicates the log but does not vote. */
  public boolean isLearner(long node) {
    return confState.learners().contains(node);
  }

  /** Returns whether {@code node} is a voter or a learner. */
  public boolean contains(long node) {
    return contains(members, node);
  }

  /** Returns whether this is a joint configuration. */
  public boolean isJoint() {
    return outgoing.length > 0;
  }

  /**
   * Returns whether a quorum of voters satisfies the predicate. In a joint configuration, this
   * requires a majority of both sets of voters.
   */
  public boolean agree(LongPredicate agrees) {
    return majorityAgrees(incoming, agrees) && majorityAgrees(outgoing, agrees);
  }

  private static boolean majorityAgrees(long[] voterSet, LongPredicate agrees) {
    int agreed = 0;
    for (long voter : voterSet) {
      agreed += agrees.test(voter) ? 1 : 0;
    }
    return voterSet.length == 0 || agreed > voterSet.length / 2;
  }

  /**
   * Returns the highest log index that a quorum has acknowledged.
   *
   * @param acknowledgedBy returns the highest index that a given voter has acknowledged, or 0 if
   *     none
   * @return the index, or {@link Long#MAX_VALUE} if there are no voters
   */
  public long committed(LongUnaryOperator acknowledgedBy) {
    return Math.min(
        majorityIndex(incoming, acknowledgedBy), majorityIndex(outgoing, acknowledgedBy));
  }

  /** With n voters, the (n/2 + 1)-th largest acknowledgement. */
  private static long majorityIndex(long[] voterSet, LongUnaryOperator acknowledgedBy) {
    int n = voterSet.length;
    if (n == 0) {
      return Long.MAX_VALUE;
    }
    // Insertion sort: clusters are small, and this runs for every acknowledgement that a leader
    // receives.
    long[] sorted = new long[n];
    for (int i = 0; i < n; i++) {
      long index = acknowledgedBy.applyAsLong(voterSet[i]);
      int j = i;
      while (j > 0 && sorted[j - 1] > index) {
        sorted[j] = sorted[j - 1];
        j--;
      }
      sorted[j] = index;
    }
    return sorted[n - (n / 2 + 1)];
  }
}
