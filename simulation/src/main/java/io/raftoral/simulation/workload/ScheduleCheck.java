package io.raftoral.simulation.workload;

import io.raftoral.workflow.OverlapPolicy;
import io.raftoral.workflow.RunSummary;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/**
 * Checks a schedule's runs: at most one per due time, none early, no overlap unless the policy
 * allows it, and no due time skipped without a reason, even after an outage.
 */
final class ScheduleCheck {
  private final Expectations expectations;
  private final Set<Long> startedDueTimes = new HashSet<>();
  private final List<RunSummary> runs;

  /**
   * The schedule's definition and history.
   *
   * @param periodMs the interval, whose multiples are the due times
   * @param catchUpMs the catch-up window
   * @param extra the times that were triggered or backfilled
   * @param watchedFromMs the start of a period with a healthy cluster and an active schedule
   * @param watchedToMs the end of that period
   * @param decisions the schedule's decisions in the log
   */
  record Expectations(
      String id,
      long periodMs,
      OverlapPolicy overlap,
      long catchUpMs,
      long createdMs,
      SortedSet<Long> extra,
      long watchedFromMs,
      long watchedToMs,
      ScheduleModel.Decisions decisions) {}

  private ScheduleCheck(Expectations expectations, List<RunSummary> started) {
    this.expectations = expectations;
    this.runs = started.stream().sorted(Comparator.comparingLong(RunSummary::run)).toList();
  }

  /**
   * Describes a violation in a schedule's runs, or returns null.
   *
   * @param started all its runs, which must have ended
   */
  static @Nullable String check(Expectations expectations, List<RunSummary> started) {
    ScheduleCheck check = new ScheduleCheck(expectations, started);
    try {
      long lastDueTimeMs = check.checkDueTimes();
      if (expectations.overlap() != OverlapPolicy.ALLOW) {
        check.checkNoOverlap();
      }
      check.checkNoneSkipped(lastDueTimeMs);
      return null;
    } catch (ProgramCheck.CheckFailure violation) {
      StringBuilder text =
          new StringBuilder(violation.getMessage()).append('\n').append(expectations);
      check.runs.forEach(run -> text.append("\n  ").append(run));
      return text.toString();
    }
  }

  /**
   * Checks that each run has a distinct due time and started on time. Returns the last due time.
   */
  private long checkDueTimes() {
    long last = 0;
    for (RunSummary run : runs) {
      long timeMs =
          Instant.parse(run.workflowId().substring(expectations.id().length() + 1)).toEpochMilli();
      boolean first = startedDueTimes.add(timeMs);
      if (expectations.extra().contains(timeMs)) {
        // A request that is repeated after its run was deleted starts another.
        continue;
      }
      ProgramCheck.require(first, "one due time has started two runs: " + run);
      ProgramCheck.require(
          timeMs % expectations.periodMs() == 0 && timeMs > expectations.createdMs(),
          "no such due time: " + run);
      ProgramCheck.require(timeMs > last, "due times ran out of order: " + run);
      last = timeMs;
      long lateMs = run.startedAt().toEpochMilli() - timeMs;
      boolean mayWait =
          expectations.overlap().name().startsWith("BUFFER")
              || expectations.overlap() == OverlapPolicy.CANCEL_OTHER;
      ProgramCheck.require(lateMs >= 0, "a run started before its due time: " + run);
      ProgramCheck.require(
          lateMs <= expectations.catchUpMs() || mayWait,
          "a run started " + lateMs + " ms too late: " + run);
    }
    return last;
  }

  private void checkNoOverlap() {
    for (int i = 1; i < runs.size(); i++) {
      RunSummary before = runs.get(i - 1);
      RunSummary run = runs.get(i);
      ProgramCheck.require(
          endMs(before) <= run.startedAt().toEpochMilli(), "runs overlap: " + run + ", " + before);
    }
  }

  private void checkNoneSkipped(long lastDueTimeMs) {
    ScheduleModel.Decisions decisions = expectations.decisions();
    for (long timeMs = expectations.watchedFromMs();
        timeMs < expectations.watchedToMs();
        timeMs += expectations.periodMs()) {
      ProgramCheck.require(
          decisions.decidedMs().containsKey(timeMs),
          "no decision for due time " + Instant.ofEpochMilli(timeMs));
    }
    decisions
        .decidedMs()
        .forEach((timeMs, atMs) -> {
          boolean missed = atMs - timeMs > expectations.catchUpMs();
          boolean started = startedDueTimes.contains(timeMs);
          ProgramCheck.require(
              !started || !missed || expectations.extra().contains(timeMs),
              "a run for "
                  + Instant.ofEpochMilli(timeMs)
                  + ", which is outside the catch-up window");
          ProgramCheck.require(
              started || missed || isSkipJustified(timeMs, atMs, lastDueTimeMs),
              "no run for "
                  + Instant.ofEpochMilli(timeMs)
                  + ", and no reason to skip it at "
                  + Instant.ofEpochMilli(atMs));
        });
  }

  /** Whether the overlap policy explains why a due time has no run. */
  private boolean isSkipJustified(long timeMs, long decidedMs, long lastDueTimeMs) {
    return switch (expectations.overlap()) {
      case ALLOW, TERMINATE_OTHER -> false;
      // It was still buffered when the schedule was deleted.
      case BUFFER_ALL, WAIT ->
          timeMs > lastDueTimeMs && wasOpen(expectations.decisions().deletedMs());
      case SKIP, BUFFER_ONE, CANCEL_OTHER -> wasOpen(decidedMs);
    };
  }

  private boolean wasOpen(long atMs) {
    return runs.stream()
        .anyMatch(run -> run.startedAt().toEpochMilli() <= atMs && endMs(run) >= atMs);
  }

  private static long endMs(RunSummary run) {
    Instant end = run.endedAt();
    return end == null ? Long.MAX_VALUE : end.toEpochMilli();
  }
}
