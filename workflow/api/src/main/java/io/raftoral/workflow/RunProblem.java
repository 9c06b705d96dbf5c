package io.raftoral.workflow;

import java.util.List;

/**
 * Describes why a run's replica is blocked on one node. The run can still continue on other nodes.
 *
 * @param kind the kind of problem
 * @param message a human-readable explanation of what happened and what to do
 * @param position the journal position at which the replica diverged; 0 for other kinds
 * @param expected the operation recorded at that position; empty for other kinds
 * @param actual the operation that the code requested; empty for other kinds
 * @param line the source location in the workflow code; empty if unknown
 * @param stack the stack frames of a stuck thread, innermost first; empty for other kinds
 */
public record RunProblem(
    Kind kind,
    String message,
    long position,
    String expected,
    String actual,
    String line,
    List<String> stack) {

  /** The reason why a replica is blocked. */
  public enum Kind {
    /**
     * The code requested a different operation than the journal records, because it is
     * nondeterministic or has changed.
     */
    DIVERGED,
    /** The run's workflow type and version are not registered on the node. */
    BLOCKED_ON_VERSION,
    /** The run's thread is looping, or blocking outside the engine. It may recover by itself. */
    STUCK,
    /**
     * The engine failed while executing this replica, or lacks a key for its values. Also used for
     * unknown kinds reported by later releases.
     */
    ENGINE_FAILURE
  }

  /** Copies {@code stack}. */
  public RunProblem {
    stack = List.copyOf(stack);
  }

  /** Returns a problem with only a kind and a message. */
  public static RunProblem of(Kind kind, String message) {
    return new RunProblem(kind, message, 0, "", "", "", List.of());
  }
}
