package io.raftoral.simulation.workload;

import io.raftoral.simulation.workload.ReferenceState.Step;
import io.raftoral.workflow.QueueDescription;
import io.raftoral.workflow.internal.engine.state.model.Applied;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Follows the pauses of {@link OperatedWorkflow} in log order. */
final class PauseRules {
  static final long NOT_PAUSED = -1;

  private final ReferenceState.Rule rule;

  /** The runs whose current step has become due during the current pause. */
  private final Set<Long> dueInPause = new HashSet<>();

  private long pauseIndex = NOT_PAUSED;
  private boolean holdsSteps;
  private long releasedMs;

  PauseRules(ReferenceState.Rule rule) {
    this.rule = rule;
  }

  /** Checks a command of the log entry {@code index}. */
  void check(Step step, long index) {
    if (step.command() instanceof Command.PauseType change) {
      holdsSteps = true;
      if (change.request().resume()) {
        pauseIndex = NOT_PAUSED;
        dueInPause.clear();
      } else if (pauseIndex == NOT_PAUSED) {
        pauseIndex = index;
      }
    }
    if (!holdsSteps) {
      return;
    }
    List<QueueDescription> stored = step.state().pausedTypes(step.meta().clockMs());
    rule.require(
        stored.stream().anyMatch(QueueDescription::paused) == (pauseIndex != NOT_PAUSED),
        "a type to be paused exactly from a pause until a resumption",
        stored);
    holdsSteps = !stored.isEmpty();
    releasedMs = step.meta().clockMs();
    for (Applied event : step.events()) {
      // The workflow assigns its variable before each step.
      if (pauseIndex != NOT_PAUSED
          && event instanceof Applied.Advanced advanced
          && advanced.entries().stream().anyMatch(e -> e.outcome() instanceof Outcome.Assigned)) {
        dueInPause.add(advanced.info().run());
      }
    }
  }

  /** Returns the index of the entry that began the current pause, or {@link #NOT_PAUSED}. */
  long pauseIndex() {
    return pauseIndex;
  }

  boolean becameDueInPause(long run) {
    return dueInPause.contains(run);
  }

  /** Whether the type is paused, or its held steps have not all been released. */
  boolean holdsSteps() {
    return holdsSteps;
  }

  /** Returns until when a pause may have delayed a step; 0 if there has been none. */
  long delayUntilMs(long nowMs) {
    return holdsSteps ? nowMs : releasedMs;
  }
}
