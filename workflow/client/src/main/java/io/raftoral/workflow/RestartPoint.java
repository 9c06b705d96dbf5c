package io.raftoral.workflow;

import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Finds the journal position from which to restart a run so that its last failed side effect
 * executes again; see {@link RaftoralClient#restartPoint(String)}. A side effect that succeeded on
 * a retry does not count as failed.
 */
final class RestartPoint {
  /** The kinds of a finished run's last journal entry, which are named after the run's status. */
  private static final Set<String> RUN_END_KINDS =
      Arrays.stream(RunStatus.values())
          .map(status -> status.name().toLowerCase(Locale.ROOT).replace('_', '-'))
          .collect(Collectors.toSet());

  /** The kinds of journal entries that can occur between two attempts of one side effect. */
  private static final Set<String> BETWEEN_ATTEMPT_KINDS =
      Set.of("timer-set", "timer-fired", "now", "intent");

  private long lastMainPosition;

  /** An effect whose attempts have all failed so far, and the position before its first one. */
  private record FailingEffect(String effect, long position) {}

  /** Keyed by branch path, because the entries of a run's branches can be interleaved. */
  private final Map<String, FailingEffect> failingByBranch = new HashMap<>();

  /** The positions before the first attempts of the failed side effects. */
  private final NavigableSet<Long> positionsBeforeFailures = new TreeSet<>();

  /** The positions before the updates that took steps and were answered. */
  private final Set<Long> answeredUpdates = new HashSet<>();

  private final Set<Long> updatePositions = new HashSet<>();

  private RestartPoint() {}

  /** Returns the last position of the main branch that the restart keeps. */
  static long of(Stream<HistoryEntry> journal) {
    RestartPoint point = new RestartPoint();
    try (journal) {
      for (Iterator<HistoryEntry> entries = journal.iterator(); entries.hasNext(); ) {
        point.add(entries.next());
      }
    }
    List.copyOf(point.failingByBranch.keySet()).forEach(point::endEffect);
    point.positionsBeforeFailures.removeAll(point.answeredUpdates);
    return point.positionsBeforeFailures.isEmpty()
        ? point.lastMainPosition
        : point.positionsBeforeFailures.last();
  }

  private void add(HistoryEntry entry) {
    int dot = entry.branch().indexOf('.');
    // A parallel branch restarts at its fork in the main branch. The branch path begins with the
    // position of that fork.
    long position = dot < 0 ? entry.position() : Long.parseLong(entry.branch().substring(0, dot));
    if (entry.kind().equals("update") && dot < 0) {
      updatePositions.add(position);
    } else if (entry.kind().equals("answer") && updatePositions.remove(position)) {
      // The update has returned its failure to the caller, so it is not why the run failed.
      answeredUpdates.add(position - 1);
    }
    if (entry.kind().equals("effect")) {
      FailingEffect previousEffect = failingByBranch.get(entry.branch());
      if (previousEffect != null && !previousEffect.effect.equals(entry.name())) {
        endEffect(entry.branch());
      }
      if (isSuccess(entry.value())) {
        failingByBranch.remove(entry.branch());
      } else {
        failingByBranch.putIfAbsent(entry.branch(), new FailingEffect(entry.name(), position - 1));
      }
    } else if (!BETWEEN_ATTEMPT_KINDS.contains(entry.kind())) {
      endEffect(entry.branch());
    }
    if (dot < 0 && !RUN_END_KINDS.contains(entry.kind())) {
      lastMainPosition = entry.position();
    }
  }

  private void endEffect(String branch) {
    FailingEffect failedEffect = failingByBranch.remove(branch);
    if (failedEffect != null) {
      positionsBeforeFailures.add(failedEffect.position);
    }
  }

  /**
   * Whether a recorded outcome is a JSON result. A failure begins with an exception's class name.
   */
  private static boolean isSuccess(String value) {
    return value.isEmpty()
        || "{[\"-0123456789".indexOf(value.charAt(0)) >= 0
        || Set.of("null", "true", "false").contains(value);
  }
}
