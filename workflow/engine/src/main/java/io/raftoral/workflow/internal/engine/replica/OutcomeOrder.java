package io.raftoral.workflow.internal.engine.replica;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;

/**
 * Orders the unconfirmed outcomes of all branches of one incarnation, for the rule <b>Output
 * commit</b>: a side effect starts only after all earlier outcomes of its run are confirmed, that
 * is, committed and applied. It tracks each branch's oldest unconfirmed outcome, and the branches
 * that wait for all earlier outcomes to be confirmed. Guarded by the run's lock.
 */
final class OutcomeOrder {
  /** Indicates the absence of a sequence number. */
  static final long NONE = 0;

  @GuardedByRun private long lastSequence = NONE;

  /** The branches with unconfirmed outcomes, by the sequence number of their oldest one. */
  @GuardedByRun private final TreeMap<Long, Branch> unconfirmed = new TreeMap<>();

  /** The waiting branches, by the sequence number at which they started to wait. */
  @GuardedByRun private final TreeMap<Long, Branch> waiting = new TreeMap<>();

  /** Allocates the next sequence number. */
  long nextSequence() {
    return ++lastSequence;
  }

  /**
   * Replaces the sequence number of a branch's oldest unconfirmed outcome. Either number may be
   * {@link #NONE}.
   */
  void updateOldest(Branch branch, long oldSequence, long newSequence) {
    if (oldSequence != NONE) {
      unconfirmed.remove(oldSequence);
    }
    if (newSequence != NONE) {
      unconfirmed.put(newSequence, branch);
    }
  }

  /** Whether every outcome with a lower sequence number is confirmed. */
  private boolean isConfirmedBefore(long sequence) {
    return unconfirmed.isEmpty() || unconfirmed.firstKey() > sequence;
  }

  boolean allConfirmed() {
    return unconfirmed.isEmpty();
  }

  /**
   * Returns whether every outcome with a lower sequence number is confirmed. If not, registers the
   * branch as waiting.
   */
  boolean checkConfirmedOrRegister(long sequence, Branch branch) {
    boolean committed = isConfirmedBefore(sequence);
    if (!committed) {
      waiting.put(sequence, branch);
    }
    return committed;
  }

  /** Removes and returns the waiting branches whose earlier outcomes are all confirmed. */
  @SuppressWarnings("MixedMutabilityReturnType")
  List<Branch> takeReadyWaiters() {
    if (waiting.isEmpty()) {
      return List.of();
    }
    List<Branch> released = new ArrayList<>();
    while (!waiting.isEmpty() && isConfirmedBefore(waiting.firstKey())) {
      released.add(waiting.pollFirstEntry().getValue());
    }
    return released;
  }
}
