package io.raftoral.simulation.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.LaterSignals;
import io.raftoral.workflow.ParentClosePolicy;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.WorkflowType;
import java.util.ArrayList;
import java.util.List;

/**
 * Restarts a parent while its child continues as new, ends or loses its ID to a client's run. After
 * each call, the parent must be in the state that a sequential model predicts.
 */
final class ParentHistory {
  enum Action {
    ADVANCE_PARENT,
    CONTINUE_CHILD,
    END_CHILD,
    TERMINATE_PARENT,
    REUSE_CHILD_ID,
    RESTART_BEFORE_CHILD,
    RESTART_AFTER_CHILD
  }

  private enum Stage {
    BEFORE_START,
    STARTED,
    AWAITING
  }

  private static final String OPEN = "RUNNING";

  private static final WorkflowType<String, String> CHILD =
      WorkflowType.<String, String>of(
          "child",
          1,
          String.class,
          String.class,
          (context, input) ->
              input.startsWith("own") && context.receive("continue", Boolean.class)
                  ? context.continueAsNew(input + "+")
                  : input);

  private static final WorkflowType<String, String> PARENT =
      WorkflowType.<String, String>of(
          "parent",
          1,
          String.class,
          String.class,
          (context, _) -> {
            context.receive("advance", Boolean.class);
            var child = context.startChild(CHILD, "c", "own", ParentClosePolicy.ABANDON);
            context.receive("advance", Boolean.class);
            return child.result();
          });

  private final RestorableCluster cluster;
  private final List<Action> performed = new ArrayList<>();

  private Stage stage = Stage.BEFORE_START;
  private String outcome = OPEN;

  /** What the parent's own child returns; empty before it is started. */
  private String childResult = "";

  private boolean isChildOpen;
  private boolean isIdReused;

  ParentHistory(long seed) {
    cluster = new RestorableCluster(seed, seed % 2 == 1, PARENT, CHILD);
    cluster.start();
    cluster.requestTimeoutMs = 60_000;
    var _ = cluster.client.start("parent", "p", "\"\"", StartOptions.DEFAULT);
  }

  void perform(Action action) {
    if (!isPossible(action)) {
      return;
    }
    performed.add(action);
    switch (action) {
      case ADVANCE_PARENT -> advanceParent();
      case CONTINUE_CHILD, END_CHILD -> {
        isChildOpen = action == Action.CONTINUE_CHILD;
        childResult += isChildOpen ? "+" : "";
        cluster.client.handle("c").signal("continue", isChildOpen);
      }
      case TERMINATE_PARENT -> {
        cluster.client.terminate("p", "stop");
        outcome = "TERMINATED";
      }
      case REUSE_CHILD_ID -> {
        isIdReused = reuseChildId();
        assertThat(isIdReused).as("reused after %s", performed).isEqualTo(!outcome.equals(OPEN));
      }
      case RESTART_BEFORE_CHILD -> restart(0, Stage.BEFORE_START);
      case RESTART_AFTER_CHILD -> restart(2, Stage.STARTED);
    }
    if (outcome.equals(OPEN) && stage == Stage.AWAITING && !isChildOpen) {
      outcome = '"' + childResult + '"';
    }
    // Outlasts the apply stalls that the simulator injects.
    cluster.run(5_000);
    RunDescription parent = cluster.client.describe("p");
    assertThat(parent.summary().status() + " " + parent.result() + " " + parent.failureMessage())
        .as("after %s", performed)
        .contains(outcome);
  }

  private boolean isPossible(Action action) {
    return switch (action) {
      case ADVANCE_PARENT -> outcome.equals(OPEN) && stage != Stage.AWAITING;
      case CONTINUE_CHILD, END_CHILD -> isChildOpen;
      case TERMINATE_PARENT -> outcome.equals(OPEN) && !childResult.isEmpty();
      case REUSE_CHILD_ID -> !childResult.isEmpty() && !isChildOpen && !isIdReused;
      case RESTART_BEFORE_CHILD -> !childResult.isEmpty();
      case RESTART_AFTER_CHILD -> stage != Stage.BEFORE_START;
    };
  }

  private void advanceParent() {
    cluster.client.handle("p").signal("advance", true);
    if (stage == Stage.STARTED) {
      stage = Stage.AWAITING;
    } else if (isIdReused) {
      outcome = "its id is in use";
    } else {
      // An open child is adopted, and a finished one is replaced.
      childResult = isChildOpen ? childResult : "own";
      isChildOpen = true;
      stage = Stage.STARTED;
    }
  }

  private boolean reuseChildId() {
    try {
      StartOptions reuse = StartOptions.DEFAULT.withIdReuse(IdReuse.IF_ENDED);
      var _ = cluster.client.start("child", "c", "\"stranger\"", reuse);
      return true;
    } catch (RefusedException refused) {
      assertThat(refused.code()).isEqualTo(RefusedException.Code.ID_IN_USE);
      return false;
    }
  }

  private void restart(long position, Stage resumed) {
    cluster.client.restart("p", position, LaterSignals.DROP, "restart" + performed.size());
    stage = resumed;
    outcome = OPEN;
  }
}
