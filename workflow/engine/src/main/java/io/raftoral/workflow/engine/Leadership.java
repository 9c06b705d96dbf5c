package io.raftoral.workflow.engine;

import io.raftoral.raft.driver.Group;
import io.raftoral.raft.driver.StateMachine.RoleChange;
import io.raftoral.raft.message.Message;
import io.raftoral.workflow.engine.run.Proposer;
import io.raftoral.workflow.engine.run.Runs;
import io.raftoral.workflow.engine.runtime.EngineRuntime;
import java.util.List;

/**
 * Who leads the group, as far as this node knows, and how this node hands leadership over. Written by the apply thread, read
 * by any.
 *
 * <p>It is handed over by the rule named Transfer: effects are stopped first, and never start again in that term. So a leader
 * that was asked to hand over is of no use for longer, and asks again, in turn with other voters, until one has taken over.
 */
public final class Leadership {
  /** How long a transfer may take before another node is asked to take over, in milliseconds. */
  static final long TRANSFER_MS = 2_000;

  private final EngineRuntime runtime;

  /** The members that may lead. */
  private volatile List<Long> voters = List.of();

  private volatile RoleChange role = new RoleChange(0, Message.NOBODY, false);
  private volatile long changes;

  /** Of the newest entry that was applied. */
  private volatile long appliedTerm;

  /** The newest term that this node has heard of. */
  private volatile long term;

  /** Run before this node acts as a leader, on the apply thread. */
  private volatile Runnable onLeading = () -> {};

  /** Who led last; {@link Message#NOBODY} if nobody has since this node started. */
  private long lastLeader = Message.NOBODY;

  /** The newest term in which this node led; 0 if it never has. */
  private long ledTerm;

  Leadership(EngineRuntime runtime, long appliedTerm) {
    this.runtime = runtime;
    applied(appliedTerm);
  }

  /** From now on {@code task} is run whenever this node is about to lead. It must be quick. */
  public void onLeading(Runnable task) {
    onLeading = task;
  }

  /** This node's role, and who leads. */
  public RoleChange role() {
    return role;
  }

  /** How often this node learned of another leader than the last one. */
  public long changes() {
    return changes;
  }

  /** The term of the newest entry that was applied here. */
  public long appliedTerm() {
    return appliedTerm;
  }

  /** The newest term that this node has heard of. */
  long term() {
    return term;
  }

  /**
   * Stops effects, and begins to hand over. Does nothing if {@code node} is this one or does not vote: effects would stop
   * for nothing, and where there is no other voter they would never start again.
   */
  void transfer(Group group, Proposer proposer, Runs runs, long node) {
    RoleChange now = role;
    if (!(now.leads() && node == now.leader()) && voters.contains(node)) {
      ask(group, proposer, node, runs.handOver());
    }
  }

  private void ask(Group group, Proposer proposer, long node, long term) {
    if (term != Proposer.PASSIVE && proposer.leads(term)) {
      group.transferLeadership(node, term);
      runtime.schedule(TRANSFER_MS, () -> ask(group, proposer, another(node), term));
    }
  }

  /**
   * The voter after {@code node}, in the order of their ids. Asking for oneself costs one round and does nothing, unless
   * all others have lost their vote meanwhile: then it begins a new term here.
   */
  private long another(long node) {
    return voters.stream()
        .filter(voter -> voter > node)
        .findFirst()
        .orElse(voters.isEmpty() ? node : voters.getFirst());
  }

  // ------------------------------------------------------------------------------------- the apply thread

  void voters(List<Long> present) {
    voters = present;
  }

  /** Whether this node has led in {@code asked}, and in no later term. */
  boolean ledLastIn(long asked) {
    return ledTerm == asked;
  }

  @SuppressWarnings("NonAtomicVolatileUpdate") // only the apply thread writes
  void changed(RoleChange change) {
    role = change;
    term = Math.max(term, change.term());
    if (change.leader() != Message.NOBODY && change.leader() != lastLeader) {
      lastLeader = change.leader();
      changes++;
    }
    if (change.leads()) {
      ledTerm = change.term();
      onLeading.run();
    }
  }

  /** An entry of this term was applied. */
  final void applied(long entryTerm) {
    appliedTerm = entryTerm;
    term = Math.max(term, entryTerm);
  }
}
