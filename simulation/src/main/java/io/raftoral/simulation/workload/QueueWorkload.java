package io.raftoral.simulation.workload;

import org.jspecify.annotations.Nullable;

/** The clients of a plan's queues. */
interface QueueWorkload {
  /**
   * Stops starting workflows and lifts all limits except those per key, so that the backlog drains.
   */
  void heal();

  /** Describes the unfinished work, or returns null. */
  @Nullable String waitsFor();
}
