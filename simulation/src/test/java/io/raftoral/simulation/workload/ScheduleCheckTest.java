package io.raftoral.simulation.workload;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.simulation.workload.ScheduleCheck.Expectations;
import io.raftoral.workflow.OverlapPolicy;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunSummary;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class ScheduleCheckTest {
  private static final Map<Long, Long> IN_TIME =
      Map.of(12_000L, 12_000L, 13_000L, 13_000L, 14_000L, 14_000L);

  /**
   * Checks a schedule that fires every second, is created at 10.5 s, and is observed from 12 to 15
   * s.
   */
  private static @Nullable String check(OverlapPolicy overlap, RunSummary... runs) {
    return check(overlap, IN_TIME, runs);
  }

  /** Checks the same schedule, given when each due time was processed. */
  private static @Nullable String check(
      OverlapPolicy overlap, Map<Long, Long> decidedMs, RunSummary... runs) {
    return ScheduleCheck.check(
        new Expectations(
            "s1",
            1_000,
            overlap,
            5_000,
            10_500,
            new TreeSet<>(List.of(9_000L)),
            12_000,
            15_000,
            new ScheduleModel.Decisions(new TreeMap<>(decidedMs), 15_500)),
        List.of(runs));
  }

  /** Returns the run for a due time. Run numbers follow the order of the due times. */
  private static RunSummary run(long timeMs, long fromMs, long toMs) {
    return new RunSummary(
        "s1@" + Instant.ofEpochMilli(timeMs),
        timeMs,
        Program.TYPE,
        1,
        RunStatus.COMPLETED,
        Instant.ofEpochMilli(fromMs),
        Instant.ofEpochMilli(toMs),
        3,
        null,
        0);
  }

  @Test
  void everyObservedFireTimeNeedsARunOrASkipReason() {
    assertThat(check(OverlapPolicy.SKIP, run(12_000, 12_001, 13_500), run(14_000, 14_000, 14_100)))
        .isNull();
    assertThat(check(OverlapPolicy.SKIP, run(12_000, 12_001, 12_500), run(14_000, 14_000, 14_100)))
        .contains("no run for 1970-01-01T00:00:13Z");
    assertThat(check(OverlapPolicy.ALLOW, run(12_000, 12_001, 13_500), run(14_000, 14_000, 14_100)))
        .contains("no run for 1970-01-01T00:00:13Z");
  }

  @Test
  void fireTimesMissedInAnOutageRunWithinTheCatchUpWindow() {
    Map<Long, Long> outage = new TreeMap<>(IN_TIME);
    outage.put(11_000L, 11_900L);
    RunSummary[] watched = {
      run(12_000, 12_000, 12_100), run(13_000, 13_000, 13_100), run(14_000, 14_000, 14_100)
    };
    assertThat(check(OverlapPolicy.SKIP, outage, watched))
        .contains("no run for 1970-01-01T00:00:11Z");
    assertThat(check(OverlapPolicy.SKIP, outage, with(run(11_000, 11_900, 11_950), watched)))
        .isNull();
    outage.put(11_000L, 16_001L);
    assertThat(check(OverlapPolicy.SKIP, outage, watched)).isNull();
    assertThat(check(OverlapPolicy.BUFFER_ONE, outage, with(run(11_000, 11_900, 11_950), watched)))
        .contains("which is outside the catch-up window");
  }

  @Test
  void aPendingFireTimeOfADeletedScheduleIsNotReportedAsLost() {
    assertThat(
            check(
                OverlapPolicy.BUFFER_ALL, run(12_000, 12_001, 19_000), run(13_000, 19_000, 19_100)))
        .isNull();
    assertThat(
            check(
                OverlapPolicy.BUFFER_ALL, run(12_000, 12_001, 19_000), run(14_000, 19_000, 19_100)))
        .contains("no run for 1970-01-01T00:00:13Z");
  }

  @Test
  void runsMayOverlapOnlyWhereThatIsAllowed() {
    RunSummary[] overlapping = {
      run(12_000, 12_001, 13_500), run(13_000, 13_000, 13_100), run(14_000, 14_000, 14_100)
    };
    assertThat(check(OverlapPolicy.ALLOW, overlapping)).isNull();
    assertThat(check(OverlapPolicy.TERMINATE_OTHER, overlapping)).contains("runs overlap");
  }

  private static RunSummary[] with(RunSummary first, RunSummary... rest) {
    return Stream.concat(Stream.of(first), Stream.of(rest)).toArray(RunSummary[]::new);
  }

  @Test
  void aRunMustMatchADueFireTimeWithinTheCatchUpWindow() {
    RunSummary[] rest = {
      run(12_000, 12_000, 12_100), run(13_000, 13_000, 13_100), run(14_000, 14_000, 14_100)
    };
    assertThat(check(OverlapPolicy.SKIP, with(run(9_000, 10_600, 10_700), rest))).isNull();
    assertThat(check(OverlapPolicy.SKIP, with(run(8_000, 10_600, 10_700), rest)))
        .contains("no such due time");
    assertThat(check(OverlapPolicy.SKIP, run(11_500, 11_500, 11_600))).contains("no such due time");
    assertThat(check(OverlapPolicy.SKIP, run(12_000, 11_999, 12_100)))
        .contains("before its due time");
    assertThat(check(OverlapPolicy.SKIP, run(12_000, 17_001, 17_100))).contains("too late");
    assertThat(
            check(
                OverlapPolicy.BUFFER_ONE, run(11_000, 11_000, 17_001), run(12_000, 17_001, 17_100)))
        .isNull();
  }
}
