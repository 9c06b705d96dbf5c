package io.raftoral.raft.driver;

import io.raftoral.raft.ProposalResult;
import io.raftoral.raft.RawNode;
import io.raftoral.raft.driver.Group.ProposalListener;
import io.raftoral.raft.driver.Inbox.Input;
import io.raftoral.raft.driver.Inbox.Quota;
import io.raftoral.raft.message.Message;
import java.util.ArrayList;
import java.util.List;

/**
 * Batches one group's commands from the inbox into as few entries as the limits allow, so that many
 * commands share one append and one fsync.
 *
 * <p>Commands that arrive while the loop is busy form one batch. Those that arrive during a
 * replication round may wait for the next round; see {@link BatchPacer}. Batches grow with the
 * load, and the first command on an idle node is not delayed.
 */
final class Proposals {

  private final DriverContext driver;
  private final RawNode core;
  private final CommitNotifications commitNotifications;
  private final Quota quota;
  private final int maxEntryBytes;
  final BatchPacer pacer;
  private final List<Proposal> waiting = new ArrayList<>();

  private long bytes;

  /** Whether any queued command is restricted to one term. */
  private boolean hasTermRestriction;

  /**
   * Creates an empty queue. A command releases its {@code quota} when it is proposed or rejected.
   */
  Proposals(
      DriverContext driver, RawNode core, CommitNotifications commitNotifications, Quota quota) {
    this.driver = driver;
    this.core = core;
    this.commitNotifications = commitNotifications;
    this.quota = quota;
    this.maxEntryBytes = driver.config.limits().maxEntryBytes();
    this.pacer = new BatchPacer(driver.host);
  }

  /** A command to be replicated. */
  static final class Proposal extends Input {
    private final GroupLoop group;
    final byte[] command;

    /** The only term in which it may be appended, or {@link Group#ANY_TERM}. */
    private final long term;

    private final ProposalListener listener;

    Proposal(GroupLoop group, byte[] command, ProposalListener listener) {
      this(group, command, Group.ANY_TERM, listener);
    }

    private Proposal(GroupLoop group, byte[] command, long term, ProposalListener listener) {
      this.group = group;
      this.command = command;
      this.term = term;
      this.listener = listener;
    }

    @Override
    GroupLoop take() {
      group.propose(this);
      return group;
    }

    /** Queues the command, so that the stopping group rejects it with the others. */
    @Override
    void refuse() {
      group.propose(this);
    }
  }

  /** Commands that are queued atomically, so that no other command comes between them. */
  static final class Bundle extends Input {
    private final GroupLoop group;
    private final List<Proposal> proposals;

    Bundle(GroupLoop group, List<byte[]> commands, long term, ProposalListener listener) {
      this.group = group;
      proposals = new ArrayList<>(commands.size());
      commands.forEach(command -> proposals.add(new Proposal(group, command, term, listener)));
    }

    @Override
    GroupLoop take() {
      proposals.forEach(group::propose);
      return group;
    }

    /** Queues the commands, so that the stopping group rejects them with the others. */
    @Override
    void refuse() {
      proposals.forEach(group::propose);
    }
  }

  void add(Proposal proposal) {
    hasTermRestriction |= proposal.term != Group.ANY_TERM;
    waiting.add(proposal);
    bytes += proposal.command.length;
  }

  boolean isEmpty() {
    return waiting.isEmpty();
  }

  /** Returns whether the commands should wait for the next round. A full entry never waits. */
  boolean shouldWaitForNextRound() {
    return !waiting.isEmpty() && pacer.shouldDelay(waiting.size()) && bytes < maxEntryBytes;
  }

  /**
   * Proposes all queued commands, entry by entry. Once an entry is rejected, so are all remaining
   * commands. A caller's commands are therefore never reordered, and rarely have gaps.
   */
  void propose() {
    quota.release(waiting.size(), bytes);
    if (hasTermRestriction) {
      refuseOfOtherTerms();
    }
    int commands = waiting.size();
    long last = 0;
    int next = 0;
    while (next < waiting.size()) {
      int end = entryEnd(next);
      switch (core.propose(List.of(CommandPack.pack(waiting, next, end)))) {
        case ProposalResult.Appended appended -> {
          last = appended.lastIndex();
          appended(appended.term(), last, next, end);
          next = end;
        }
        case ProposalResult.Refused refused -> refuseFrom(next, refused); // Empties the queue.
        case ProposalResult.Forwarded forwarded ->
            throw new DriverException(
                "the core forwarded a proposal to " + forwarded.leader() + " although it must not");
      }
    }
    clear();
    if (last > 0) {
      pacer.proposed(last, commands);
    }
  }

  /** Rejects commands restricted to another term. A bundle has one term, so it is never split. */
  private void refuseOfOtherTerms() {
    long term = core.term();
    List<Proposal> wrongTermProposals =
        waiting.stream()
            .filter(proposal -> proposal.term != Group.ANY_TERM && proposal.term != term)
            .toList();
    if (!wrongTermProposals.isEmpty()) {
      waiting.removeAll(wrongTermProposals);
      refuse(
          wrongTermProposals,
          new ProposalResult.Refused(ProposalResult.Reason.NOT_LEADER, Message.NOBODY));
    }
  }

  /** Rejects all queued commands. */
  void refuse(ProposalResult.Reason reason, long leader) {
    quota.release(waiting.size(), bytes);
    refuseFrom(0, new ProposalResult.Refused(reason, leader));
  }

  /** The commands {@code [from, end)} are in the entry at {@code index}. */
  private void appended(long term, long index, int from, int end) {
    driver.entries++;
    driver.commands += end - from;
    for (int i = from; i < end; i++) {
      ProposalListener listener = waiting.get(i).listener;
      try {
        long origin = listener.origin();
        if (origin != Message.NOBODY && origin != driver.node) {
          commitNotifications.await(origin, index);
        }
        listener.appended(term, index);
      } catch (RuntimeException | Error e) {
        driver.recordListenerFailure(e);
      }
    }
  }

  private void refuseFrom(int from, ProposalResult.Refused refused) {
    refuse(waiting.subList(from, waiting.size()), refused);
    clear();
  }

  private void refuse(List<Proposal> proposals, ProposalResult.Refused refused) {
    driver.refusedProposals += proposals.size();
    for (Proposal proposal : proposals) {
      try {
        proposal.listener.refused(refused.reason(), refused.leader());
      } catch (RuntimeException | Error e) {
        driver.recordListenerFailure(e);
      }
    }
  }

  /**
   * Returns the exclusive end of the range of commands, starting at {@code from}, for one entry.
   */
  private int entryEnd(int from) {
    int end = from + 1;
    long size = CommandPack.packedBytes(waiting.get(from).command.length);
    while (end < waiting.size() && end - from < CommandPack.MAX_COMMANDS) {
      size += CommandPack.packedBytes(waiting.get(end).command.length);
      if (size > maxEntryBytes) {
        break;
      }
      end++;
    }
    return end;
  }

  private void clear() {
    waiting.clear();
    bytes = 0;
    hasTermRestriction = false;
  }
}
