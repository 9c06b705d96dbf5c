package io.raftoral.simulation.run;

import io.raftoral.simulation.check.Invariant.Violation;
import io.raftoral.simulation.check.Marks;
import io.raftoral.simulation.plan.SimPlan;
import io.raftoral.simulation.trace.Trace.TraceLine;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of one simulation run.
 *
 * @param hash a hash of all events, which is equal for identical runs
 * @param violation null if every invariant held
 * @param trace the retained trace lines
 */
public record RunResult(
    SimPlan plan,
    long hash,
    Counts counts,
    Marks marks,
    @Nullable Violation violation,
    List<TraceLine> trace) {

  /**
   * Statistics of one or more runs.
   *
   * @param workflows the number of finished workflows
   * @param checkpoints the total number of journal entries
   * @param effects the number of started side effects
   * @param cutEffects the number of side effects that were interrupted by a crash, a lost lease or
   *     a transfer: failovers in the middle of a step
   * @param undecided histories that the linearizability checker could not decide
   */
  public record Counts(
      long runs,
      long events,
      long simulatedNanos,
      long faults,
      long elections,
      long messages,
      long diskOperations,
      long operations,
      long unanswered,
      long committed,
      long workflows,
      long checkpoints,
      long effects,
      long cutEffects,
      long undecided) {

    /** The counts of no run. */
    public static final Counts NONE = new Counts(0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0);

    public Counts plus(Counts that) {
      return new Counts(
          runs + that.runs,
          events + that.events,
          simulatedNanos + that.simulatedNanos,
          faults + that.faults,
          elections + that.elections,
          messages + that.messages,
          diskOperations + that.diskOperations,
          operations + that.operations,
          unanswered + that.unanswered,
          committed + that.committed,
          workflows + that.workflows,
          checkpoints + that.checkpoints,
          effects + that.effects,
          cutEffects + that.cutEffects,
          undecided + that.undecided);
    }
  }

  /** Whether every invariant held. */
  public boolean ok() {
    return violation == null;
  }
}
