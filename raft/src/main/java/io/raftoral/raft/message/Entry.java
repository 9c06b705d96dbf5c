package io.raftoral.raft.message;

import io.raftoral.raft.membership.ConfChange;
import java.util.Arrays;

/**
 * An entry of the replicated log (Raft paper, section 5.3).
 *
 * <p>An entry holds either opaque data for the state machine or a membership change. Each kind has
 * its own type, so no code has to infer the kind from the bytes.
 */
public sealed interface Entry {

  /**
   * The fixed size of an entry's term, index, kind and length, in bytes. Every size limit includes
   * it.
   */
  int OVERHEAD_BYTES = 24;

  /** Returns the term in which the leader appended this entry, which is at least 1. */
  long term();

  /** Returns the entry's log index. The first entry has index 1. */
  long index();

  /**
   * Returns the entry's size in bytes, as counted against the limits on messages, caches and
   * uncommitted data.
   */
  int sizeBytes();

  /**
   * An entry with data for the state machine. An entry with empty data is the blank (no-op) entry
   * with which a leader starts its term.
   *
   * @param data the payload, which neither the creator nor any reader may modify
   */
  record Normal(long term, long index, byte[] data) implements Entry {
    private static final byte[] NO_DATA = new byte[0];

    /**
     * Returns the blank (no-op) entry that a new leader appends in order to commit all earlier
     * entries (Raft paper, section 8).
     */
    public static Normal blank(long term, long index) {
      return new Normal(term, index, NO_DATA);
    }

    @Override
    public int sizeBytes() {
      return OVERHEAD_BYTES + data.length;
    }

    @Override
    public boolean equals(Object other) {
      return other instanceof Normal that
          && term == that.term
          && index == that.index
          && Arrays.equals(data, that.data);
    }

    @Override
    public int hashCode() {
      return 31 * (31 * Long.hashCode(term) + Long.hashCode(index)) + Arrays.hashCode(data);
    }

    @Override
    public String toString() {
      return index + "/" + term + (data.length == 0 ? " blank" : " " + data.length + "B");
    }
  }

  /**
   * An entry with a membership change. The change takes effect when the entry is applied, not when
   * it is appended.
   */
  record Membership(long term, long index, ConfChange change) implements Entry {
    @Override
    public int sizeBytes() {
      return OVERHEAD_BYTES + change.sizeBytes();
    }

    @Override
    public String toString() {
      return index + "/" + term + " " + change;
    }
  }
}
