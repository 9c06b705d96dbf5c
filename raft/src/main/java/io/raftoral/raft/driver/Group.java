package io.raftoral.raft.driver;

import io.raftoral.raft.ProposalResult;
import io.raftoral.raft.Status;
import io.raftoral.raft.driver.DriverConfig.DriverLimits;
import io.raftoral.raft.membership.ConfChange;
import io.raftoral.raft.message.Message;
import java.util.List;
import java.util.function.Consumer;

/** A handle on one Raft group of this node. Every method may be called on any thread and returns at once. */
public interface Group {
  /** In place of a term: whichever it is. */
  long ANY_TERM = -1;

  /** The group's id. */
  long id();

  /**
   * Proposes one command. Commands that are proposed while the loop is busy share a log entry; commands of one caller
   * stay in order. This node must lead: commands are never forwarded by the driver.
   *
   * @param command owned by the driver from now on
   * @throws IllegalArgumentException if the command is larger than {@link DriverLimits#maxCommandBytes()}; the listener
   *     is not told then
   */
  void propose(byte[] command, ProposalListener listener);

  /**
   * Proposes commands that count in one term alone. Refused where this node leads another one by the time at which they would be
   * appended: commands wait in a queue, and it may have been deposed and elected again meanwhile.
   *
   * @param commands stay in this order, and from the first one that is refused on all are; owned by the driver from now on
   * @param listener told of each of them in turn
   * @throws IllegalArgumentException if one is larger than {@link DriverLimits#maxCommandBytes()}; the listener is not told then
   */
  void propose(List<byte[]> commands, long term, ProposalListener listener);

  /** Proposes a change of the group's members. This node must lead. */
  void proposeChange(ConfChange change, ProposalListener listener);

  /** Asks for a linearizable read; works on followers too. */
  void read(ReadListener listener);

  /**
   * Asks whether this node still leads {@code term}, for a caller whose lease has ended while it was not looking: after a pause
   * mostly nobody else was elected. Confirmed by a quorum that answers heartbeats which leave after the question, in any {@link
   * io.raftoral.raft.RaftConfig.ReadMode}; a sole voter needs nobody. Fails if this node does not lead {@code term}, and if it
   * has asked another one to take over in that term: that node may campaign at any moment.
   */
  void confirmLeadership(long term, ReadListener listener);

  /**
   * Hands leadership to {@code node}; of several wishes that wait the last one counts. This node must lead, or nothing
   * happens: a new leader may have to prepare for it. Its lease ends before anything is sent, and does not come back in
   * this term: the request to campaign may reach {@code node} long after the transfer was given up. If this node has become
   * the only voter by then, handing over to itself begins a new term, in which it has a lease.
   */
  default void transferLeadership(long node) {
    transferLeadership(node, ANY_TERM);
  }

  /**
   * Hands leadership to {@code node}, but only if this node leads {@code term}. A state machine hears of roles late, and
   * may mean a leadership that was lost and won again meanwhile; the new one would lose its lease for nothing.
   */
  void transferLeadership(long node, long term);

  /**
   * Until when no other node can lead this group, on the clock of {@link System#nanoTime()} or its simulated stand-in;
   * {@code Long.MIN_VALUE} unless this node leads {@code term} with a confirmed lease. A sole voter's is always far from its
   * end. Code that must not act beside a
   * successor asks this immediately before it acts. Never blocks; may be asked on any thread.
   *
   * @param term in which the caller believes that this node leads. A state machine hears of roles late: by then this node
   *     may have lost leadership and won it again, and what it holds a lease for is not what the caller knows
   */
  long leaseUntilNanos(long term);

  /**
   * From now on this node relies on no lease when it leads: {@link #leaseUntilNanos} knows of none. In return a leader whose
   * process has ended is replaced at once, and not after an election timeout, when all members have said so.
   */
  default void waiveLease() {}

  /**
   * While this node leads, asks its followers to wait {@code graceMs} longer than usual before they campaign, unless its process has
   * ended. The lease is not extended.
   *
   * @param graceMs in milliseconds; 0 withdraws the request
   */
  default void requestElectionGrace(long graceMs) {}

  /**
   * Stops the node as if the state machine had thrown: for a failure that it meets on another thread than the driver's.
   *
   * @param what has happened, for the message
   */
  default void fail(String what, Throwable cause) {}

  /**
   * Hands a view of the group to {@code consumer}, on the loop's thread. If the driver has stopped, or if too many ask
   * at once, the consumer is called at once, with the last view that was taken.
   */
  void status(Consumer<Status> consumer);

  /**
   * Told exactly once what became of one proposed command. Must be quick and must not block. Called on the loop's thread,
   * except for a refusal because too much is waiting or the driver has stopped: that one comes from within {@link
   * Group#propose}, on the caller's thread, since there is no room to keep it.
   */
  interface ProposalListener {

    /** Does not care what becomes of the command. */
    ProposalListener IGNORE =
        new ProposalListener() {
          @Override
          public void appended(long term, long index) {}

          @Override
          public void refused(ProposalResult.Reason reason, long leader) {}
        };

    /**
     * The follower on whose behalf the commands are proposed: it hears without delay that they are committed, where others hear
     * of it with the next entries. {@link Message#NOBODY} if none waits for them.
     */
    default long origin() {
      return Message.NOBODY;
    }

    /** The command was appended to this leader's log; whether it commits is seen by applying. */
    void appended(long term, long index);

    /** Nothing was appended; it is safe to try again. */
    void refused(ProposalResult.Reason reason, long leader);
  }

  /**
   * Told exactly once whether a linearizable read may be served. Must be quick and must not block. Called on the loop's
   * thread, except for {@link #failed()} because too many reads are waiting or the driver has stopped: that one comes
   * from within {@link Group#read} or {@link Group#confirmLeadership}, on the caller's thread.
   */
  interface ReadListener {

    /** A state that has applied {@code index} holds everything that was acknowledged before the read began. */
    void confirmed(long index);

    /** The read could not be confirmed, for want of a leader or in time; it is safe to try again. */
    void failed();
  }
}
