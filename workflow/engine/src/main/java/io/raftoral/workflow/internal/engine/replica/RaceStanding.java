package io.raftoral.workflow.internal.engine.replica;

import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.wire.Result;
import org.jspecify.annotations.Nullable;

/**
 * What a branch and its descendants have done, as far as that decides a race between a step and a
 * timer. Confined to the holder of the turn.
 */
public final class RaceStanding {
  private final @Nullable RaceStanding parent;
  private boolean hasActed;
  private boolean hasTimedOut;
  private boolean hasSucceeded;

  RaceStanding(@Nullable RaceStanding parent) {
    this.parent = parent;
  }

  void onOutcome(Outcome outcome) {
    switch (outcome) {
      case Outcome.TimerFired _ -> hasTimedOut = true;
      case Outcome.EffectDone done -> onAction(done.result() instanceof Result.Value);
      case Outcome.ChildEnded ended -> onAction(ended.result() instanceof Result.Value);
      case Outcome.ChildStarted _, Outcome.MessageSent _, Outcome.Received _ -> hasActed = true;
      case Outcome.Forked _, Outcome.Cancelled _ -> hasActed = true;
      default -> {}
    }
  }

  private void onAction(boolean succeeded) {
    hasActed = true;
    hasSucceeded = succeeded;
    if (parent != null) {
      parent.onAction(succeeded);
    }
  }

  /** Called when a wait has ended without an event, as when its condition has become true. */
  void onConditionMet() {
    hasTimedOut = false;
  }

  /** Whether this branch's last step has succeeded, and the other has only waited for a timer. */
  public boolean beats(RaceStanding other) {
    return hasSucceeded && other.isTimer();
  }

  public boolean isTimer() {
    return hasTimedOut && !hasActed;
  }
}
