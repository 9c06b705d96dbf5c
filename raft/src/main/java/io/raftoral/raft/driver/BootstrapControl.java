package io.raftoral.raft.driver;

import io.raftoral.raft.BootstrapPolicy;

/**
 * Tells a group what its node knows about the cluster from sources other than the log. The driver
 * polls it; no method may block.
 */
@FunctionalInterface
public interface BootstrapControl {
  /** Returns the policy that is currently in force. */
  BootstrapPolicy policy();

  /** Returns whether the members are known to differ from the initial members. */
  default boolean membersChanged() {
    return false;
  }

  /**
   * Called once, when the group is opened with a log or within a tick of its first entry or
   * snapshot.
   */
  default void logStarted() {}
}
