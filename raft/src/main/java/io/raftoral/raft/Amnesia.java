package io.raftoral.raft;

import io.raftoral.raft.message.Message;

/**
 * What a node may do that has lost its data, or never had any: it cannot tell which. It may have
 * voted in terms and acknowledged entries that it knows nothing of, and others count on both
 * ({@code docs/raft-core.md} has the argument). Other nodes have no such object. {@link Reads} has
 * the leader's side.
 *
 * <pre>
 *              another leader is heard of            its answer             everything up to there is committed here
 *   BLANK ─────────────────────────────▶ SILENT ────────────────▶ LEARNING ──────────────────────────────▶ (over)
 *     │                                    ▲                          │
 *     │ its candidate is elected           └──────────────────────────┘
 *     └──────────▶ (over)                   the leader still counts on what was lost
 * </pre>
 *
 * <ul>
 *   <li>BLANK: with an empty log it votes for candidates whose log is empty too. One of them can
 *       only win where a majority has no data, which founds the group. Who has voted for that
 *       remembers everything as soon as it succeeds, and not before: a node with older data might
 *       win instead.
 *   <li>SILENT: it takes part in nothing, and asks the leader to forget what it once acknowledged.
 *       The answer names an entry that was appended after the question and committed without this
 *       node: from then on no older promise of this node can do harm, and nothing that it helped to
 *       commit comes after that entry.
 *   <li>LEARNING: it takes over the log and acknowledges it, and does not vote before it has
 *       committed up to that entry.
 * </ul>
 *
 * <p>The disk remembers all this by the sign of the vote, see {@link
 * io.raftoral.raft.message.HardState}.
 */
final class Amnesia {
  private final RaftCore core;

  /** Another node has a log, so this node does not found the group. */
  private boolean toldOfData;

  /**
   * The question that is not answered yet, 0 if there is none; whom it was sent to, in which term
   * and when.
   */
  private long question;

  private long askedNode;
  private long askedTerm;
  private long askedAtTick;

  /**
   * A leader of this term could not forget. A leader of a later term was elected after this node
   * had lost its data, and has nothing to forget; 0 if there was none.
   */
  private long unforgettingTerm;

  /** The vote comes back when everything up to here is committed; 0 while this node is silent. */
  private long until;

  Amnesia(RaftCore core) {
    this.core = core;
  }

  /** Whether this node may take part in founding the group. */
  boolean isBlank() {
    return core.log().lastIndex() == 0
        && !toldOfData
        && core.founding().policy() != BootstrapPolicy.NEVER;
  }

  /**
   * Whether a candidate may have this node's vote, as far as memory goes: one without a log, or
   * with one that begins with the founding which this node has voted for.
   */
  boolean allowsVoteFor(long candidatesLastIndex, long founding) {
    if (candidatesLastIndex > 0 && core.founding().isOwn(founding)) {
      return true;
    }
    noteLog(candidatesLastIndex);
    return isBlank();
  }

  /** Another node has a log up to {@code index}, or has committed as much. */
  void noteLog(long index) {
    toldOfData |= index > 0;
  }

  /**
   * The leader of this term speaks.
   *
   * @param held what the leader takes for committed here; more than there is if it counts on what
   *     was lost
   * @return whether this node may answer it
   */
  boolean mayAnswer(long leader, long held) {
    if (core.log().lastIndex() == 0 && core.vote() == leader) {
      core.endAmnesia();
      return true;
    }
    toldOfData = true;
    if (isTakenIn(held)) {
      return true;
    }
    until = 0;
    ask(leader);
    return false;
  }

  private boolean isTakenIn(long held) {
    return until > 0 && held <= core.log().lastIndex();
  }

  /**
   * Asks once an election timeout, and whenever the leader changes; nodes that could not help are
   * not asked again.
   */
  private void ask(long leader) {
    long term = core.term();
    if (term <= unforgettingTerm) {
      return;
    }
    boolean same = question != 0 && askedNode == leader && askedTerm == term;
    if (same && core.ticks() - askedAtTick < core.config().electionTicks()) {
      return;
    }
    if (!same) {
      question = core.nextReadTicket();
      askedNode = leader;
      askedTerm = term;
    }
    askedAtTick = core.ticks();
    core.send(new Message.ReadIndexRequest(core.id(), leader, question, true));
  }

  /** A read was answered; returns whether it was this node's question. */
  boolean answered(Message.ReadIndexResponse m) {
    if (question == 0 || m.context() != question) {
      return false;
    }
    question = 0;
    boolean nothingToForget = unforgettingTerm > 0 && m.term() > unforgettingTerm;
    // A node that joined a group whose leader is of an older release: had it to wait, no such group
    // could be joined.
    boolean neverVoted = !core.membership().isVoter(core.id());
    if (m.forgotten() || nothingToForget || neverVoted) {
      until = Math.max(1, m.index());
    } else {
      unforgettingTerm = m.term();
    }
    return true;
  }

  /** The leader's log was taken over, or more of it is committed: this node may have caught up. */
  void progressed() {
    if (until > 0 && core.log().committed() >= until) {
      core.endAmnesia();
      if (core.vote() == Message.NOBODY) {
        core.voteFor(core.leader()); // Nobody else gets it in the present term.
      }
    }
  }
}
