package io.raftoral.benchmarks.peers.dbos;

/** A workflow that comes from a queue. */
public interface Queued {
  /** Runs one step, and returns the operation's number. */
  long run(long number);
}
