package io.raftoral.workflow.internal.engine.replica;

import java.util.Set;

/**
 * A point at which workflow code has paused, and whose state queries may therefore see.
 *
 * @param position the last journal position before the pause
 * @param messages the names of the signals and updates that the code accepts at this point
 */
public record YieldPoint(Kind kind, long position, Set<String> messages) {
  /** Why the code has paused. */
  public enum Kind {
    /** It waits for a timer, a condition, a message or a child. */
    WAIT,
    /** It waits for its branches to decide a join. */
    JOIN,
    /** It waits for the branches that lost a join to end. */
    JOIN_END,
    /** It has called a side effect. */
    EFFECT,
    /** It has called {@code commit()}. */
    COMMIT
  }
}
