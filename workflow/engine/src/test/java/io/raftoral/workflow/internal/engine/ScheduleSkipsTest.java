package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.OverlapPolicy;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.Request.ChangeSchedule;
import io.raftoral.workflow.internal.wire.Schedule;
import io.raftoral.workflow.internal.wire.ScheduleSkips;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A schedule that starts no run for its due times reports that, and can time out a stuck run. */
class ScheduleSkipsTest {
  private static final long MINUTE = 60_000;
  private static final long HOUR = 60 * MINUTE;
  private static final ScheduleTiming HOURLY = ScheduleTiming.every(Duration.ofHours(1));

  private static final int STUCK = 1_000_000;

  /** Makes the job wait for a signal, which a cancellation or timeout interrupts. */
  private static final int AWAITS_SIGNAL = -1;

  /** Runs for the number of minutes in its input, even if it is cancelled. */
  private static final WorkflowType<Integer, Integer> JOB =
      WorkflowType.of(
          "job",
          1,
          Integer.class,
          Integer.class,
          (context, minutes) -> {
            if (minutes == AWAITS_SIGNAL) {
              return context.receive("never", Integer.class);
            }
            context.shielded(() -> context.sleep(Duration.ofMinutes(minutes)));
            return minutes;
          });

  private final TestCluster cluster = TestCluster.of(3, JOB);
  private int requests;

  @Test
  void aMissedMonthlyTimeIsReportedByEveryLeaderUntilItIsBackfilled() {
    start(schedule(ScheduleTiming.cron("@monthly", ZoneId.of("UTC")), OverlapPolicy.SKIP, 1));
    long dueMs = stored().progress().nextMs();

    outageUntil(dueMs + 75 * MINUTE);

    assertWarns("missed 1 due time at " + Instant.ofEpochMilli(dueMs));
    assertThat(status().skippedDueTimes()).isOne();
    cluster.elect(2);
    cluster.settle();
    assertWarns("backfill");
    assertThat(cluster.engine(1).status().skippingSchedules()).isZero();
    change(ChangeSchedule.Kind.BACKFILL, dueMs - 40 * 24 * HOUR, dueMs);
    assertWarns("missed 1 due time");

    change(ChangeSchedule.Kind.BACKFILL, dueMs, dueMs + 1);
    assertDoesNotWarn();
  }

  @Test
  void missedTimesStayVisibleForADayWhileLaterRunsStart() {
    start(schedule(HOURLY, OverlapPolicy.SKIP, 1));
    long dueMs = stored().progress().nextMs();

    outageUntil(dueMs + 3 * HOUR + MINUTE);
    cluster.advance(23 * HOUR);

    assertThat(stored().progress().started()).isEqualTo(24);
    assertWarns(
        "missed 3 due times from %s to %s"
            .formatted(Instant.ofEpochMilli(dueMs), Instant.ofEpochMilli(dueMs + 2 * HOUR)));
    cluster.advance(2 * HOUR);
    assertDoesNotWarn();
  }

  @ParameterizedTest
  @EnumSource
  void aStuckRunIsReportedUnderEveryPolicyThatWaitsForIt(OverlapPolicy overlap) {
    start(schedule(HOURLY, overlap, 200));
    cluster.advance(stored().progress().nextMs() - cluster.runtime.nowMs() + 3 * HOUR + MINUTE);

    if (overlap != OverlapPolicy.ALLOW && overlap != OverlapPolicy.TERMINATE_OTHER) {
      assertWarns("run " + stored().progress().lastWorkflowId() + " was still open");
      assertThat(status().skippedDueTimes()).isEqualTo(stored().progress().skipped());
      assertThat(put(schedule(HOURLY, overlap, 1))).isCompleted();
      cluster.advance(HOUR);
    }
    assertDoesNotWarn();
  }

  @Test
  void routineOverlapsAreCountedWithoutAWarning() {
    start(schedule(ScheduleTiming.every(Duration.ofMinutes(2)), OverlapPolicy.SKIP, 9));

    for (int i = 0; i < 40; i++) {
      cluster.advance(2 * MINUTE);
      assertDoesNotWarn();
    }
    assertThat(status().skippedDueTimes()).isEqualTo(32);
  }

  @ParameterizedTest
  @EnumSource(names = {"PAUSE", "DELETE"})
  void pausingOrDeletingTheScheduleEndsTheAlert(ChangeSchedule.Kind kind) {
    start(schedule(HOURLY, OverlapPolicy.SKIP, STUCK));
    cluster.advance(3 * HOUR);
    assertWarns("started no run for 2 due times");

    change(kind, 0, 0);

    assertThat(status().skippingSchedules()).isZero();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aRunTimeoutEndsEachStuckRunBeforeTheNextDueTime(boolean isQueued) {
    Schedule unlimited = schedule(HOURLY, OverlapPolicy.SKIP, AWAITS_SIGNAL);
    start(unlimited);
    String revision = stored().seen().revision();
    assertThat(execute(new Request.PutQueue("q", QueueLimits.NONE, false, "q"))).isCompleted();
    assertThat(
            put(
                unlimited
                    .withRunTimeoutMs(30 * MINUTE)
                    .withQueue(isQueued ? QueueEntry.in("q") : null)))
        .isCompleted();
    assertThat(stored().seen().revision()).isNotEqualTo(revision);

    outageUntil(stored().progress().nextMs() - MINUTE);
    cluster.advance(3 * HOUR - MINUTE);

    assertThat(stored().progress().ends())
        .hasSize(3)
        .allMatch(end -> end.status() == RunStatus.TIMED_OUT)
        .allMatch(end -> (end.endedMs() - end.dueMs()) / MINUTE == 30);
    assertDoesNotWarn();
  }

  private static Schedule schedule(ScheduleTiming timing, OverlapPolicy overlap, int minutes) {
    byte[] input = String.valueOf(minutes).getBytes(StandardCharsets.UTF_8);
    return new Schedule(
        "s", "job", input, timing, overlap, HOUR, Map.of(), 0, Schedule.Progress.NONE);
  }

  private void start(Schedule schedule) {
    cluster.elect(1);
    cluster.settle();
    cluster.announceAll();
    assertThat(put(schedule)).isCompleted();
  }

  private void outageUntil(long timeMs) {
    cluster.crashAll();
    cluster.runtime.pass(timeMs - cluster.runtime.nowMs());
    List.of(1, 2, 3).forEach(cluster::restart);
    cluster.elect(1);
    cluster.advance(MINUTE / 2);
  }

  private CompletableFuture<Answer> put(Schedule schedule) {
    return execute(new Request.CreateSchedule(schedule, "r" + requests++, true, ""));
  }

  private void change(ChangeSchedule.Kind kind, long fromMs, long toMs) {
    assertThat(execute(new ChangeSchedule("s", kind, fromMs, toMs, "r" + requests++, "")))
        .isCompleted();
  }

  private CompletableFuture<Answer> execute(Request.Command command) {
    CompletableFuture<Answer> answer = cluster.engine(cluster.leader()).requests().execute(command);
    cluster.settle();
    return answer;
  }

  private Schedule stored() {
    return Objects.requireNonNull(cluster.engine(cluster.leader()).views().schedule("s"));
  }

  private EngineStatus status() {
    return cluster.engine(cluster.leader()).status();
  }

  private void assertWarns(String text) {
    assertThat(ScheduleSkips.warnings(stored())).singleElement().asString().contains(text);
    assertThat(status().skippingSchedules()).isOne();
    assertThat(cluster.digests()).containsOnly(cluster.digests().getFirst());
  }

  private void assertDoesNotWarn() {
    assertThat(ScheduleSkips.warnings(stored())).isEmpty();
    assertThat(status().skippingSchedules()).isZero();
  }
}
