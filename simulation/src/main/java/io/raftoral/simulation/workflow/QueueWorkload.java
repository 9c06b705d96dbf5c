package io.raftoral.simulation.workflow;

import org.jspecify.annotations.Nullable;

/** Those who use the queues of a plan. */
interface QueueWorkload {
  /** No workflow is started any more, and the limits go, but for that of each key: what waits has to end soon. */
  void heal();

  /** What is not over, null if nothing. */
  @Nullable String waitsFor();
}
