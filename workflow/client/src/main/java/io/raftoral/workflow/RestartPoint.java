package io.raftoral.workflow;

import java.util.Arrays;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Finds where a run has to go on that is to do again what failed last. Goes through the journal
 * once, and remembers an effect's first attempt: one that has failed and succeeded in the end is no
 * failure.
 */
final class RestartPoint {
  /** The last entry of a run that is over says how it ended. */
  private static final Set<String> ENDS =
      Arrays.stream(RunStatus.values())
          .map(status -> status.name().toLowerCase(Locale.ROOT).replace('_', '-'))
          .collect(Collectors.toSet());

  /** What lies between the attempts of one effect. */
  private static final Set<String> PAUSES = Set.of("timer-set", "timer-fired", "now", "intent");

  private static final long NONE = -1;

  private long last;

  /** An effect whose attempts have all failed so far, and the position before its first one. */
  private record Failing(String effect, long position) {}

  /** By branch, because the entries of a cooperative run are interleaved. */
  private final Map<String, Failing> failing = new HashMap<>();

  /** Before the failed effect that comes last. */
  private long failed = NONE;

  private RestartPoint() {}

  /** The last position of the main branch that is kept. */
  static long of(Stream<HistoryEntry> journal) {
    RestartPoint point = new RestartPoint();
    try (journal) {
      for (Iterator<HistoryEntry> entries = journal.iterator(); entries.hasNext(); ) {
        point.add(entries.next());
      }
    }
    List.copyOf(point.failing.keySet()).forEach(point::endEffect);
    return point.failed == NONE ? point.last : point.failed;
  }

  private void add(HistoryEntry entry) {
    int dot = entry.branch().indexOf('.');
    // What other branches do again begins with the fork that has made them.
    long position = dot < 0 ? entry.position() : Long.parseLong(entry.branch().substring(0, dot));
    if (entry.kind().equals("effect")) {
      Failing before = failing.get(entry.branch());
      if (before != null && !before.effect.equals(entry.name())) {
        endEffect(entry.branch());
      }
      if (isValue(entry.value())) {
        failing.remove(entry.branch());
      } else {
        failing.putIfAbsent(entry.branch(), new Failing(entry.name(), position - 1));
      }
    } else if (!PAUSES.contains(entry.kind())) {
      endEffect(entry.branch());
    }
    if (dot < 0 && !ENDS.contains(entry.kind())) {
      last = entry.position();
    }
  }

  private void endEffect(String branch) {
    Failing ended = failing.remove(branch);
    if (ended != null) {
      failed = Math.max(failed, ended.position);
    }
  }

  /** A value is JSON; a failure begins with the name of a class. */
  private static boolean isValue(String value) {
    return value.isEmpty()
        || "{[\"-0123456789".indexOf(value.charAt(0)) >= 0
        || Set.of("null", "true", "false").contains(value);
  }
}
