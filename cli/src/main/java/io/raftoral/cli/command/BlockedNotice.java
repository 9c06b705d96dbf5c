package io.raftoral.cli.command;

import io.raftoral.cli.text.Screen;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.RunProblem;
import io.raftoral.workflow.RunReplica;
import io.raftoral.workflow.internal.support.ShellWords;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.node.ObjectNode;

/**
 * Tells an operator that a run is still blocked after a command, and what will unblock it.
 *
 * @param problem why no node executes the run; null if one does
 */
record BlockedNotice(String id, @Nullable RunProblem problem) {
  /** Queries the run's replicas. Errors are ignored, because the command has already succeeded. */
  static BlockedNotice of(RaftoralClient cluster, String id) {
    try {
      return of(id, cluster.replicas(id));
    } catch (RaftoralException unavailable) {
      return new BlockedNotice(id, null);
    }
  }

  /**
   * Builds the notice from the run's state on each node. A blocked shadow does not stop a run that
   * its owner executes, or that is sleeping or has finished.
   */
  static BlockedNotice of(String id, List<RunReplica> replicas) {
    boolean canProceed =
        replicas.stream()
            .map(RunReplica::state)
            .anyMatch(state ->
                state == RunReplica.State.ACTIVE
                    || state == RunReplica.State.ASLEEP
                    || state == RunReplica.State.ENDED);
    return new BlockedNotice(
        id,
        canProceed
            ? null
            : replicas.stream()
                .map(RunReplica::problem)
                .filter(Objects::nonNull)
                .findFirst()
                .orElse(null));
  }

  /** Adds the reason to a command's JSON output, if the run is blocked. */
  ObjectNode addTo(ObjectNode json) {
    return problem == null ? json : json.put("blocked", problem.message());
  }

  /** Prints the reason, what it means for the command, and the remedies. */
  void print(Screen screen, String consequence) {
    if (problem != null) {
      screen.line("");
      screen.line(id + " is blocked on its owner: " + problem.message());
      printRemedies(screen, consequence);
    }
  }

  /** Prints the consequence and the remedies, if the run is blocked. */
  void printRemedies(Screen screen, String consequence) {
    if (problem == null) {
      return;
    }
    screen.line("");
    screen.line(consequence + " To resolve this:");
    screen.line("  - Fix the cause, usually by deploying code that can execute the run.");
    if (problem.kind() == RunProblem.Kind.DIVERGED && problem.position() > 0) {
      screen.line("  - Repeat the steps after position N, which must precede the blocking step:");
      screen.line("      raftoral workflow restart --position N " + ShellWords.operand(id));
    }
    screen.line("  - End the run without compensation, and release its queue permit:");
    screen.line("      raftoral workflow terminate " + ShellWords.operand(id));
  }
}
