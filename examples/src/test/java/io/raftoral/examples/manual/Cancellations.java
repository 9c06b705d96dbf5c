package io.raftoral.examples.manual;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.simulation.junit.SimulatedRun;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowFailedException;

/** Ends the runs of the manual's properties. */
final class Cancellations {
  private Cancellations() {}

  /** Cancels the run unless it has ended, waits for its end, and returns its status. */
  static RunStatus cancelAndAwait(SimulatedRun<?> run) {
    try {
      run.cancel("changed my mind");
    } catch (RefusedException tooLate) {
      assertThat(tooLate.code()).isEqualTo(RefusedException.Code.RUN_ENDED);
    }
    try {
      run.result();
      return RunStatus.COMPLETED;
    } catch (WorkflowFailedException ended) {
      return ended.status();
    }
  }
}
