package io.raftoral.workflow.internal.engine.owners;

import io.raftoral.workflow.internal.engine.state.model.OwnerTable;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The leader's record, for one term, of the slots in which an owner may rely on a grace period.
 *
 * <p>An owner lease is short, so that failover is fast. That would let every short pause abort
 * effects that have run for hours. So an owner reports the slots with long-running effects when it
 * renews its lease, and the leader {@linkplain OwnerTable#marked marks} them in the replicated
 * table, where its successors find them. In a marked slot, effects that have started continue for a
 * grace period after the lease has lapsed, and {@link LeaseGrantor} reassigns the slot
 * correspondingly later. The rules, checked in {@code docs/spec/Grace.tla}:
 *
 * <ul>
 *   <li><b>Applied</b>: a grace period is granted only in a slot whose mark is applied, and is not
 *       being removed.
 *   <li><b>Expired</b>: a mark is removed only after every grace period in its slot has expired.
 *   <li><b>Inherited</b>: a new leader assumes that its predecessor granted a grace period in every
 *       marked slot at the last moment.
 * </ul>
 *
 * <p>Guarded by the lock of {@link LeaseGrantor}.
 */
final class GraceMarks {
  private static final long NOT_APPENDED = Long.MAX_VALUE;

  private final long expiryNanos;

  /** When each slot was last reported. */
  private final Map<Integer, Long> reportedNanos = new HashMap<>();

  /** The marks that are proposed and not applied yet; null if there is no such proposal. */
  private @Nullable BitSet proposedMarks;

  private long proposedIndex = NOT_APPENDED;

  GraceMarks(LeaseTimes times) {
    expiryNanos = TimeUnit.MILLISECONDS.toNanos(times.graceTimeoutMs());
  }

  /**
   * Takes over the marks of earlier leaders, which granted no grace period after {@code
   * lastGrantNanos}.
   */
  void inherit(BitSet marked, long lastGrantNanos) {
    recordReported(marked, lastGrantNanos);
  }

  /** Records that an owner has long-running effects in these slots. */
  void recordReported(BitSet slots, long nowNanos) {
    slots.stream().forEach(slot -> reportedNanos.put(slot, nowNanos));
  }

  /**
   * Returns the marks that the caller must propose in place of {@code marked}; null if there is
   * nothing to propose now.
   */
  @Nullable BitSet beginProposal(BitSet marked, long nowNanos) {
    if (proposedMarks != null) {
      return null;
    }
    reportedNanos.values().removeIf(nanos -> nowNanos - nanos >= expiryNanos);
    BitSet neededMarks = new BitSet();
    reportedNanos.keySet().forEach(neededMarks::set);
    proposedMarks = neededMarks.equals(marked) ? null : neededMarks;
    proposedIndex = NOT_APPENDED;
    return proposedMarks;
  }

  /** Records that the proposal is in the log at {@code index}. */
  void onAppended(long index) {
    proposedIndex = index;
  }

  /** Records that the proposal was not appended. */
  void onRefused() {
    proposedMarks = null;
  }

  void appliedUpTo(long index) {
    if (index >= proposedIndex) {
      proposedMarks = null;
    }
  }

  /** Returns those of the {@code requested} slots in which a grace period may be granted. */
  BitSet grantable(BitSet requested, BitSet marked) {
    BitSet slots = (BitSet) requested.clone();
    slots.and(marked);
    if (proposedMarks != null) {
      slots.and(proposedMarks);
    }
    return slots;
  }
}
