package io.raftoral.simulation.check;

import io.raftoral.raft.membership.ConfState;
import io.raftoral.raft.message.Entry;
import io.raftoral.raft.message.HardState;
import io.raftoral.raft.message.Message;
import io.raftoral.raft.trace.TraceEvent;
import io.raftoral.simulation.check.Marks.Mark;
import io.raftoral.simulation.disk.LogImage;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Checks elections: I1, I4 and the leader lease. It counts the votes on the simulated disks, and
 * ignores the core's own tally.
 */
final class ElectionChecks {
  private final GroupScope scope;
  private final boolean leasesHold;
  private final TreeMap<Long, Integer> leaders = new TreeMap<>();
  private final Map<Long, long[]> votes = new HashMap<>();

  /** Votes of nodes that have lost their disks since. */
  private final Map<Long, long[]> formerVotes = new HashMap<>();

  private final Message.@Nullable VoteRequest[] requests;

  ElectionChecks(GroupScope scope, boolean leasesHold) {
    this.scope = scope;
    this.leasesHold = leasesHold;
    this.requests = new Message.@Nullable VoteRequest[scope.nodes() + 1];
  }

  /** Returns the latest term that has a leader, and that leader; null before the first election. */
  Map.@Nullable Entry<Long, Integer> newest() {
    return leaders.lastEntry();
  }

  int leaderOf(long term) {
    return leaders.getOrDefault(term, 0);
  }

  /** How many terms have had a leader. */
  int count() {
    return leaders.size();
  }

  void onVoteRequest(int node, Message.VoteRequest request) {
    requests[node] = request;
  }

  /**
   * Checks that a node votes only for a candidate with an up-to-date log (Raft paper, section
   * 5.4.1).
   *
   * @param log the voter's log; the check is skipped if it already has entries of the vote's term
   */
  void checkVoteDecision(int node, HardState state, LogImage log) {
    Message.VoteRequest asked =
        state.votedFor() == Message.NOBODY ? null : requests[(int) state.votedFor()];
    if (asked == null
        || state.votedFor() == node
        || asked.term() != state.term()
        || log.lastTerm() >= state.term()) {
      return;
    }
    boolean behind =
        asked.lastTerm() < log.lastTerm()
            || asked.lastTerm() == log.lastTerm() && asked.lastIndex() < log.lastIndex();
    if (behind) {
      scope.violated(
          Invariant.I4_LEADER_COMPLETENESS,
          node,
          "votes only for candidates whose log is as up to date as the voter's, which ends at "
              + log.lastIndex()
              + "/"
              + log.lastTerm(),
          "a vote for " + asked);
    }
  }

  /** Records a durable vote. */
  void recordVote(int node, HardState state) {
    if (state.votedFor() != Message.NOBODY) {
      recordVote(node, state.term(), state.votedFor());
    }
  }

  /**
   * Records a vote that is final: either the vote is durable, or a later term from the same write
   * is.
   */
  void recordVote(int node, long term, long candidate) {
    long[] cast = votes.computeIfAbsent(term, key -> new long[scope.nodes() + 1]);
    if (cast[node] != Message.NOBODY && cast[node] != candidate) {
      scope.violated(
          Invariant.I6_MONOTONE,
          node,
          "its vote in term " + term + " to stay with node " + cast[node],
          "a vote for " + candidate);
    }
    cast[node] = candidate;
  }

  /** Lets a node that lost its disks vote again. Its earlier votes may still be in flight. */
  void lostData(int node) {
    votes.forEach(
        (term, cast) -> {
          if (cast[node] != Message.NOBODY) {
            formerVotes.computeIfAbsent(term, key -> new long[scope.nodes() + 1])[node] =
                cast[node];
            cast[node] = Message.NOBODY;
          }
        });
  }

  /** Checks a node's claim to lead a term. */
  void leads(int node, long term) {
    Integer known = leaders.get(term);
    if (known == null) {
      leaders.put(term, node);
    } else if (known != node) {
      scope.violated(
          Invariant.I1_ONE_LEADER_PER_TERM,
          node,
          "node " + known + " to lead term " + term,
          "node " + node + " leads it");
    }
  }

  void elected(int node, TraceEvent event) {
    long term = event.term();
    scope.mark(Mark.LEADER_ELECTED);
    ConfState configuration = scope.inForce(node);
    if (!configuration.votersOutgoing().isEmpty()) {
      scope.mark(Mark.ELECTED_BY_JOINT_CONFIGURATION);
    }
    long[] cast = votes.getOrDefault(term, new long[scope.nodes() + 1]);
    long[] before = formerVotes.getOrDefault(term, new long[scope.nodes() + 1]);
    if (!ClusterChecks.quorum(
        configuration, voter -> cast[(int) voter] == node || before[(int) voter] == node)) {
      scope.violated(
          Invariant.I1_ONE_LEADER_PER_TERM,
          node,
          "durable votes of a quorum of "
              + configuration
              + " before node "
              + node
              + " leads term "
              + term,
          "votes " + describe(cast));
    }
    CommittedLog committed = scope.committed();
    long bound = committed.lastBefore(term);
    LogImage log = scope.issued(node);
    boolean differs =
        log != null
            && bound > log.startIndex()
            && log.hashAt(bound) != LogImage.NO_HASH
            && log.hashAt(bound) != committed.hash(bound);
    if (differs || event.logLength() < bound) {
      scope.violated(
          Invariant.I4_LEADER_COMPLETENESS,
          node,
          "the leader of term " + term + " to hold the committed log up to " + bound,
          differs ? "a log that differs there" : "a log up to " + event.logLength());
    }
    Message.VoteRequest asked = requests[node];
    if (asked != null && asked.term() == term && asked.transfer()) {
      scope.mark(Mark.LEADERSHIP_TRANSFERRED);
    }
    Map.Entry<Long, Integer> predecessor = leaders.lowerEntry(term);
    if (predecessor != null
        && predecessor.getValue() != node
        && scope.issued(predecessor.getValue()) != null) {
      scope.mark(Mark.LEADER_REPLACED_WHILE_ALIVE);
      if (hasUncommittedChange(scope.issued(predecessor.getValue()))) {
        scope.mark(Mark.DEPOSED_WITH_OPEN_CHANGE);
      }
    }
    // The winner of an outdated election is never confirmed by a quorum, so it never gets a lease.
    if (leasesHold && leaders.higherKey(term) == null) {
      for (int other = 1; other <= scope.nodes(); other++) {
        if (other != node && scope.holdsLease(other)) {
          scope.violated(
              Invariant.LEASE,
              node,
              "no other leader while node " + other + " holds a lease",
              "node " + node + " leads term " + term);
        }
      }
    }
  }

  /** Whether a log ends with an uncommitted membership change. */
  private boolean hasUncommittedChange(@Nullable LogImage log) {
    long committed = log == null ? 0 : Math.max(scope.committed().last(), log.startIndex());
    return log != null
        && log.lastIndex() > committed
        && log.entries(committed + 1, log.lastIndex() + 1).stream()
            .anyMatch(Entry.Membership.class::isInstance);
  }

  /** Checks that no other node has won a later term when a node publishes an unexpired lease. */
  void leased(int node, long term) {
    Map.Entry<Long, Integer> newest = leaders.lastEntry();
    if (leasesHold && newest != null && newest.getKey() > term && newest.getValue() != node) {
      scope.violated(
          Invariant.LEASE,
          node,
          "no lease for term "
              + term
              + " when node "
              + newest.getValue()
              + " leads term "
              + newest.getKey(),
          "node " + node + " publishes one");
    }
  }

  private static String describe(long[] cast) {
    StringBuilder text = new StringBuilder();
    for (int voter = 1; voter < cast.length; voter++) {
      if (cast[voter] != Message.NOBODY) {
        text.append(text.isEmpty() ? "" : ", ")
            .append("node ")
            .append(voter)
            .append(" for ")
            .append(cast[voter]);
      }
    }
    return text.isEmpty() ? "none" : text.toString();
  }
}
