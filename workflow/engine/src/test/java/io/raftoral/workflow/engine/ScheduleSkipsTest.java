package io.raftoral.workflow.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.raftoral.proto.v1.ClientProto;
import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.workflow.OverlapPolicy;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.base.OldRules;
import io.raftoral.workflow.client.ClientCodec;
import io.raftoral.workflow.wire.Answer;
import io.raftoral.workflow.wire.Format;
import io.raftoral.workflow.wire.Request;
import io.raftoral.workflow.wire.Request.ChangeSchedule;
import io.raftoral.workflow.wire.Schedule;
import io.raftoral.workflow.wire.ScheduleSkips;
import io.raftoral.workflow.wire.ScheduleWindow;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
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
  private static final ScheduleTiming LAST_DAY = ScheduleTiming.cron("0 6 L * *", ZoneId.of("UTC"));
  private static final int STUCK = 1_000_000;

  /** Runs for the number of minutes in its input, even if it is cancelled. */
  private static final WorkflowType<Integer, Integer> JOB =
      WorkflowType.of(
              "job",
              1,
              Integer.class,
              Integer.class,
              (context, minutes) -> {
                context.shielded(() -> context.sleep(Duration.ofMinutes(minutes)));
                return minutes;
              })
          .withOldRules(OldRules.EDITION_2);

  private TestCluster cluster = TestCluster.of(3, JOB);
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
    Schedule unlimited = schedule(HOURLY, OverlapPolicy.SKIP, STUCK);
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

  @Test
  void anOlderFormatRefusesARunTimeoutAndStoresNoSkips() {
    cluster = TestCluster.of(3, JOB.withOldRules(OldRules.EDITION_1));
    cluster.elect(1);
    cluster.settle();
    Schedule schedule = schedule(HOURLY, OverlapPolicy.SKIP, STUCK);

    assertThat(put(schedule.withRunTimeoutMs(MINUTE)).exceptionNow())
        .hasMessageContaining("with a run timeout needs every member");

    assertThat(put(schedule)).isCompleted();
    cluster.advance(3 * HOUR);
    assertThat(status().skippedDueTimes()).isEqualTo(2);
    assertThat(stored().encode().hasSkips()).isFalse();
  }

  @Test
  void anOlderFormatRefusesAStartAnEndAndExtendedCronExpressions() {
    cluster = TestCluster.of(3, JOB.withOldRules(OldRules.EDITION_1));
    cluster.elect(1);
    cluster.settle();
    Schedule hourly = schedule(HOURLY, OverlapPolicy.SKIP, 1);

    assertThat(
            List.of(
                hourly.withWindow(new ScheduleWindow(Instant.EPOCH, null)),
                hourly.withWindow(new ScheduleWindow(null, Instant.EPOCH)),
                schedule(LAST_DAY, OverlapPolicy.SKIP, 1)))
        .allSatisfy(
            each ->
                assertThat(put(each).exceptionNow()).hasMessageContaining("needs every member"));
  }

  @Test
  void fullNamesNeedFormat10AndAnOlderClientGetsNoNextTime() throws Exception {
    ScheduleTiming fridays = ScheduleTiming.cron("0 6 * * FRIDAY", ZoneOffset.UTC);
    start(schedule(fridays, OverlapPolicy.SKIP, 1));
    Request list =
        decode(
            ClientProto.Request.newBuilder()
                .setAskSchedules(ClientProto.AskSchedules.newBuilder().setKnowsExtendedCron(true)));
    assertThat(
            ((Answer.Schedules) cluster.engine(1).views().answer((Request.Read) list)).schedules())
        .extracting(Schedule::timing, each -> each.progress().nextMs())
        .containsExactly(tuple(fridays, Schedule.NEVER));

    cluster = new RacingCluster(Format.NINTH, JOB).nodes;
    assertThat(put(schedule(fridays, OverlapPolicy.SKIP, 1)).exceptionNow())
        .hasMessageContaining("needs every member")
        .isInstanceOfSatisfying(
            RefusedException.class, refused -> assertThat(refused.retryable()).isFalse());
    assertThat(put(schedule(LAST_DAY, OverlapPolicy.SKIP, 1))).isCompleted();
  }

  @Test
  void anOldClientListsAnExtendedScheduleAndKeepsItsStartAndEndWhenSavingIt() throws Exception {
    ScheduleWindow window =
        new ScheduleWindow(Instant.EPOCH, Instant.parse("2999-01-01T00:00:00Z"));
    start(schedule(LAST_DAY, OverlapPolicy.SKIP, 1).withWindow(window));

    Request list =
        decode(
            ClientProto.Request.newBuilder()
                .setAskSchedules(ClientProto.AskSchedules.getDefaultInstance()));
    Schedule seen =
        ((Answer.Schedules) cluster.engine(1).views().answer((Request.Read) list))
            .schedules()
            .getFirst();
    assertThat(seen.timing()).isEqualTo(LAST_DAY);
    assertThat(seen.progress().nextMs()).isEqualTo(Schedule.NEVER);

    Schedule edited = schedule(LAST_DAY, OverlapPolicy.ALLOW, 1);
    Request save =
        decode(
            ClientProto.Request.newBuilder()
                .setCreateSchedule(
                    WorkflowProto.CreateSchedule.newBuilder()
                        .setSchedule(edited.encode())
                        .setRequestId("old")
                        .setReplace(true)
                        .setSeen(seen.revision())));
    assertThat(execute((Request.Command) save)).isCompleted();
    assertThat(stored().sameAs(edited.withWindow(window))).isTrue();

    assertThat(put(edited)).isCompleted();
    assertThat(stored().window()).isEqualTo(ScheduleWindow.ALWAYS);
  }

  private static Request decode(ClientProto.Request.Builder request) throws Exception {
    return ClientCodec.decodeCall(request.build().toByteArray()).request();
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
