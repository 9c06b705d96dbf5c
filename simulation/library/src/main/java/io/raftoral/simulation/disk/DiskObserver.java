package io.raftoral.simulation.disk;

import io.raftoral.raft.driver.LogStore.LogWrite;

/**
 * Receives disk events from a {@link SimDisk}, so that invariants can be checked. Implementations
 * must not affect the simulation.
 */
public interface DiskObserver {

  /** The node issued a write; {@code issued} is its log as the node now sees it. */
  void issued(int node, long group, LogWrite write, LogImage issued, boolean overwritten);

  /**
   * A batch became durable; {@code media} is what a power cut would now leave of the group's log.
   */
  void durable(int node, long group, LogImage media);

  /** The log was compacted up to {@code index}. */
  void compacted(int node, long group, long index);

  /** Reports the number of unacknowledged writes. */
  void outstanding(int node, int writes);

  /** Reports that stored, acknowledged or read data differs from the written data. */
  void wronglyStored(int node, String expected, String actual);

  /** The hash over the committed log of a group up to {@code index}. */
  long committedHash(long group, long index);
}
