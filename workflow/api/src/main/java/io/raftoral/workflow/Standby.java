package io.raftoral.workflow;

/** Determines whether nodes other than a run's owner also execute its workflow code. */
public enum Standby {
  /**
   * Other nodes execute a shadow of each run, so failover needs no full replay and nondeterminism
   * is detected immediately.
   */
  HOT,
  /**
   * Other nodes only store the journal, and a new owner replays the run from the beginning. Use
   * this for types with very many concurrent runs or expensive code.
   */
  COLD
}
