package io.raftoral.workflow.engine.state.store;

import io.raftoral.proto.v1.WorkflowProto.StepAction;
import io.raftoral.proto.v1.WorkflowProto.WaitingStep;
import io.raftoral.workflow.engine.state.codec.RecordCodec;
import io.raftoral.workflow.engine.state.model.BranchPath;
import io.raftoral.workflow.engine.state.model.Outcome;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Indexes the steps that wait for an operator, so that meters and searches find them in sleeping
 * runs too. It is derived from the journals, and has no influence on execution.
 */
public final class WaitingStepTable {
  private WaitingStepTable() {}

  /** Accounts for an entry that was added to a journal. */
  public static void onOutcome(
      StateWriter writer, OpenRun run, BranchPath branch, Outcome outcome) {
    if (outcome instanceof Outcome.EffectDone failed && failed.awaitsOperator()) {
      run.asks(run.asks().withSteps(run.asks().steps().toBuilder().setHasWaited(true).build()));
      writer.put(
          writer.keys.waitingStep(run.info.run(), branch),
          WaitingStep.newBuilder()
              .setType(run.info.type())
              .setEffect(failed.name())
              .build()
              .toByteArray());
    } else if (run.asks().steps().getHasWaited() && mayEndWait(outcome)) {
      writer.delete(writer.keys.waitingStep(run.info.run(), branch));
    }
  }

  /** Whether an outcome starts a wait for an operator, or is one of its usual ends. */
  public static boolean isChangedBy(Outcome outcome) {
    return outcome instanceof Outcome.EffectDone effect && effect.awaitsOperator()
        || outcome instanceof Outcome.TimerFired fired
            && fired.action() != StepAction.STEP_ACTION_NONE
        || outcome instanceof Outcome.Cancelled;
  }

  /** Whether a branch that has this outcome no longer waits for an operator. */
  private static boolean mayEndWait(Outcome outcome) {
    return outcome instanceof Outcome.TimerFired
        || outcome instanceof Outcome.EffectDone
        || outcome instanceof Outcome.Cancelled
        || outcome instanceof Outcome.BranchEnded
        || outcome instanceof Outcome.LimitReached;
  }

  static void onRunEnded(StateWriter writer, OpenRun run) {
    if (run.asks().steps().getHasWaited()) {
      List<byte[]> keys = new ArrayList<>();
      writer.forEach(writer.keys.waitingSteps(run.info.run()), (key, _) -> keys.add(key));
      keys.forEach(writer::delete);
    }
  }

  /** Returns the name of a run's first waiting step; empty if it has none. */
  public static String first(StateReader reader, long run) {
    String[] name = {""};
    reader.scan(
        reader.keys.waitingSteps(run),
        (_, value) -> {
          name[0] = RecordCodec.parse(WaitingStep.parser(), value).getEffect();
          return false;
        });
    return name[0];
  }

  /** Counts the waiting steps of all runs by workflow type and name. */
  public static Map<WaitingStep, Long> counts(StateReader reader) {
    Map<WaitingStep, Long> counts = new HashMap<>();
    reader.forEach(
        reader.keys.waitingSteps(),
        (_, value) -> counts.merge(RecordCodec.parse(WaitingStep.parser(), value), 1L, Long::sum));
    return counts;
  }
}
