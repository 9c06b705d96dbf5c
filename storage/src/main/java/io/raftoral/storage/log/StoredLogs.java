package io.raftoral.storage.log;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Thread-safe read access to the stored logs of a node's groups. All methods throw {@link
 * io.raftoral.storage.StorageException} on a disk error, or with {@code CLOSED} once the store is
 * closed.
 */
public interface StoredLogs {
  /** The groups of which anything is stored, ascending. */
  List<Long> groups();

  /**
   * Returns a group's encoded metadata record, or null.
   *
   * @param kind the last byte of its key, see {@code storage/README.md}
   */
  byte @Nullable [] record(long group, byte kind);

  /** Visits a group's entries {@code [from, to)} in ascending order, skipping missing ones. */
  void entries(long group, long from, long to, EntryVisitor visitor);

  /** Receives encoded entries. */
  interface EntryVisitor {
    /** Visits an entry and returns whether to continue. */
    boolean entry(long index, byte[] value);
  }
}
