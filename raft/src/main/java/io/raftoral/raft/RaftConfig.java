package io.raftoral.raft;

import java.util.function.Consumer;

/**
 * The configuration of one Raft core. Times are in ticks and sizes in bytes. Start from {@link
 * #defaults(long)} and override individual settings.
 *
 * <p>All members of a group should use the same {@code electionTicks}, {@code checkQuorum} and
 * {@code leaderLease}, because a lease is only as long as the shortest election timeout among the
 * followers allows.
 *
 * @param node this node's ID; must be positive
 * @param electionTicks the election timeout; must be greater than {@code heartbeatTicks}. The first
 *     follower campaigns slightly more than this many ticks after losing its leader. A node that
 *     knows no leader waits a random time of up to twice as long
 * @param heartbeatTicks the interval between a leader's heartbeats; must be positive
 * @param appliedIndex the index of the last entry that the state machine has durably applied; 0 if
 *     the state machine is empty or starts where the log starts
 * @param maxSizePerMessageBytes the maximum size of one append message; a single larger entry is
 *     sent in its own message
 * @param maxCommittedSizePerReadyBytes the maximum size of the committed entries that have been
 *     handed out but not yet reported as applied
 * @param maxUncommittedSizeBytes the size of unapplied entries at which a leader rejects proposals;
 *     a single larger proposal is accepted if no other is pending
 * @param maxInFlightMessages the maximum number of unacknowledged appends per follower; must be
 *     positive
 * @param maxInFlightBytes the maximum size of unacknowledged entries per follower, or 0 for no
 *     limit
 * @param preVote whether a node runs a pre-vote before it increments its term (Raft thesis, section
 *     9.6)
 * @param checkQuorum whether a leader steps down when it has had no response from a quorum for
 *     {@code electionTicks}, and followers reject vote requests while they are in contact with a
 *     leader (Raft thesis, sections 6.2 and 6.4)
 * @param leaderLease whether the application relies on {@link RawNode#leaseTicks()}; requires
 *     {@code checkQuorum}. Nodes must then honor the leases that they confirmed, which has two
 *     effects. A restarted node rejects vote requests for {@code electionTicks}, because it may
 *     have confirmed a lease just before it stopped. A node in contact with its leader ignores
 *     {@code campaign} and {@code forgetLeader}
 * @param readMode how linearizable reads are confirmed
 * @param forwardProposals whether a follower forwards proposals to its leader instead of rejecting
 *     them
 * @param stepDownOnRemoval whether a leader that is removed or demoted steps down when it applies
 *     the change
 * @param validateConfChanges whether a leader rejects membership changes that are invalid or
 *     premature. Disable this only if the proposer validates them
 * @param asyncStorage whether the application may take further Readys before the previous one is
 *     written and applied. If true, {@link Ready#committedEntries()} are already durable on this
 *     node when they are handed out. If false, each Ready must be processed in order and passed to
 *     {@link RawNode#advance(Ready)} before the next is taken. Its committed entries may then
 *     include entries that it also asks to write, which saves a simple application one iteration
 */
public record RaftConfig(
    long node,
    int electionTicks,
    int heartbeatTicks,
    long appliedIndex,
    long maxSizePerMessageBytes,
    long maxCommittedSizePerReadyBytes,
    long maxUncommittedSizeBytes,
    int maxInFlightMessages,
    long maxInFlightBytes,
    boolean preVote,
    boolean checkQuorum,
    boolean leaderLease,
    ReadMode readMode,
    boolean forwardProposals,
    boolean stepDownOnRemoval,
    boolean validateConfChanges,
    boolean asyncStorage) {

  /** How the leader confirms a linearizable read. */
  public enum ReadMode {
    /** Reads are confirmed by a heartbeat round that a quorum acknowledges. */
    QUORUM,
    /**
     * Reads are confirmed by the leader's lease while it has one, and otherwise as in {@link
     * #QUORUM}. This requires {@code checkQuorum} and clock drift below {@link
     * RawNode#MAX_CLOCK_DRIFT_PERCENT}, and implies {@code leaderLease}.
     */
    LEASE
  }

  /** Returns whether the application or the read mode relies on the leader lease. */
  public boolean usesLease() {
    return leaderLease || readMode == ReadMode.LEASE;
  }

  /** Validates that the settings are within their documented ranges. */
  public RaftConfig {
    require(node > 0, "node must be positive, is " + node);
    require(heartbeatTicks > 0, "heartbeatTicks must be positive, is " + heartbeatTicks);
    require(
        electionTicks > heartbeatTicks,
        "electionTicks must be greater than heartbeatTicks, are "
            + electionTicks
            + " and "
            + heartbeatTicks);
    require(appliedIndex >= 0, "appliedIndex must not be negative, is " + appliedIndex);
    require(maxSizePerMessageBytes >= 0, "maxSizePerMessageBytes must not be negative");
    require(maxCommittedSizePerReadyBytes > 0, "maxCommittedSizePerReadyBytes must be positive");
    require(maxUncommittedSizeBytes > 0, "maxUncommittedSizeBytes must be positive");
    require(
        maxInFlightMessages > 0, "maxInFlightMessages must be positive, is " + maxInFlightMessages);
    require(maxInFlightBytes >= 0, "maxInFlightBytes must not be negative");
    require(checkQuorum || readMode != ReadMode.LEASE, "ReadMode.LEASE needs checkQuorum");
    require(checkQuorum || !leaderLease, "leaderLease needs checkQuorum");
  }

  /**
   * Returns the default configuration for a node. It has an election timeout of 10 to 20 ticks and
   * a heartbeat every tick. Appends are limited to 1 MiB each, with up to 256 messages or 16 MiB in
   * flight per follower, and uncommitted entries to 64 MiB. Pre-vote, check-quorum, proposal
   * forwarding, stepping down on removal and asynchronous storage are enabled. Reads are confirmed
   * by a quorum, and there is no leader lease.
   */
  public static RaftConfig defaults(long node) {
    return new RaftConfig(
        node,
        10,
        1,
        0,
        1 << 20,
        16 << 20,
        64 << 20,
        256,
        16 << 20,
        true,
        true,
        false,
        ReadMode.QUORUM,
        true,
        true,
        true,
        true);
  }

  /** Returns a copy with the given node ID. */
  public RaftConfig withNode(long id) {
    return with(draft -> draft.node = id);
  }

  /** Returns a copy with the given election timeout and heartbeat interval, in ticks. */
  public RaftConfig withTicks(int election, int heartbeat) {
    return with(draft -> {
      draft.electionTicks = election;
      draft.heartbeatTicks = heartbeat;
    });
  }

  /** Returns a copy for a state machine that has applied all entries up to {@code index}. */
  public RaftConfig withAppliedIndex(long index) {
    return with(draft -> draft.appliedIndex = index);
  }

  /** Returns a copy with the given maximum size of an append message. */
  public RaftConfig withMaxSizePerMessageBytes(long bytes) {
    return with(draft -> draft.maxSizePerMessageBytes = bytes);
  }

  /**
   * Returns a copy with the given limit on committed entries that are handed out but not yet
   * applied.
   */
  public RaftConfig withMaxCommittedSizePerReadyBytes(long bytes) {
    return with(draft -> draft.maxCommittedSizePerReadyBytes = bytes);
  }

  /** Returns a copy with the given limit on the size of a leader's unapplied entries. */
  public RaftConfig withMaxUncommittedSizeBytes(long bytes) {
    return with(draft -> draft.maxUncommittedSizeBytes = bytes);
  }

  /** Returns a copy with the given limits on unacknowledged appends per follower. */
  public RaftConfig withMaxInFlight(int messages, long bytes) {
    return with(draft -> {
      draft.maxInFlightMessages = messages;
      draft.maxInFlightBytes = bytes;
    });
  }

  /** Returns a copy with pre-vote enabled or disabled. */
  public RaftConfig withPreVote(boolean on) {
    return with(draft -> draft.preVote = on);
  }

  /** Returns a copy with check-quorum enabled or disabled. */
  public RaftConfig withCheckQuorum(boolean on) {
    return with(draft -> draft.checkQuorum = on);
  }

  /** Returns a copy with the leader lease enabled or disabled. */
  public RaftConfig withLeaderLease(boolean on) {
    return with(draft -> draft.leaderLease = on);
  }

  /** Returns a copy with the given mode for confirming linearizable reads. */
  public RaftConfig withReadMode(ReadMode mode) {
    return with(draft -> draft.readMode = mode);
  }

  /** Returns a copy with proposal forwarding enabled or disabled. */
  public RaftConfig withForwardProposals(boolean on) {
    return with(draft -> draft.forwardProposals = on);
  }

  /** Returns a copy that sets whether a leader steps down when it is removed or demoted. */
  public RaftConfig withStepDownOnRemoval(boolean on) {
    return with(draft -> draft.stepDownOnRemoval = on);
  }

  /** Returns a copy with the validation of membership changes enabled or disabled. */
  public RaftConfig withValidateConfChanges(boolean on) {
    return with(draft -> draft.validateConfChanges = on);
  }

  /** Returns a copy with asynchronous storage enabled or disabled. */
  public RaftConfig withAsyncStorage(boolean on) {
    return with(draft -> draft.asyncStorage = on);
  }

  private RaftConfig with(Consumer<Draft> change) {
    Draft draft = new Draft();
    change.accept(draft);
    return draft.toConfig();
  }

  /** A mutable copy, used to derive a configuration with changed settings. */
  private final class Draft {
    long node = RaftConfig.this.node;
    int electionTicks = RaftConfig.this.electionTicks;
    int heartbeatTicks = RaftConfig.this.heartbeatTicks;
    long appliedIndex = RaftConfig.this.appliedIndex;
    long maxSizePerMessageBytes = RaftConfig.this.maxSizePerMessageBytes;
    long maxCommittedSizePerReadyBytes = RaftConfig.this.maxCommittedSizePerReadyBytes;
    long maxUncommittedSizeBytes = RaftConfig.this.maxUncommittedSizeBytes;
    int maxInFlightMessages = RaftConfig.this.maxInFlightMessages;
    long maxInFlightBytes = RaftConfig.this.maxInFlightBytes;
    boolean preVote = RaftConfig.this.preVote;
    boolean checkQuorum = RaftConfig.this.checkQuorum;
    boolean leaderLease = RaftConfig.this.leaderLease;
    ReadMode readMode = RaftConfig.this.readMode;
    boolean forwardProposals = RaftConfig.this.forwardProposals;
    boolean stepDownOnRemoval = RaftConfig.this.stepDownOnRemoval;
    boolean validateConfChanges = RaftConfig.this.validateConfChanges;
    boolean asyncStorage = RaftConfig.this.asyncStorage;

    RaftConfig toConfig() {
      return new RaftConfig(
          node,
          electionTicks,
          heartbeatTicks,
          appliedIndex,
          maxSizePerMessageBytes,
          maxCommittedSizePerReadyBytes,
          maxUncommittedSizeBytes,
          maxInFlightMessages,
          maxInFlightBytes,
          preVote,
          checkQuorum,
          leaderLease,
          readMode,
          forwardProposals,
          stepDownOnRemoval,
          validateConfChanges,
          asyncStorage);
    }
  }

  private static void require(boolean condition, String message) {
    if (!condition) {
      throw new IllegalArgumentException(message);
    }
  }
}
