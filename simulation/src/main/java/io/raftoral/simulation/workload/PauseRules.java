package io.raftoral.simulation.workload;

import io.raftoral.simulation.workload.ReferenceState.Step;
import io.raftoral.workflow.QueueDescription;
import io.raftoral.workflow.internal.engine.state.model.Applied;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;

/** Follows the pauses of {@link OperatedWorkflow} in log order. */
final class PauseRules {
  static final long NOT_PAUSED = -1;
  static final long SLEEP_MS = 120_000;

  private final ReferenceState.Rule rule;

  /** The runs whose current step has become due during the current pause. */
  private final Set<Long> dueInPause = new HashSet<>();

  /** The end of each pause, by its start. The current one never ends. */
  private final NavigableMap<Long, Long> periodsMs = new TreeMap<>();

  private final Map<Long, Long> sleptUntilMsByRun = new HashMap<>();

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
        periodsMs.replaceAll((_, endMs) -> Math.min(endMs, step.meta().clockMs()));
        pauseIndex = NOT_PAUSED;
        dueInPause.clear();
      } else if (pauseIndex == NOT_PAUSED) {
        pauseIndex = index;
        periodsMs.put(step.meta().clockMs(), RunHead.NEVER / 2);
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

  /** Returns when a run times out, given that paused time does not count. */
  long deadlineMs(RunInfo run) {
    long deadlineMs = run.origin().deadlineMs();
    if (!run.type().equals(OperatedWorkflow.TYPE) || deadlineMs == RunInfo.Origin.NO_DEADLINE) {
      return deadlineMs;
    }
    long fromMs = deadlineMs - run.origin().timeoutMs();
    for (Map.Entry<Long, Long> pause : periodsMs.entrySet()) {
      if (pause.getKey() < deadlineMs) {
        deadlineMs += Math.max(0, pause.getValue() - Math.max(pause.getKey(), fromMs));
      }
    }
    return deadlineMs;
  }

  /**
   * Returns until when a run was seen in the two-minute sleep that a pause allows, or 0. A
   * resumption wakes no run, so it may notice its timeout only then.
   */
  long sleptUntilMs(RunRules.Run run, long nowMs) {
    long sinceMs = run.head.wakeMs() - SLEEP_MS;
    if (run.head.isAsleep() && sinceMs <= nowMs && periodsMs.floorKey(sinceMs) != null) {
      sleptUntilMsByRun.put(run.info.run(), nowMs);
    }
    return sleptUntilMsByRun.getOrDefault(run.info.run(), 0L);
  }

  /** Returns until when a pause may have delayed a step; 0 if there has been none. */
  long delayUntilMs(long nowMs) {
    return holdsSteps ? nowMs : releasedMs;
  }
}
