package io.raftoral.workflow.internal.engine.operation;

import io.raftoral.workflow.RunProblem;
import io.raftoral.workflow.internal.engine.replica.Branch;
import io.raftoral.workflow.internal.engine.replica.Incarnation;
import io.raftoral.workflow.internal.support.ApplicationFrames;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Stored data that this node's code cannot read, although the code that wrote it could. Such data
 * blocks the replica, because throwing an exception to the workflow code would make a healthy run
 * fail or compensate.
 *
 * @param what names the data, such as "the result of effect charge"
 * @param reason why it cannot be read; may contain values
 */
record UnreadableHistory(RunEnvironment context, String what, @Nullable String reason) {
  /** Blocks the replica, and returns the error with which the caller must unwind. */
  Incarnation.ThreadDiscarded block() {
    return context.branch().journal().blocker().block(problem());
  }

  /**
   * Blocks the replica before it records a new step, unless the code first matches a step that the
   * journal already has. Used for entries that do not show whether the node that wrote them could
   * read them.
   */
  void blockUnlessRecorded() {
    context.branch().journal().blocker().blockUnlessRecorded(problem());
  }

  private RunProblem problem() {
    Branch branch = context.branch();
    String line = ApplicationFrames.line();
    String message =
        "this node's code cannot read "
            + what
            + (line.isEmpty() ? "" : ", at " + line)
            + " ("
            + context.services().sealOrRedact(String.valueOf(reason))
            + "); the run has not failed, and continues when code that can read it is deployed"
            + (String.valueOf(reason).contains("from its JSON")
                ? ". @JsonAlias keeps a renamed property or enum constant readable"
                : "");
    return new RunProblem(
        RunProblem.Kind.DIVERGED,
        message,
        branch.journal().position(),
        what,
        "a type that cannot read it",
        line,
        List.of());
  }
}
