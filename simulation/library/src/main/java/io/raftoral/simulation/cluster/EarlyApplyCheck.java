package io.raftoral.simulation.cluster;

import io.raftoral.raft.RaftConfig;
import io.raftoral.raft.driver.StateMachine.Committed;
import io.raftoral.raft.message.Entry;
import io.raftoral.raft.message.SnapshotMetadata;
import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.check.Marks.Mark;
import io.raftoral.simulation.disk.LogImage;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Checks {@link Invariant#EARLY_APPLY} for one group of one process, against its simulated disk.
 */
final class EarlyApplyCheck {
  private final SimCluster cluster;
  private final RaftConfig config;
  private final LogImage stored;
  private final SnapshotMetadata initialState;
  private final boolean allowed;
  private final Deque<Committed.Commands> ahead = new ArrayDeque<>();
  private long aheadBytes;

  EarlyApplyCheck(
      SimCluster cluster,
      RaftConfig config,
      LogImage stored,
      SnapshotMetadata initialState,
      boolean allowed) {
    this.cluster = cluster;
    this.config = config;
    this.stored = stored;
    this.initialState = initialState;
    this.allowed = allowed;
  }

  void applied(Committed entry) {
    if (isStored(entry.index(), entry.term())) {
      return;
    }
    cluster.marks().hit(Mark.APPLIED_EARLY);
    if (!allowed || !(entry instanceof Committed.Commands commands)) {
      violated("entry " + entry.index() + " to be stored before it is applied");
      return;
    }
    // Recovery discards a log that does not contain the state.
    long lastTerm =
        isStored(initialState.index(), initialState.term())
            ? stored.lastTerm()
            : initialState.term();
    if (lastTerm != entry.term()) {
      violated(
          "a stored entry of term " + entry.term() + " before " + entry.index() + " is applied");
    }
    ahead.add(commands);
    aheadBytes += Entry.OVERHEAD_BYTES + commands.sizeBytes();
    while (isStored(ahead.element().index(), ahead.element().term())) {
      aheadBytes -= Entry.OVERHEAD_BYTES + ahead.remove().sizeBytes();
    }
    if (ahead.size() > config.maxInFlightMessages() / 2
        || aheadBytes > config.maxInFlightBytes() / 2) {
      violated(
          "half of the replication window at most, not "
              + ahead.size()
              + " entries of "
              + aheadBytes
              + " bytes");
    }
  }

  private boolean isStored(long index, long term) {
    return index <= stored.startIndex()
        || index <= stored.lastIndex() && stored.termAt(index) == term;
  }

  private void violated(String expected) {
    cluster.violated(
        Invariant.EARLY_APPLY,
        (int) config.node(),
        expected,
        "the stored log ends at " + stored.lastIndex() + " in term " + stored.lastTerm());
  }
}
