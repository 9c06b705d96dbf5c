package io.raftoral.workflow.internal.engine.state.apply;

import io.raftoral.proto.v1.WorkflowProto.Bug;
import io.raftoral.proto.v1.WorkflowProto.StepAction;
import io.raftoral.proto.v1.WorkflowProto.StepDecision;
import io.raftoral.proto.v1.WorkflowProto.StepState;
import io.raftoral.workflow.internal.engine.state.model.Applied;
import io.raftoral.workflow.internal.engine.state.store.OpenRun;
import io.raftoral.workflow.internal.engine.state.store.StateWriter;
import io.raftoral.workflow.internal.engine.state.store.WaitingStepTable;

/**
 * Stores the bug that blocks a run, and what operators decide about it. Reports need no fence,
 * because the run's owner corrects any that is untrue.
 */
final class BugReports {
  private BugReports() {}

  static void record(StateWriter writer, Bug bug) {
    OpenRun run = writer.openRun(bug.getSlot(), bug.getRun());
    if (run != null && bug.getDecisions() == run.asks().steps().getBugDecisions()) {
      writer.recordChangeAndWake(run);
      StepState.Builder steps = run.asks().steps().toBuilder().setHasWaited(true);
      store(writer, run, bug.hasStep() ? steps.setBug(bug) : steps.clearBug());
      writer.events.add(new Applied.RequestsChanged(run.info, run.asks()));
    }
  }

  /** Makes the blocked replicas replay the run. A bug that is not let through is reported again. */
  static void decide(StateWriter writer, OpenRun run, StepDecision decision) {
    StepState.Builder steps = run.asks().steps().toBuilder();
    if (decision.getAction() == StepAction.STEP_ACTION_FAIL) {
      steps.setLetThrough(decision.getBug().toBuilder().clearStep());
    }
    store(writer, run, steps.clearBug().setBugDecisions(steps.getBugDecisions() + 1));
  }

  private static void store(StateWriter writer, OpenRun run, StepState.Builder steps) {
    run.asks(run.asks().withSteps(steps.build()));
    WaitingStepTable.setBug(writer, run.info, steps.hasBug() ? steps.getBug().getStep() : null);
  }
}
