package io.raftoral.simulation.check;

import io.raftoral.raft.trace.TraceEvent;
import io.raftoral.simulation.check.Marks.Mark;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Checks a group that was bootstrapped again after most initial members lost their data. Old and
 * new data must never mix: nodes with old data may only reapply previously committed entries, and
 * the other nodes must agree with each other.
 *
 * <p>Guarantees to clients, and the group's other invariants, no longer apply.
 */
final class SecondBootstrapChecks {
  private final GroupScope scope;
  private final CommittedLog oldLog;
  private final boolean[] hasOldData;

  /** Which nodes had only the blank first entry, and no commit. They may join either group. */
  private final boolean[] hadOnlyFirstEntry;

  private final Map<Long, Long> digests = new HashMap<>();
  private long term;
  private int leader;

  /** Whether a node has applied more of the new group than its empty first entry. */
  private boolean newGroupHasProgressed;

  private SecondBootstrapChecks(GroupScope scope) {
    this.scope = scope;
    this.oldLog = scope.committed();
    this.hasOldData = new boolean[scope.nodes() + 1];
    this.hadOnlyFirstEntry = new boolean[scope.nodes() + 1];
    for (int node = 1; node <= scope.nodes(); node++) {
      hasOldData[node] = scope.media(node).lastIndex() > 0;
      hadOnlyFirstEntry[node] =
          scope.media(node).lastIndex() == 1 && scope.media(node).hardState().commit() == 0;
    }
  }

  /**
   * Detects a second bootstrap: a quorum of empty nodes elects a leader although the group has
   * committed entries. Returns null for any other transition.
   */
  static @Nullable SecondBootstrapChecks of(GroupScope scope, TraceEvent event) {
    boolean bootstraps =
        event.kind() == TraceEvent.Kind.BECOME_LEADER
            && event.logLength() == 0
            && scope.committed().last() > 0;
    if (!bootstraps
        || !ClusterChecks.quorum(
            scope.committed().configuration(0), id -> scope.media((int) id).lastIndex() == 0)) {
      return null; // The leader completeness check reports any other empty leader.
    }
    scope.mark(Mark.FOUNDED_ANEW);
    return new SecondBootstrapChecks(scope);
  }

  /** Whether a node still has data from before the second bootstrap. */
  boolean hasOldData(int node) {
    if (hadOnlyFirstEntry[node] && leader != 0 && bootstrapId(node) == bootstrapId(leader)) {
      hasOldData[node] = false;
    }
    return hasOldData[node];
  }

  private long bootstrapId(int node) {
    return scope.media(node).hardState().founding();
  }

  int leader() {
    return leader;
  }

  /** Tracks the leader by observing the state transitions of each node's Raft core. */
  void core(int node, TraceEvent event) {
    if (event.kind() != TraceEvent.Kind.BECOME_LEADER || event.term() <= term) {
      return;
    }
    if (hasOldData(node) && !newGroupHasProgressed) {
      // The second bootstrap was abandoned: the empty nodes now follow a node with old data.
      // Entries that this node lacks are lost.
      Arrays.fill(hasOldData, false);
      for (long index = 1; index <= Math.min(event.commit(), oldLog.last()); index++) {
        if (oldLog.digest(index) != 0) {
          digests.put(index, oldLog.digest(index));
        }
      }
    }
    if (!hasOldData[node]) {
      term = event.term();
      leader = node;
    }
  }

  void lostData(int node) {
    hasOldData[node] = false;
  }

  /**
   * Checks a node's state at {@code index}, whether applied or restored. A digest of 0 means
   * unknown.
   */
  void applied(int node, long index, long digest) {
    if (!hasOldData(node)) {
      newGroupHasProgressed |= index > 1;
      Long expectedDigest = digest == 0 ? null : digests.putIfAbsent(index, digest);
      if (expectedDigest != null && expectedDigest != digest) {
        scope.violated(
            Invariant.I5_SAME_STATE,
            node,
            "state "
                + Long.toHexString(expectedDigest)
                + " after entry "
                + index
                + " of the newly bootstrapped group",
            "state " + Long.toHexString(digest));
      }
    } else if (index > oldLog.last()
        || digest != 0 && oldLog.digest(index) != 0 && oldLog.digest(index) != digest) {
      scope.violated(
          Invariant.I5_SAME_STATE,
          node,
          "a node with old data to apply only the old group's entries, up to entry "
              + oldLog.last(),
          "it applies another entry " + index);
    }
  }
}
