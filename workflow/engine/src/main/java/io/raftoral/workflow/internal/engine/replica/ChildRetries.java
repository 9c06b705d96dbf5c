package io.raftoral.workflow.internal.engine.replica;

import io.raftoral.workflow.internal.engine.state.model.BranchPath;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;

/**
 * Finds out whether the children that a compensation awaits are delayed by an outage. It reads the
 * store, because they may be asleep or on other nodes, so no run's lock may be held.
 */
final class ChildRetries {
  private static final int MAX_RUNS = 100;
  private static final int MAX_ENTRIES_PER_RUN = 100;

  private ChildRetries() {}

  /**
   * Returns until when one of these workflows, or an open descendant, has been retrying a step or
   * waiting in a queue; 0 if none has. An attempt that hangs counts only until its start.
   */
  static long delayedUntilMs(StateReader reader, List<String> ids, long nowMs) {
    Queue<RunInfo> runs = new ArrayDeque<>();
    ids.stream().limit(MAX_RUNS).map(reader::info).filter(Objects::nonNull).forEach(runs::add);

    long untilMs = 0;
    for (int visited = 1; !runs.isEmpty() && untilMs < nowMs; visited++) {
      RunInfo run = runs.remove();
      untilMs = Math.max(untilMs, ofRun(reader, run, nowMs));
      runs.addAll(reader.openChildren(run, MAX_RUNS - visited - runs.size()));
    }
    return untilMs;
  }

  private static long ofRun(StateReader reader, RunInfo run, long nowMs) {
    RunHead head = reader.headOrNull(run.slot(), run.run());
    if (head == null || head.status().ended()) {
      return 0;
    }
    if (reader.isQueued(run)
        || reader.isHeld(reader.recovery(), run.workflowId())
        || head.activities().stream()
            .anyMatch(wait -> Set.of("retry", "queue", "paused").contains(wait.kind()))) {
      return nowMs;
    }

    Set<BranchPath> inBackoff = new HashSet<>();
    long lastBackoffEndMs = 0;
    for (var entry : reader.newestEntries(run, head.main().next(), MAX_ENTRIES_PER_RUN)) {
      switch (entry.outcome()) {
        case Outcome.EffectDone attempt
            when attempt.handling() != null && attempt.handling().allowsRetry() ->
            inBackoff.add(entry.tag().branch());
        case Outcome.TimerFired _, Outcome.Cancelled _, Outcome.EffectDone _ -> {
          if (inBackoff.remove(entry.tag().branch())) {
            lastBackoffEndMs = entry.timeMs();
          }
        }
        default -> {}
      }
    }
    return inBackoff.isEmpty() ? lastBackoffEndMs : nowMs;
  }
}
