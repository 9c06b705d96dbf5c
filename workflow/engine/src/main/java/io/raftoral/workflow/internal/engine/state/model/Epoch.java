package io.raftoral.workflow.internal.engine.state.model;

import org.jspecify.annotations.Nullable;

/**
 * Identifies a period in which one process executes a run. Commands carry the epoch under which
 * they were computed, and the applier accepts them only while it is current (rule <b>Fence</b>).
 *
 * <p>With an {@link OwnerTable}, the epoch is the table version that assigned the run's slot to its
 * owner. Without one, the leader executes all runs and its Raft term serves as the epoch; {@link
 * #ofTerm} and {@link #asTerm} mark these conversions. A plain {@code long term} in the engine is
 * always a Raft term.
 *
 * @param value the number that is sent and stored
 */
public record Epoch(long value) {
  /** The absence of an epoch, for example of a slot that this process does not own. */
  public static final Epoch NONE = new Epoch(0);

  /** Must be a power of two. */
  private static final int CACHE_SIZE = 4_096;

  /**
   * Recently used instances, indexed by the low bits of their value. Few epochs are current at a
   * time, so decoding and applying a command does not allocate one. Races are harmless: the
   * instances are immutable, and a lost update only causes another allocation.
   */
  private static final @Nullable Epoch[] CACHE = new Epoch[CACHE_SIZE];

  /** Returns the epoch with this number, usually without allocating. */
  public static Epoch of(long value) {
    int index = (int) value & (CACHE_SIZE - 1);
    Epoch epoch = CACHE[index];
    if (epoch == null || epoch.value != value) {
      epoch = new Epoch(value);
      CACHE[index] = epoch;
    }
    return epoch;
  }

  /** Returns the epoch of the leader of a Raft term, in a cluster without an owner table. */
  public static Epoch ofTerm(long term) {
    return of(term);
  }

  /** Returns the Raft term of an epoch that was created by {@link #ofTerm}. */
  public long asTerm() {
    return value;
  }

  /** Whether this is {@link #NONE}. */
  public boolean isNone() {
    return value == 0;
  }

  /** Whether this epoch began after the given version of the owner table. */
  public boolean isAfterVersion(long tableVersion) {
    return value > tableVersion;
  }

  @Override
  public String toString() {
    return Long.toString(value);
  }
}
