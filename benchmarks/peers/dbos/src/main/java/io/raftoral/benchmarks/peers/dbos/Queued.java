package io.raftoral.benchmarks.peers.dbos;

/** The DBOS workflow that {@link DbosQueueTrial} enqueues. */
public interface Queued {
  /** Runs one step, and returns the sequence number that the load generator gave this workflow. */
  long run(long number);
}
