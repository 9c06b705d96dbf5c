package io.raftoral.workflow.internal.engine.request;

import io.raftoral.workflow.RunActivity;
import io.raftoral.workflow.internal.engine.lifecycle.Runs;
import io.raftoral.workflow.internal.engine.state.model.BranchPath;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import java.util.ArrayList;
import java.util.List;

/**
 * The calls of an open run that an operator can complete or fail. The journal shows those in a
 * backoff, and the run's activities those that a paused type holds.
 */
record WaitingCalls(FailedSteps steps, List<Call> calls) {
  /**
   * One such call.
   *
   * @param location the latest attempt in its branch, which is of another step if the call is held
   *     before its first one
   * @param position its backoff's timer or, if it is held, the end of the journal
   */
  record Call(BranchPath branch, String name, String location, long position, boolean isHeld) {}

  static WaitingCalls read(StateReader reader, Runs runs, RunInfo run) {
    // Read before the journal, which then has every entry that precedes a held attempt.
    RunHead head = reader.headOrNull(run.slot(), run.run());
    List<RunActivity> activities =
        head != null && head.isAsleep()
            ? head.activities()
            : runs.activities(run.run(), Integer.MAX_VALUE);
    WaitingCalls found = new WaitingCalls(new FailedSteps(reader, run), new ArrayList<>());
    for (FailedSteps.Call call : found.steps.calls) {
      if (call.timer > 0) {
        found.calls.add(new Call(call.branch, call.name(), call.location(), call.timer, false));
      }
    }
    for (RunActivity activity : activities) {
      if (activity.kind().equals("paused")) {
        found.addHeld(BranchPath.ofLabel(activity.branch()), activity.name());
      }
    }
    return found;
  }

  /** Adds a branch's next attempt, unless the branch is known to wait already. */
  void addHeld(BranchPath branch, String name) {
    if (calls.stream().noneMatch(call -> call.branch.equals(branch))) {
      calls.add(
          new Call(branch, name, steps.lastAttemptOf(branch), steps.journalEnd(branch), true));
    }
  }
}
