package io.raftoral.simulation.check;

import io.raftoral.raft.membership.ConfChange;
import io.raftoral.raft.membership.ConfState;
import io.raftoral.raft.message.Entry;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The simulator's own record of what a Raft group has committed, against which the nodes are
 * checked. For each entry it has the term, the hash of the log up to that entry, and the digest of
 * the resulting state. It also has the membership configurations, numbered from 0.
 */
final class CommittedLog {
  private long[] hash = new long[1024];
  private long[] term = new long[1024];
  private long[] digest = new long[1024];
  private long last;
  private final TreeMap<Long, Long> lastByTerm = new TreeMap<>();
  private final List<Long> configurationIndex = new ArrayList<>();
  private final List<ConfState> configurations = new ArrayList<>();

  CommittedLog(ConfState bootstrap) {
    hash[0] = 1;
    configurationIndex.add(0L);
    configurations.add(bootstrap);
  }

  long last() {
    return last;
  }

  long hash(long index) {
    return hash[(int) index];
  }

  long term(long index) {
    return term[(int) index];
  }

  /** The digest of the state after {@code index}, 0 if no node has applied it. */
  long digest(long index) {
    return digest[(int) index];
  }

  void setDigest(long index, long value) {
    digest[(int) index] = value;
  }

  /** Appends the next committed entry. A membership change adds a configuration. */
  void append(Entry entry, long prefixHash) {
    last++;
    if (entry instanceof Entry.Membership membership) {
      configurationIndex.add(last);
      configurations.add(applyChange(newest(), membership.change()));
    }
    if (last == hash.length) {
      hash = Arrays.copyOf(hash, 2 * hash.length);
      term = Arrays.copyOf(term, 2 * term.length);
      digest = Arrays.copyOf(digest, 2 * digest.length);
    }
    hash[(int) last] = prefixHash;
    term[(int) last] = entry.term();
  }

  /** Records that the leader of a term has committed the log up to its current end. */
  void committedIn(long leaderTerm) {
    lastByTerm.put(leaderTerm, last);
  }

  /**
   * Returns the last index that a leader of an earlier term has committed. An entry's own term does
   * not tell: it may have been committed much later.
   */
  long lastBefore(long leaderTerm) {
    Map.Entry<Long, Long> earlier = lastByTerm.lowerEntry(leaderTerm);
    return earlier == null ? 0 : earlier.getValue();
  }

  ConfState newest() {
    return configurations.getLast();
  }

  /**
   * The number of the configuration that is in force once everything up to {@code index} is
   * applied.
   */
  int configurationAt(long index) {
    int at = configurationIndex.size() - 1;
    while (configurationIndex.get(at) > index) {
      at--;
    }
    return at;
  }

  /** How many configurations there have been, the first one included. */
  int configurations() {
    return configurations.size();
  }

  ConfState configuration(int number) {
    return configurations.get(number);
  }

  /**
   * Applies a membership change (Raft paper, section 6; thesis, chapter 4). Deliberately
   * independent of the core's implementation, whose bugs would affect all nodes alike.
   */
  private static ConfState applyChange(ConfState from, ConfChange change) {
    boolean auto = change.transition() == ConfChange.Transition.AUTO;
    if (auto && change.changes().isEmpty()) {
      List<Long> learners = new ArrayList<>(from.learners());
      learners.addAll(from.learnersNext());
      return new ConfState(from.voters(), learners, List.of(), List.of(), false);
    }
    boolean joint = !auto || change.changes().size() > 1;
    TreeSet<Long> voters = new TreeSet<>(from.voters());
    TreeSet<Long> learners = new TreeSet<>(from.learners());
    TreeSet<Long> learnersNext = new TreeSet<>();
    for (ConfChange.Change memberChange : change.changes()) {
      voters.remove(memberChange.nodeId());
      learners.remove(memberChange.nodeId());
      learnersNext.remove(memberChange.nodeId());
      switch (memberChange.kind()) {
        case ADD_VOTER -> voters.add(memberChange.nodeId());
        case ADD_LEARNER -> {
          // An outgoing voter becomes a learner only when the joint configuration ends.
          boolean stillVotes = joint && from.voters().contains(memberChange.nodeId());
          (stillVotes ? learnersNext : learners).add(memberChange.nodeId());
        }
        case REMOVE -> {}
      }
    }
    return new ConfState(
        List.copyOf(voters),
        List.copyOf(learners),
        joint ? from.voters() : List.of(),
        List.copyOf(learnersNext),
        joint && change.transition() != ConfChange.Transition.JOINT_EXPLICIT);
  }
}
