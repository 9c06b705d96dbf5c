package io.raftoral.workflow.internal.engine.quarantine;

import java.nio.LongBuffer;

/**
 * Stores the data from which {@link CrashGuard} finds the runs that crashed the node's previous
 * process: the {@link ExecutionTable} and the list of {@link Suspect}s. Production uses files, and
 * the simulator uses memory.
 */
public interface CrashStore {
  /**
   * Returns what the previous process left in its {@linkplain #newTable table}; empty if there was
   * none.
   */
  long[] previousTable();

  /**
   * Replaces the execution table with a zeroed one. Writes to it cost no system call and survive
   * the process, but not a power failure.
   */
  LongBuffer newTable();

  /** Returns the encoded list of suspects that was saved last; empty if there is none. */
  String loadSuspects();

  /** Replaces the encoded list of suspects atomically. May block on the disk. */
  void saveSuspects(String suspects);
}
