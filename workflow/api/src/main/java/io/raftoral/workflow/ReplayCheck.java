package io.raftoral.workflow;

/**
 * Determines whether a node replays the open runs at startup, and what it does about runs that it
 * cannot replay. See {@link NodeBuilder#replayCheck}.
 */
public enum ReplayCheck {
  /**
   * The node does not check its build. It still replays runs when another node's check requests a
   * comparison.
   */
  OFF,
  /** The node reports the result in its log, status and metrics, and takes work regardless. */
  REPORT,
  /**
   * Like {@link #REPORT}, but the node takes no work and {@linkplain NodeHealth#gated() is not
   * ready} while it checks a sample of the runs, or while it cannot replay a run that another node
   * can replay. This is the default.
   */
  ENFORCE
}
