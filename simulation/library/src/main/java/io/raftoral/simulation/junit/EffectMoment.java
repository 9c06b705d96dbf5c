package io.raftoral.simulation.junit;

/**
 * The point in a side effect at which its node is killed. See {@link
 * VirtualCluster#killLeader(EffectMoment, String)}.
 */
public enum EffectMoment {
  /**
   * The node is killed just before the side effect's body runs, so the effect has changed nothing.
   */
  BEFORE,

  /**
   * The node is killed after the side effect's body has run, but before its outcome reaches another
   * node.
   */
  DURING,

  /**
   * The node is killed just after the side effect's outcome is recorded, so the next node continues
   * with that outcome.
   */
  AFTER
}
