package io.raftoral.workflow;

/** What nodes do with those runs of a type for which another node acts. */
public enum Standby {
  /** They run the code along with that node: failover takes no time, and divergence is found at once. */
  HOT,
  /**
   * They keep the journal only, and whoever takes a run over first goes through it from the beginning. For types with very many runs at a
   * time, or with expensive code.
   */
  COLD
}
