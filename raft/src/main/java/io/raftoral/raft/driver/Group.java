package io.raftoral.raft.driver;

import io.raftoral.raft.ProposalResult;
import io.raftoral.raft.Status;
import io.raftoral.raft.driver.DriverConfig.DriverLimits;
import io.raftoral.raft.membership.ConfChange;
import io.raftoral.raft.message.Message;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/** A handle to one Raft group on this node. All methods are thread-safe and return immediately. */
public interface Group {
  /** A wildcard that matches any term. */
  long ANY_TERM = -1;

  /** Returns the group's ID. */
  long id();

  /**
   * Proposes one command. Commands that are proposed while the loop is busy are batched into one
   * log entry, and each caller's commands stay in order. This node must be the leader, because the
   * driver never forwards commands.
   *
   * @param command the command; the driver takes ownership of the array
   * @throws IllegalArgumentException if the command is larger than {@link
   *     DriverLimits#maxCommandBytes()}; the listener is not called in that case
   */
  void propose(byte[] command, ProposalListener listener);

  /**
   * Proposes commands that are valid only in the given term. They are rejected if this node leads a
   * different term by the time they would be appended. That can happen if it is deposed and
   * reelected while they are queued.
   *
   * @param commands the commands, which stay in order; once one is rejected, so are all that follow
   *     it. The driver takes ownership of the arrays
   * @param listener called for each command, in order
   * @throws IllegalArgumentException if a command is larger than {@link
   *     DriverLimits#maxCommandBytes()}; the listener is not called in that case
   */
  void propose(List<byte[]> commands, long term, ProposalListener listener);

  /** Proposes a membership change. This node must be the leader. */
  void proposeChange(ConfChange change, ProposalListener listener);

  /** Requests a linearizable read, on the leader or on a follower. */
  void read(ReadListener listener);

  /**
   * Requests confirmation that this node is still the leader of {@code term}. Use it when the lease
   * has expired during a pause, after which usually no other node has been elected. A quorum must
   * acknowledge heartbeats that are sent after this call, whatever the {@link
   * io.raftoral.raft.RaftConfig.ReadMode}; a single voter confirms by itself. The request fails if
   * this node does not lead {@code term}, or has asked another node to take over in that term,
   * because that node may campaign at any moment.
   *
   * <p>If {@linkplain StateMachine#allowsFollowerCommits followers commit}, the confirmed index may
   * be below an entry that a follower has already applied. Use {@link #read} for reads.
   */
  void confirmLeadership(long term, ReadListener listener);

  /**
   * Transfers leadership to {@code node}. Of several pending requests, only the last one takes
   * effect. The call is ignored unless this node is the leader, because a new leader may need to
   * prepare for a transfer.
   *
   * <p>This node's lease ends before any message is sent, and is not renewed in this term, because
   * the request to campaign may reach {@code node} long after the transfer was abandoned. If this
   * node has since become the only voter, a transfer to itself starts a new term in which it has a
   * lease again.
   */
  default void transferLeadership(long node) {
    transferLeadership(node, ANY_TERM);
  }

  /**
   * Transfers leadership to {@code node} only if this node is the leader of {@code term}. A state
   * machine learns of role changes late, so its request may refer to an earlier term of leadership.
   * Without this check, the current term would lose its lease needlessly.
   */
  void transferLeadership(long node, long term);

  /**
   * Returns the expiry time of this node's leader lease, before which no other node can lead the
   * group. The time is on the clock of {@link System#nanoTime()} or its simulated equivalent. It is
   * {@code Long.MIN_VALUE} unless this node leads {@code term} with a confirmed lease, and always
   * far in the future for a single voter. Code that must not run concurrently with a new leader
   * should call this immediately before it acts. It never blocks, and may be called on any thread.
   *
   * @param term the term that the caller believes this node leads. A state machine learns of role
   *     changes late, so this node may since have lost and regained leadership, and its lease would
   *     then be for another term
   */
  long leaseUntilNanos(long term);

  /**
   * Permanently gives up the leader lease on this node, so that {@link #leaseUntilNanos} never
   * reports one. In return, once all members have done so, a leader whose process has exited is
   * replaced immediately rather than after an election timeout.
   */
  default void waiveLease() {}

  /**
   * Hints that a follower may be waiting for an entry that this leader has just applied. The leader
   * then sends its commit index within 4 ms, instead of waiting up to 16 ms for the next append.
   */
  default void announceCommit() {}

  /**
   * While this node leads, asks its followers to wait {@code graceMs} longer than usual before they
   * campaign, unless its process has ended. The lease is not extended.
   *
   * @param graceMs in milliseconds; 0 withdraws the request
   */
  default void requestElectionGrace(long graceMs) {}

  /**
   * Stops the node as if the state machine had thrown an exception. Use it for a failure that
   * occurs on a thread other than the driver's.
   *
   * @param what a description of the failure, for the error message
   */
  default void fail(String what, Throwable cause) {}

  /**
   * Passes the group's current status to {@code consumer} on the loop thread. If the driver has
   * stopped or too many such requests are pending, the consumer is called immediately with the last
   * known status.
   */
  void status(Consumer<Status> consumer);

  /**
   * Returns how many fewer entries than this node a member had applied at its latest report; 0 if
   * it reports none.
   */
  default long applyLag(long node) {
    return 0;
  }

  /**
   * Returns {@link Status#successors()}, ordered by how many entries each must still receive and
   * apply before it can serve requests.
   */
  default List<Status.Peer> successors(Status status) {
    Map<Long, Long> backlogs = new TreeMap<>();
    status
        .peers()
        .forEach(peer ->
            backlogs.put(peer.node(), status.lastIndex() - peer.match() + applyLag(peer.node())));
    return status.successors().stream()
        .sorted(
            Comparator.comparing(
                    (Status.Peer peer) -> peer.replication() != Status.Replication.REPLICATE)
                .thenComparingLong(peer -> backlogs.getOrDefault(peer.node(), 0L)))
        .toList();
  }

  /**
   * Returns the duration of this node's latest log sync, or the age of an unfinished write if that
   * is longer; 0 if the log has been idle for a second.
   */
  default long logSyncNanos() {
    return 0;
  }

  /** Returns the state of this node's outgoing snapshot transfers as of the last tick. */
  default TransferStatus transfers() {
    return TransferStatus.NONE;
  }

  /**
   * Receives the result of proposing a command, exactly once per command. Callbacks must be fast
   * and must not block. They run on the loop thread, except for rejections because the queue is
   * full or the driver has stopped. Those cannot be queued, so they run on the caller's thread
   * within {@link Group#propose}.
   */
  interface ProposalListener {

    /** A listener that ignores the result. */
    ProposalListener IGNORE =
        new ProposalListener() {
          @Override
          public void appended(long term, long index) {}

          @Override
          public void refused(ProposalResult.Reason reason, long leader) {}
        };

    /**
     * Returns the follower on whose behalf the commands are proposed, or {@link Message#NOBODY} if
     * there is none. That follower is notified as soon as they commit, whereas the others learn of
     * it with the next append.
     */
    default long origin() {
      return Message.NOBODY;
    }

    /**
     * Called when the command has been appended to the leader's log. It is known to be committed
     * only once it is applied.
     */
    void appended(long term, long index);

    /** Called when the command was rejected without being appended, so it is safe to retry. */
    void refused(ProposalResult.Reason reason, long leader);
  }

  /**
   * Receives the result of a linearizable read request, exactly once. Callbacks must be fast and
   * must not block. They run on the loop thread, except for {@link #failed()} when too many reads
   * are pending or the driver has stopped. That call runs on the caller's thread within {@link
   * Group#read} or {@link Group#confirmLeadership}.
   */
  interface ReadListener {

    /**
     * Called when the read is confirmed. A state machine that has applied {@code index} contains
     * everything that was acknowledged before the read began.
     */
    void confirmed(long index);

    /**
     * Called when the read could not be confirmed, because there is no leader or it timed out. It
     * is safe to retry.
     */
    void failed();
  }
}
