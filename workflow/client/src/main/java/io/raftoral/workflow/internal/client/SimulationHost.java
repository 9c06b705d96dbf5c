package io.raftoral.workflow.internal.client;

/** What a simulated cluster offers to libraries that otherwise use threads and the real clock. */
public interface SimulationHost {
  /** The {@link #id} of the simulated cluster whose step the thread executes. */
  ScopedValue<String> CURRENT = ScopedValue.newInstance();

  /** Work that the simulator runs between its events, in place of a background thread. */
  interface Job {
    /** Returns the virtual time at which to run next; {@code Long.MAX_VALUE} for never. */
    long dueMs();

    /** Runs on the test's thread, and may call the cluster. */
    void run();
  }

  /** Identifies the cluster. Unlike its operation keys, the ID does not follow the seed. */
  String id();

  /** Returns the virtual time. */
  long nowMs();

  /** Runs a job whenever it is due, until the returned action is called. */
  Runnable schedule(Job job);
}
