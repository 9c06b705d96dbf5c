package io.raftoral.simulation.workload;

import org.jspecify.annotations.Nullable;

/** A simulated client that starts workflows in queues and administers those queues. */
interface QueueWorkload {
  /**
   * Stops starting workflows and lifts all limits except those per key, so that the backlog drains.
   */
  void heal();

  /** Describes the unfinished work, or returns null. */
  @Nullable String waitsFor();
}
