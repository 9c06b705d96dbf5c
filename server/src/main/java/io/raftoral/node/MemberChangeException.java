package io.raftoral.node;

/** The leader rejected a membership change, or could not complete it. */
public final class MemberChangeException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /** Why the change was rejected. Every kind except {@link #BAD_REQUEST} may be retried. */
  public enum Kind {
    /** The change is invalid, or would leave the cluster without a responsive majority. */
    BAD_REQUEST,
    /** This node is not the leader. */
    NO_LEADER,
    /** The change is not possible yet. */
    UNAVAILABLE,
    /** The leader has too many uncommitted entries. */
    OVERLOADED
  }

  private final Kind kind;

  MemberChangeException(Kind kind, String message) {
    super(message);
    this.kind = kind;
  }

  /** Returns why the change was rejected. */
  public Kind kind() {
    return kind;
  }
}
