package io.raftoral.raft.membership;

import java.util.List;

/**
 * A request to change a group's membership (Raft thesis, chapter 4; for joint consensus, Raft
 * paper, section 6).
 *
 * @param transition whether and how the change uses joint consensus
 * @param changes the changes to individual members; an empty list requests leaving a joint
 *     configuration
 */
public record ConfChange(Transition transition, List<Change> changes) {

  /** Copies the list. */
  public ConfChange {
    changes = List.copyOf(changes);
  }

  /** The kind of change to one member. */
  public enum Kind {
    ADD_VOTER,
    ADD_LEARNER,
    REMOVE
  }

  /** Whether a change uses a joint configuration, and how that configuration is left. */
  public enum Transition {
    /** Uses a simple change if only one member changes, and otherwise {@link #JOINT_IMPLICIT}. */
    AUTO,
    /** Uses a joint configuration, which the leader leaves automatically. */
    JOINT_IMPLICIT,
    /** Uses a joint configuration, which remains in effect until another change leaves it. */
    JOINT_EXPLICIT
  }

  /**
   * A change to one member.
   *
   * @param nodeId the member's positive ID, or 0 for a change that has no effect
   */
  public record Change(Kind kind, long nodeId) {}

  /** Returns a membership change that affects a single member. */
  public static ConfChange simple(Kind kind, long nodeId) {
    return new ConfChange(Transition.AUTO, List.of(new Change(kind, nodeId)));
  }

  /** Returns a membership change that leaves a joint configuration. */
  public static ConfChange leaveJoint() {
    return new ConfChange(Transition.AUTO, List.of());
  }

  /** Returns the size of this change in bytes, as counted against size limits. */
  public int sizeBytes() {
    return 2 + 9 * changes.size();
  }
}
