package io.raftoral.benchmarks.peers.dbos;

/** A workflow of sequential steps. */
public interface Steps {
  /** Runs the given number of steps, and returns that number. */
  int run(int steps);
}
