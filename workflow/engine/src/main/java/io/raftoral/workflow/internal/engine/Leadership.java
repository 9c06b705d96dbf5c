package io.raftoral.workflow.internal.engine;

import io.raftoral.raft.driver.Group;
import io.raftoral.raft.driver.StateMachine.RoleChange;
import io.raftoral.raft.message.Message;
import io.raftoral.workflow.internal.engine.cluster.Proposer;
import io.raftoral.workflow.internal.engine.lifecycle.Runs;
import io.raftoral.workflow.internal.engine.owners.LeaseTimes;
import io.raftoral.workflow.internal.engine.owners.TransferTargets;
import io.raftoral.workflow.internal.engine.runtime.EngineRuntime;
import java.util.List;

/**
 * Tracks this node's view of the group's leader, and performs leadership transfers. Written by the
 * apply thread; may be read on any thread.
 *
 * <p>Before a transfer, the leader stops its side effects, and never restarts them in that term
 * (the protocol rule <b>Transfer</b>). The leader can then do no useful work, so it retries with
 * each voter in turn until one takes over.
 */
public final class Leadership {
  /** The longest time that a transfer may take before the next voter is tried, in milliseconds. */
  static final long TRANSFER_TIMEOUT_MS = 2_000;

  private final EngineRuntime runtime;
  private final long transferTimeoutMs;

  /** The members that can become leader. */
  private volatile List<Long> voters = List.of();

  private volatile RoleChange role = new RoleChange(0, Message.NOBODY, false);
  private volatile long leaderChanges;

  /** The term of the last applied entry. */
  private volatile long appliedTerm;

  /** The highest term that this node has seen. */
  private volatile long term;

  /** Runs on the apply thread before this node acts as leader. */
  private volatile Runnable onLeading = () -> {};

  /**
   * The last known leader; {@link Message#NOBODY} if there has been none since this node started.
   */
  private long lastLeader = Message.NOBODY;

  /** The last term in which this node was leader; 0 if it never was. */
  private long lastLedTerm;

  Leadership(EngineRuntime runtime, LeaseTimes times, long appliedTerm) {
    transferTimeoutMs = Math.min(TRANSFER_TIMEOUT_MS, times.transferTimeoutMs());
    this.runtime = runtime;
    onApplied(appliedTerm);
  }

  /** Sets the task that runs whenever this node is about to act as leader. It must be fast. */
  public void onLeading(Runnable task) {
    onLeading = task;
  }

  /** Returns this node's role and the current leader. */
  public RoleChange role() {
    return role;
  }

  /** Returns the number of leader changes that this node has observed. */
  public long leaderChanges() {
    return leaderChanges;
  }

  /** Returns the term of the last entry applied on this node. */
  public long appliedTerm() {
    return appliedTerm;
  }

  /** Returns the highest term that this node has seen. */
  long term() {
    return term;
  }

  /**
   * Stops side effects and starts a leadership transfer. Does nothing if {@code node} is this node
   * or is not a voter: side effects would stop needlessly, and without another voter they would
   * never restart.
   */
  void transfer(Group group, Proposer proposer, Runs runs, long node) {
    RoleChange currentRole = role;
    if (!(currentRole.leads() && node == currentRole.leader()) && voters.contains(node)) {
      attemptTransfer(group, proposer, node, runs.prepareLeadershipTransfer());
    }
  }

  private void attemptTransfer(Group group, Proposer proposer, long node, long term) {
    if (term != Proposer.PASSIVE && proposer.isLeader(term)) {
      group.transferLeadership(node, term);
      runtime.schedule(
          transferTimeoutMs,
          () ->
              attemptTransfer(
                  group, proposer, TransferTargets.next(node, role.leader(), voters), term));
    }
  }

  // The following methods run on the apply thread.

  void setVoters(List<Long> newVoters) {
    voters = newVoters;
  }

  /** Whether {@code candidateTerm} is the last term in which this node was leader. */
  boolean isLastLedTerm(long candidateTerm) {
    return lastLedTerm == candidateTerm;
  }

  @SuppressWarnings("NonAtomicVolatileUpdate") // only the apply thread writes
  void onRoleChanged(RoleChange change) {
    role = change;
    term = Math.max(term, change.term());
    if (change.leader() != Message.NOBODY && change.leader() != lastLeader) {
      lastLeader = change.leader();
      leaderChanges++;
    }
    if (change.leads()) {
      lastLedTerm = change.term();
      onLeading.run();
    }
  }

  /** Records the term of an applied entry. */
  final void onApplied(long entryTerm) {
    appliedTerm = entryTerm;
    term = Math.max(term, entryTerm);
  }
}
