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
 * Checks the elections of a simulated Raft group for {@link Invariant#I1_ONE_LEADER_PER_TERM},
 * {@link Invariant#I4_LEADER_COMPLETENESS} and {@link Invariant#LEASE}. It counts the votes on the
 * simulated disks, and ignores the core's own tally.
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
    Message.VoteRequest voteRequest =
        state.votedFor() == Message.NOBODY ? null : requests[(int) state.votedFor()];
    if (voteRequest == null
        || state.votedFor() == node
        || voteRequest.term() != state.term()
        || log.lastTerm() >= state.term()) {
      return;
    }
    boolean behind =
        voteRequest.lastTerm() < log.lastTerm()
            || voteRequest.lastTerm() == log.lastTerm()
                && voteRequest.lastIndex() < log.lastIndex();
    if (behind) {
      scope.violated(
          Invariant.I4_LEADER_COMPLETENESS,
          node,
          "votes only for candidates whose log is as up to date as the voter's, which ends at "
              + log.lastIndex()
              + "/"
              + log.lastTerm(),
          "a vote for " + voteRequest);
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
    long[] votesByNode = votes.computeIfAbsent(term, key -> new long[scope.nodes() + 1]);
    if (votesByNode[node] != Message.NOBODY && votesByNode[node] != candidate) {
      scope.violated(
          Invariant.I6_MONOTONE,
          node,
          "its vote in term " + term + " to stay with node " + votesByNode[node],
          "a vote for " + candidate);
    }
    votesByNode[node] = candidate;
  }

  /** Lets a node that lost its disks vote again. Its earlier votes may still be in flight. */
  void lostData(int node) {
    votes.forEach((term, votesByNode) -> {
      if (votesByNode[node] != Message.NOBODY) {
        formerVotes.computeIfAbsent(term, key -> new long[scope.nodes() + 1])[node] =
            votesByNode[node];
        votesByNode[node] = Message.NOBODY;
      }
    });
  }

  /** Checks a node's claim to lead a term. */
  void leads(int node, long term) {
    Integer recordedLeader = leaders.get(term);
    if (recordedLeader == null) {
      leaders.put(term, node);
    } else if (recordedLeader != node) {
      scope.violated(
          Invariant.I1_ONE_LEADER_PER_TERM,
          node,
          "node " + recordedLeader + " to lead term " + term,
          "node " + node + " leads it");
    }
  }

  void elected(int node, TraceEvent event) {
    long term = event.term();
    scope.mark(Mark.LEADER_ELECTED);
    if (scope.media(node).hardState().term() < term) {
      scope.violated(
          Invariant.I7_DURABLE_FIRST,
          node,
          "term " + term + " durable before the node leads it",
          "on its disk: " + scope.media(node).hardState());
    }
    ConfState configuration = scope.inForce(node);
    if (!configuration.votersOutgoing().isEmpty()) {
      scope.mark(Mark.ELECTED_BY_JOINT_CONFIGURATION);
    }
    long[] votesByNode = votes.getOrDefault(term, new long[scope.nodes() + 1]);
    long[] formerVotesByNode = formerVotes.getOrDefault(term, new long[scope.nodes() + 1]);
    if (!ClusterChecks.quorum(
        configuration,
        voter -> votesByNode[(int) voter] == node || formerVotesByNode[(int) voter] == node)) {
      scope.violated(
          Invariant.I1_ONE_LEADER_PER_TERM,
          node,
          "durable votes of a quorum of "
              + configuration
              + " before node "
              + node
              + " leads term "
              + term,
          "votes " + describe(votesByNode));
    }
    CommittedLog committed = scope.committed();
    long requiredIndex = committed.lastBefore(term);
    LogImage log = scope.issued(node);
    boolean differs =
        log != null
            && requiredIndex > log.startIndex()
            && log.hashAt(requiredIndex) != LogImage.NO_HASH
            && log.hashAt(requiredIndex) != committed.hash(requiredIndex);
    if (differs || event.logLength() < requiredIndex) {
      scope.violated(
          Invariant.I4_LEADER_COMPLETENESS,
          node,
          "the leader of term " + term + " to hold the committed log up to " + requiredIndex,
          differs ? "a log that differs there" : "a log up to " + event.logLength());
    }
    Message.VoteRequest voteRequest = requests[node];
    if (voteRequest != null && voteRequest.term() == term && voteRequest.transfer()) {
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

  private static String describe(long[] votesByNode) {
    StringBuilder text = new StringBuilder();
    for (int voter = 1; voter < votesByNode.length; voter++) {
      if (votesByNode[voter] != Message.NOBODY) {
        text.append(text.isEmpty() ? "" : ", ")
            .append("node ")
            .append(voter)
            .append(" for ")
            .append(votesByNode[voter]);
      }
    }
    return text.isEmpty() ? "none" : text.toString();
  }
}
