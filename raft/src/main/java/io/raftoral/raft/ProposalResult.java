package io.raftoral.raft;

/** The immediate result of a proposal. An accepted proposal is not necessarily committed. */
public sealed interface ProposalResult {

  /**
   * The leader appended the proposal to its own log.
   *
   * @param term the leader's term; if an entry of another term is applied at these indexes, the
   *     proposal was lost
   */
  record Appended(long term, long firstIndex, long lastIndex) implements ProposalResult {}

  /**
   * The proposal was forwarded to the leader. There is no further notification unless it is
   * applied.
   */
  record Forwarded(long leader) implements ProposalResult {}

  /** The proposal was rejected. The caller may retry on this node or on {@code leader}. */
  record Refused(Reason reason, long leader) implements ProposalResult {}

  /** The reason why a proposal was rejected. */
  enum Reason {
    /** No leader is known. */
    NO_LEADER,
    /** This node is not the leader, and proposal forwarding is disabled. */
    NOT_LEADER,
    /** The leader is transferring its leadership. */
    TRANSFERRING,
    /** The limit on uncommitted bytes has been reached. */
    OVERLOADED,
    /** This node is not a member of the group. */
    NOT_A_MEMBER,
    /**
     * The membership change cannot be made yet: an earlier change is not applied, or a joint
     * configuration must be left first. As in etcd/raft, a blank entry was appended in its place to
     * keep indexes predictable.
     */
    CHANGE_PENDING,
    /**
     * The membership change would produce an invalid configuration, for example by removing every
     * voter.
     */
    INVALID_CHANGE,
    /** This node is stopping or has failed. */
    STOPPED
  }
}
