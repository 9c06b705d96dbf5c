package io.raftoral.workflow.engine.quarantine;

import java.nio.LongBuffer;

/**
 * Where a node keeps what its next process needs to know after a crash. Production uses files, and
 * the simulator uses memory.
 */
public interface CrashStore {
  /**
   * Returns what the previous process left in its {@linkplain #newTable table}; empty if there was
   * none.
   */
  long[] previousTable();

  /**
   * Replaces that table with a zeroed one. Writes to it cost no system call and survive the
   * process, but not a power failure.
   */
  LongBuffer newTable();

  /** Returns the string that was saved last; empty if there is none. */
  String loadSuspects();

  /** Replaces that string atomically. May block on the disk. */
  void saveSuspects(String suspects);
}
