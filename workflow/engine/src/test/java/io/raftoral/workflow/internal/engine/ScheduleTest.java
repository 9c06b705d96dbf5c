package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.LimitExceededException;
import io.raftoral.workflow.OverlapPolicy;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunSummary;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.engine.cluster.EngineConfig;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.Request.ChangeSchedule;
import io.raftoral.workflow.internal.wire.Schedule;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

/** Each fire time of a schedule starts one run, even under node failures. */
class ScheduleTest {
  private static final long MINUTE = 60_000;

  /** Runs for the number of seconds in its input. */
  private static final WorkflowType<Integer, Integer> SLEEPER =
      WorkflowType.of(
          "sleeper",
          1,
          Integer.class,
          Integer.class,
          (context, seconds) -> {
            context.sleep(Duration.ofSeconds(seconds));
            return seconds;
          });

  private int nextRequestId;

  /** The expected revision that is sent with each change. */
  private String expectedRevision = "";

  private static TestCluster cluster(int nodes) {
    return cluster(nodes, config -> config);
  }

  private static TestCluster cluster(int nodes, UnaryOperator<EngineConfig> change) {
    TestCluster cluster = TestCluster.of(nodes, change, SLEEPER);
    cluster.elect(1);
    cluster.settle();
    // Times are the same in every test: just after a full minute.
    cluster.advance(MINUTE - cluster.runtime.nowMs() % MINUTE + 1);
    return cluster;
  }

  private static Schedule scheduleWith(ScheduleTiming timing) {
    Schedule every = everyMinute(OverlapPolicy.ALLOW, 1);
    return new Schedule(
        "s",
        "sleeper",
        every.input(),
        timing,
        every.overlap(),
        every.catchUpMs(),
        Map.of(),
        0,
        Schedule.Progress.NONE);
  }

  private static Schedule everyMinute(OverlapPolicy overlap, int seconds) {
    return new Schedule(
        "s",
        "sleeper",
        String.valueOf(seconds).getBytes(StandardCharsets.UTF_8),
        ScheduleTiming.every(Duration.ofMinutes(1)),
        overlap,
        10 * MINUTE,
        Map.of(),
        0,
        Schedule.Progress.NONE);
  }

  private void create(TestCluster cluster, Schedule schedule) {
    awaitSuccess(
        cluster,
        cluster
            .engine(cluster.leader())
            .requests()
            .execute(new Request.CreateSchedule(schedule, "r" + nextRequestId++)));
  }

  private void change(TestCluster cluster, String id, ChangeSchedule.Kind kind) {
    change(cluster, id, kind, 0, 0);
  }

  private void change(
      TestCluster cluster, String id, ChangeSchedule.Kind kind, long fromMs, long toMs) {
    ChangeSchedule change =
        new ChangeSchedule(id, kind, fromMs, toMs, "r" + nextRequestId++, expectedRevision);
    awaitSuccess(cluster, cluster.engine(cluster.leader()).requests().execute(change));
  }

  private static void awaitSuccess(TestCluster cluster, CompletableFuture<?> future) {
    cluster.settle();
    if (future.isCompletedExceptionally()) {
      throw (RuntimeException) future.exceptionNow();
    }
    assertThat(future).isDone();
  }

  private static List<RunSummary> runs(TestCluster cluster) {
    List<RunSummary> runs =
        new ArrayList<>(cluster.engine(cluster.leader()).views().list(RunFilter.ALL).runs());
    runs.sort(java.util.Comparator.comparing(RunSummary::workflowId));
    return runs;
  }

  private static Schedule.Progress progress(TestCluster cluster) {
    return storedSchedule(cluster).progress();
  }

  private static Schedule storedSchedule(TestCluster cluster) {
    return Objects.requireNonNull(cluster.engine(cluster.leader()).views().schedule("s"));
  }

  private static void assertReplicasAgree(TestCluster cluster) {
    assertThat(cluster.digests()).containsOnly(cluster.digests().getFirst());
  }

  @Test
  void eachFireTimeStartsARunOnOneNodeAndOnThree() {
    for (int nodes : new int[] {1, 3}) {
      TestCluster cluster = cluster(nodes);
      long fromMs = cluster.runtime.nowMs() - 1;
      create(cluster, everyMinute(OverlapPolicy.SKIP, 1));
      cluster.advance(3 * MINUTE);

      assertThat(runs(cluster))
          .extracting(RunSummary::workflowId)
          .containsExactly(
              "s@" + Instant.ofEpochMilli(fromMs + MINUTE),
              "s@" + Instant.ofEpochMilli(fromMs + 2 * MINUTE),
              "s@" + Instant.ofEpochMilli(fromMs + 3 * MINUTE));
      assertThat(runs(cluster)).extracting(RunSummary::status).contains(RunStatus.COMPLETED);
      assertThat(progress(cluster).nextMs()).isEqualTo(fromMs + 4 * MINUTE);
      assertReplicasAgree(cluster);
    }
  }

  @Test
  void aScheduleTracksRecentOutcomesAndTheLeaderCountsFailures() {
    WorkflowType<Integer, Integer> failingType =
        WorkflowType.of(
            "sleeper",
            1,
            Integer.class,
            Integer.class,
            (context, input) -> {
              if (context.dueTime().orElseThrow().toEpochMilli() % (5 * MINUTE) != 0) {
                throw new IllegalStateException("not now");
              }
              return input;
            });
    TestCluster cluster = TestCluster.of(3, config -> config, failingType);
    cluster.elect(1);
    cluster.settle();
    cluster.announceAll();
    cluster.advance(5 * MINUTE - cluster.runtime.nowMs() % (5 * MINUTE) + 1);
    create(cluster, everyMinute(OverlapPolicy.SKIP, 1));

    cluster.advance(MINUTE);
    assertThat(progress(cluster).ends())
        .extracting(Schedule.End::status)
        .containsExactly(RunStatus.FAILED);
    assertThat(cluster.engine(1).status().failingSchedules())
        .as("one failed run does not make a schedule failing")
        .isZero();
    cluster.advance(MINUTE);
    assertThat(cluster.engine(1).status().failingSchedules()).isEqualTo(1);
    assertThat(cluster.engine(2).status().failingSchedules())
        .as("a follower counts no failing schedules")
        .isZero();

    cluster.elect(2);
    cluster.advance(2 * MINUTE);
    assertThat(cluster.engine(2).status().failingSchedules()).isEqualTo(1);
    cluster.advance(MINUTE);
    assertThat(cluster.engine(2).status().failingSchedules()).isZero();
    assertThat(progress(cluster).ends())
        .extracting(Schedule.End::status)
        .containsExactly(
            RunStatus.COMPLETED,
            RunStatus.FAILED,
            RunStatus.FAILED,
            RunStatus.FAILED,
            RunStatus.FAILED);
    cluster.advance(20 * MINUTE);
    assertThat(progress(cluster).ends()).hasSize(10);
    assertReplicasAgree(cluster);
  }

  @Test
  void scheduledRunsInheritHeaders() {
    TestCluster cluster = cluster(3);
    Schedule plain = everyMinute(OverlapPolicy.SKIP, 1);
    Schedule schedule =
        new Schedule(
            "s",
            plain.type(),
            plain.input(),
            plain.timing(),
            plain.overlap(),
            plain.catchUpMs(),
            Map.of("tenant", "blue"),
            0,
            Schedule.Progress.NONE);

    create(cluster, schedule);
    assertThatThrownBy(() -> create(cluster, plain))
        .as("the same schedule without headers")
        .hasMessageContaining("already exists; replace it");
    cluster.advance(MINUTE);
    String run = runs(cluster).getFirst().workflowId();
    assertThat(cluster.describe(2, run).headers()).isEqualTo(schedule.headers());
    assertReplicasAgree(cluster);
  }

  @Test
  void aLeaderCrashNeverDuplicatesOrLosesAFireTime() {
    // Vary how many of the fire time's log entries survive the leader's crash.
    for (int kept = 0; kept <= 3; kept++) {
      for (boolean late : new boolean[] {false, true}) {
        TestCluster cluster = cluster(3);
        create(cluster, everyMinute(OverlapPolicy.SKIP, 1));
        cluster.runtime.pass(MINUTE);
        cluster.runtime.runUntilIdle();
        cluster.runLater();
        int uncommitted = cluster.uncommitted();
        cluster.crash(1);
        if (late) {
          cluster.runtime.pass(5_000);
        }
        cluster.elect(2, Math.min(kept, uncommitted));
        cluster.settle();
        cluster.advance(MINUTE / 2);

        assertThat(runs(cluster)).as("kept %s, late %s", kept, late).hasSize(1);
        assertThat(progress(cluster).started()).isEqualTo(1);
        cluster.restart(1);
        cluster.advance(MINUTE);
        assertThat(runs(cluster)).hasSize(2);
        assertReplicasAgree(cluster);
      }
    }
  }

  @Test
  void fireTimesMissedInAnOutageAreCaughtUpWithinLimits() {
    TestCluster cluster = cluster(3);
    create(cluster, everyMinute(OverlapPolicy.BUFFER_ALL, 1));
    cluster.engine(1).makeDurable();
    cluster.engine(2).makeDurable();
    cluster.engine(3).makeDurable();
    cluster.crashAll();
    cluster.runtime.pass(60 * MINUTE);
    cluster.restart(1);
    cluster.restart(2);
    cluster.restart(3);
    cluster.elect(3);
    cluster.advance(MINUTE / 2);

    assertThat(progress(cluster).started()).isBetween(10L, 11L);
    assertThat(progress(cluster).waiting()).isEmpty();
    assertThat(progress(cluster).skipped()).isEqualTo(50);
    assertReplicasAgree(cluster);
  }

  @Test
  void fireTimesOutsideTheCatchUpWindowAreCounted() {
    ScheduleTiming eachMinute = ScheduleTiming.cron("* * * * *", ZoneId.of("UTC"));
    for (ScheduleTiming timing : List.of(ScheduleTiming.every(Duration.ofMinutes(1)), eachMinute)) {
      TestCluster singleNode = cluster(1);
      singleNode.announceAll();
      create(singleNode, scheduleWith(timing));
      singleNode.engine(1).makeDurable();
      singleNode.crashAll();
      singleNode.runtime.pass(60 * MINUTE);
      singleNode.restart(1);
      singleNode.elect(1);
      singleNode.advance(MINUTE / 2);

      assertThat(progress(singleNode).started()).isEqualTo(10);
      assertThat(progress(singleNode).skipped()).as("with %s", timing).isEqualTo(50);
    }
  }

  @Test
  void aScheduleFollowsTheRulesOfItsZoneWhenTheyChangeWhileItWaits() {
    // The schedule waits for 07:00 local time. The zone's rules change while the node is either up
    // or down.
    for (boolean down : new boolean[] {false, true}) {
      for (int hours : new int[] {1, 3}) {
        MutableTimeZone.INSTANCE.offset(2);
        TestCluster singleNode = cluster(1);
        singleNode.announceAll();
        create(singleNode, scheduleWith(new ScheduleTiming.Cron("0 7 * * *", MutableTimeZone.ID)));
        long sevenMs = progress(singleNode).nextMs();
        if (down) {
          singleNode.engine(1).makeDurable();
          singleNode.crashAll();
        }
        MutableTimeZone.INSTANCE.offset(hours);
        if (down) {
          singleNode.restart(1);
          singleNode.elect(1);
        }
        singleNode.advance(24 * 60 * MINUTE);
        assertThat(runs(singleNode))
            .extracting(RunSummary::workflowId)
            .containsExactly("s@" + Instant.ofEpochMilli(sevenMs + (2L - hours) * 60 * MINUTE));
      }
    }
  }

  @Test
  void aLeaderFiresSchedulesThatItReceivedInASnapshot() {
    TestCluster cluster = cluster(3);
    cluster.crash(3);
    create(cluster, everyMinute(OverlapPolicy.SKIP, 1));
    cluster.advance(MINUTE);
    cluster.restart(3);
    cluster.sendSnapshot(1, 3);
    cluster.elect(3);
    cluster.advance(MINUTE);
    assertThat(runs(cluster)).hasSize(2);
    assertReplicasAgree(cluster);
  }

  private List<String> runWithOverlap(OverlapPolicy policy) {
    TestCluster cluster = cluster(3);
    create(cluster, everyMinute(policy, 150));
    cluster.advance(4 * MINUTE + 30_000);
    assertReplicasAgree(cluster);
    Schedule.Progress progress = progress(cluster);
    List<String> summary = new ArrayList<>();
    runs(cluster).forEach(run -> summary.add(run.status().name()));
    summary.add(progress.skipped() + " skipped, " + progress.waiting().size() + " wait");
    return summary;
  }

  @Test
  void overlappingRunsFollowTheOverlapPolicy() {
    assertThat(runWithOverlap(OverlapPolicy.SKIP))
        .containsExactly("COMPLETED", "RUNNING", "2 skipped, 0 wait");
    assertThat(runWithOverlap(OverlapPolicy.ALLOW))
        .containsExactly("COMPLETED", "COMPLETED", "RUNNING", "RUNNING", "0 skipped, 0 wait");
    assertThat(runWithOverlap(OverlapPolicy.BUFFER_ONE))
        .containsExactly("COMPLETED", "RUNNING", "1 skipped, 1 wait");
    assertThat(runWithOverlap(OverlapPolicy.BUFFER_ALL))
        .containsExactly("COMPLETED", "RUNNING", "0 skipped, 2 wait");
    assertThat(runWithOverlap(OverlapPolicy.CANCEL_OTHER))
        .containsExactly("CANCELLED", "CANCELLED", "CANCELLED", "RUNNING", "0 skipped, 0 wait");
    assertThat(runWithOverlap(OverlapPolicy.TERMINATE_OTHER))
        .containsExactly("TERMINATED", "TERMINATED", "TERMINATED", "RUNNING", "0 skipped, 0 wait");
  }

  @Test
  void aPausedScheduleStartsNothingAndABackfillRunsMissedTimesOnce() {
    TestCluster cluster = cluster(3);
    long fromMs = cluster.runtime.nowMs() - 1;
    create(cluster, everyMinute(OverlapPolicy.SKIP, 1));
    cluster.advance(MINUTE);
    change(cluster, "s", ChangeSchedule.Kind.PAUSE);
    cluster.advance(3 * MINUTE);
    assertThat(runs(cluster)).hasSize(1);

    change(cluster, "s", ChangeSchedule.Kind.RESUME);
    cluster.advance(MINUTE);
    assertThat(runs(cluster)).hasSize(2);

    long toMs = cluster.runtime.nowMs();
    change(cluster, "s", ChangeSchedule.Kind.BACKFILL, fromMs, toMs);
    change(cluster, "s", ChangeSchedule.Kind.BACKFILL, fromMs, toMs);
    cluster.advance(MINUTE / 2);
    assertThat(runs(cluster))
        .as("runs, including the fire time just before the schedule was created")
        .hasSize(6);
    assertThat(runs(cluster)).extracting(RunSummary::status).containsOnly(RunStatus.COMPLETED);
    assertReplicasAgree(cluster);
  }

  @Test
  void aTriggerStartsARunImmediatelyAndADeletedScheduleStartsNone() {
    TestCluster singleNode = cluster(1);
    create(singleNode, everyMinute(OverlapPolicy.SKIP, 1));
    long nowMs = singleNode.runtime.nowMs();
    change(singleNode, "s", ChangeSchedule.Kind.TRIGGER, nowMs, 0);
    change(singleNode, "s", ChangeSchedule.Kind.TRIGGER, nowMs, 0);
    assertThat(runs(singleNode)).as("two identical triggers start one run").hasSize(1);
    change(singleNode, "s", ChangeSchedule.Kind.DELETE);
    singleNode.advance(5 * MINUTE);
    assertThat(runs(singleNode)).hasSize(1);
    assertThat(singleNode.engine(1).views().schedules()).isEmpty();
  }

  @Test
  void creationIsIdempotentAndRejectsAConflictingDefinition() {
    TestCluster singleNode = cluster(1);
    create(singleNode, everyMinute(OverlapPolicy.SKIP, 1));
    Schedule before = singleNode.engine(1).views().schedule("s");
    create(singleNode, everyMinute(OverlapPolicy.SKIP, 1));
    assertThat(singleNode.engine(1).views().schedule("s")).isEqualTo(before);

    assertThat(refusalCode(() -> create(singleNode, everyMinute(OverlapPolicy.ALLOW, 1))))
        .isEqualTo(RefusedException.Code.ID_IN_USE);
    assertThat(refusalCode(() -> change(singleNode, "other", ChangeSchedule.Kind.PAUSE)))
        .isEqualTo(RefusedException.Code.UNKNOWN_WORKFLOW);
    assertThat(refusalCode(() -> change(singleNode, "other", ChangeSchedule.Kind.TRIGGER)))
        .isEqualTo(RefusedException.Code.UNKNOWN_WORKFLOW);
  }

  private void put(TestCluster cluster, Schedule schedule) {
    awaitSuccess(
        cluster,
        cluster
            .engine(cluster.leader())
            .requests()
            .execute(
                new Request.CreateSchedule(
                    schedule, "r" + nextRequestId++, true, expectedRevision)));
  }

  @Test
  void putCreatesOrUpdatesAScheduleIdempotently() {
    TestCluster cluster = cluster(3);
    cluster.announceAll();
    long fromMs = cluster.runtime.nowMs() - 1;
    put(cluster, everyMinute(OverlapPolicy.SKIP, 1));
    cluster.advance(MINUTE);
    Schedule before = storedSchedule(cluster);
    put(cluster, everyMinute(OverlapPolicy.SKIP, 1));
    assertThat(storedSchedule(cluster)).isEqualTo(before);

    put(cluster, scheduleWith(ScheduleTiming.every(Duration.ofMinutes(10))));
    assertThat(progress(cluster).started())
        .as("an update keeps the count of started runs")
        .isEqualTo(1);
    assertThat(storedSchedule(cluster).createdMs()).isEqualTo(before.createdMs());
    cluster.advance(20 * MINUTE);
    assertThat(runs(cluster)).hasSize(3);
    assertThat(progress(cluster).nextMs() % (10 * MINUTE)).isZero();
    assertThat(runs(cluster).getFirst().workflowId())
        .isEqualTo("s@" + Instant.ofEpochMilli(fromMs + MINUTE));
    assertThat(refusalCode(() -> create(cluster, everyMinute(OverlapPolicy.SKIP, 1))))
        .isEqualTo(RefusedException.Code.ID_IN_USE);
    assertReplicasAgree(cluster);
  }

  /** Reads the schedule's revision, which later changes send as their expected revision. */
  private void readRevision(TestCluster cluster) {
    Answer answer = cluster.engine(cluster.leader()).views().answer(new Request.AskSchedules("s"));
    expectedRevision = ((Answer.Schedules) answer).schedules().getFirst().revision();
  }

  @Test
  void theSecondOfTwoConflictingUpdatesIsRejected() {
    TestCluster cluster = cluster(3);
    cluster.announceAll();
    create(cluster, everyMinute(OverlapPolicy.SKIP, 1));
    readRevision(cluster);
    cluster.advance(MINUTE);
    put(cluster, everyMinute(OverlapPolicy.SKIP, 2));
    put(cluster, everyMinute(OverlapPolicy.SKIP, 2));
    for (Runnable late :
        List.<Runnable>of(
            () -> put(cluster, everyMinute(OverlapPolicy.SKIP, 3)),
            () -> change(cluster, "s", ChangeSchedule.Kind.PAUSE),
            () -> change(cluster, "s", ChangeSchedule.Kind.TRIGGER, 7, 0),
            () -> change(cluster, "s", ChangeSchedule.Kind.DELETE))) {
      assertThat(refusalCode(late)).isEqualTo(RefusedException.Code.ID_IN_USE);
    }
    assertThat(new String(storedSchedule(cluster).input(), StandardCharsets.UTF_8)).isEqualTo("2");
    readRevision(cluster);
    put(cluster, everyMinute(OverlapPolicy.SKIP, 3));
    assertThat(new String(storedSchedule(cluster).input(), StandardCharsets.UTF_8)).isEqualTo("3");
    assertReplicasAgree(cluster);
  }

  @Test
  void aConflictingTriggerIsRejectedButARetryIsAccepted() {
    for (OverlapPolicy overlap : OverlapPolicy.values()) {
      TestCluster singleNode = cluster(1);
      singleNode.announceAll();
      expectedRevision = "";
      create(singleNode, everyMinute(overlap, 50));
      change(singleNode, "s", ChangeSchedule.Kind.TRIGGER, 5, 0);
      readRevision(singleNode);
      trigger(singleNode, "retried", 7);
      trigger(singleNode, "retried", 7);
      assertThat(refusalCode(() -> trigger(singleNode, "simultaneous", 7)))
          .isEqualTo(RefusedException.Code.ID_IN_USE);
      assertThat(refusalCode(() -> change(singleNode, "s", ChangeSchedule.Kind.TRIGGER, 8, 0)))
          .as("%s", overlap)
          .isEqualTo(RefusedException.Code.ID_IN_USE);
      change(singleNode, "s", ChangeSchedule.Kind.PAUSE);
    }
  }

  @Test
  void anUpdateDoesNotRecreateADeletedSchedule() {
    TestCluster singleNode = cluster(1);
    singleNode.announceAll();
    create(singleNode, everyMinute(OverlapPolicy.SKIP, 1));
    readRevision(singleNode);
    change(singleNode, "s", ChangeSchedule.Kind.DELETE);
    assertThat(refusalCode(() -> put(singleNode, everyMinute(OverlapPolicy.SKIP, 2))))
        .isEqualTo(RefusedException.Code.ID_IN_USE);
    String oldRevision = expectedRevision;
    expectedRevision = "";
    singleNode.advance(MINUTE);
    create(singleNode, everyMinute(OverlapPolicy.SKIP, 1));
    readRevision(singleNode);
    assertThat(expectedRevision)
        .as("the revision of a recreated schedule")
        .isNotEqualTo(oldRevision);
  }

  @Test
  void aPausedScheduleStaysPausedWhenItIsPut() {
    TestCluster singleNode = cluster(1);
    singleNode.announceAll();
    create(singleNode, everyMinute(OverlapPolicy.SKIP, 1));
    change(singleNode, "s", ChangeSchedule.Kind.PAUSE);
    put(singleNode, scheduleWith(ScheduleTiming.every(Duration.ofMinutes(2))));
    singleNode.advance(5 * MINUTE);
    assertThat(runs(singleNode)).isEmpty();
    change(singleNode, "s", ChangeSchedule.Kind.RESUME);
    singleNode.advance(4 * MINUTE);
    assertThat(runs(singleNode)).hasSize(2);
  }

  @Test
  void replacingAScheduleKeepsDueAndBufferedFireTimes() {
    TestCluster singleNode = cluster(1);
    singleNode.announceAll();
    create(singleNode, everyMinute(OverlapPolicy.BUFFER_ALL, 150));
    singleNode.advance(2 * MINUTE);
    assertThat(progress(singleNode).waiting()).hasSize(1);
    long dueMs = progress(singleNode).nextMs();
    // A fire time is due, but the scheduler has not processed it yet.
    singleNode.runtime.pass(MINUTE);
    put(singleNode, scheduleWith(ScheduleTiming.every(Duration.ofDays(1))));
    singleNode.advance(10 * MINUTE);
    assertThat(runs(singleNode)).hasSize(3);
    assertThat(runs(singleNode).getLast().workflowId())
        .isEqualTo("s@" + Instant.ofEpochMilli(dueMs));
    assertThat(runs(singleNode)).extracting(RunSummary::status).containsOnly(RunStatus.COMPLETED);
  }

  @Test
  void changingTheWorkflowTypeUsesThatTypesVersion() {
    WorkflowType<Integer, Integer> other =
        WorkflowType.of("other", 7, Integer.class, Integer.class, (context, input) -> -input);
    for (OverlapPolicy overlap :
        new OverlapPolicy[] {OverlapPolicy.BUFFER_ALL, OverlapPolicy.SKIP}) {
      TestCluster singleNode = TestCluster.of(1, SLEEPER, other);
      singleNode.elect(1);
      singleNode.settle();
      singleNode.announceAll();
      create(singleNode, everyMinute(overlap, 90));
      singleNode.advance(2 * MINUTE);
      singleNode.runtime.pass(MINUTE);
      Schedule minutely = everyMinute(overlap, 5);
      put(
          singleNode,
          new Schedule(
              "s",
              "other",
              minutely.input(),
              minutely.timing(),
              overlap,
              minutely.catchUpMs(),
              Map.of(),
              0,
              Schedule.Progress.NONE));
      singleNode.advance(5 * MINUTE);
      assertThat(runs(singleNode).getLast().type()).isEqualTo("other");
      assertThat(runs(singleNode))
          .filteredOn(run -> run.type().equals("other"))
          .hasSizeGreaterThan(4)
          .allMatch(run -> run.version() == 7);
      assertThat(runs(singleNode)).extracting(RunSummary::status).containsOnly(RunStatus.COMPLETED);
    }
  }

  @Test
  void aLateRunKnowsItsScheduledTime() {
    WorkflowType<Integer, String> daily =
        WorkflowType.of(
            "sleeper",
            1,
            Integer.class,
            String.class,
            (context, more) -> {
              context.sleep(Duration.ofSeconds(90));
              return more > 1
                  ? context.continueAsNew(more - 1)
                  : context.dueTime().map(Instant::toString).orElse("none")
                      + " "
                      + context.workflowId();
            });
    TestCluster cluster = TestCluster.of(3, daily);
    cluster.elect(1);
    cluster.settle();
    Schedule schedule = everyMinute(OverlapPolicy.BUFFER_ONE, 2);
    create(cluster, schedule);
    cluster.advance(10 * MINUTE);
    List<RunSummary> ended =
        runs(cluster).stream().filter(run -> run.status() == RunStatus.COMPLETED).toList();
    assertThat(ended).hasSizeGreaterThan(1);
    for (RunSummary run : ended) {
      String time = run.workflowId().substring("s@".length());
      assertThat(cluster.describe(2, run.workflowId()).result())
          .isEqualTo("\"" + time + " " + run.workflowId() + "\"");
    }
    cluster.submit("sleeper", "s@noon", "1");
    cluster.advance(2 * MINUTE);
    assertThat(cluster.describe(2, "s@noon").result())
        .as("started by a client")
        .isEqualTo("\"none s@noon\"");
    assertReplicasAgree(cluster);
  }

  private static RefusedException.Code refusalCode(Runnable nextRequestId) {
    try {
      nextRequestId.run();
    } catch (RefusedException refused) {
      return refused.code();
    }
    throw new AssertionError("it was not refused");
  }

  @Test
  void aFailedScanIsRetried() {
    TestCluster cluster = cluster(1);
    ScanFaults faults = new ScanFaults(cluster);
    create(cluster, everyMinute(OverlapPolicy.SKIP, 1));
    cluster.advance(MINUTE - 2_000);

    faults.failFor(5_000);
    assertThat(runs(cluster)).isEmpty();
    cluster.advance(2_000);
    assertThat(runs(cluster)).hasSize(1);
  }

  @Test
  void aBackfillLeavesFutureDueTimesToTheSchedule() {
    TestCluster cluster = cluster(1);
    create(cluster, everyMinute(OverlapPolicy.ALLOW, 1));
    long nowMs = cluster.runtime.nowMs();
    change(cluster, "s", ChangeSchedule.Kind.BACKFILL, nowMs - 2 * MINUTE, nowMs + 5 * MINUTE);
    assertThat(runs(cluster)).hasSize(2);

    cluster.advance(2 * MINUTE);
    assertThat(runs(cluster)).hasSize(4);
  }

  @Test
  void aBackfillIsBufferedCompletelyOrRefused() {
    TestCluster cluster = cluster(3);
    cluster.announceAll();
    create(cluster, everyMinute(OverlapPolicy.SKIP, 3_600));
    for (int i = 0; i < 2; i++) {
      change(cluster, "s", ChangeSchedule.Kind.BACKFILL, 0, 1_000 * MINUTE);
      assertThat(progress(cluster).waiting()).hasSize(999);
    }
    Schedule before = storedSchedule(cluster);

    assertThatThrownBy(() ->
            change(cluster, "s", ChangeSchedule.Kind.BACKFILL, 1_000 * MINUTE, 1_002 * MINUTE))
        .isInstanceOf(LimitExceededException.class)
        .hasMessageContaining("started no run");
    assertThat(storedSchedule(cluster)).isEqualTo(before);

    change(cluster, "s", ChangeSchedule.Kind.BACKFILL, 500 * MINUTE, 1_001 * MINUTE);
    assertThatThrownBy(() -> change(cluster, "s", ChangeSchedule.Kind.TRIGGER, 7, 0))
        .isInstanceOf(LimitExceededException.class);
    assertThat(progress(cluster).waiting()).hasSize(1_000).doesNotHaveDuplicates();
    assertThat(progress(cluster).skipped()).isZero();
    assertReplicasAgree(cluster);
  }

  private void trigger(TestCluster cluster, String requestId, long atMs) {
    awaitSuccess(
        cluster,
        cluster
            .engine(cluster.leader())
            .requests()
            .execute(
                new ChangeSchedule(
                    "s", ChangeSchedule.Kind.TRIGGER, atMs, 0, requestId, expectedRevision)));
  }

  @Test
  void simultaneousTriggersAndADueTimeStartOneRunEach() {
    for (OverlapPolicy overlap : List.of(OverlapPolicy.ALLOW, OverlapPolicy.BUFFER_ALL)) {
      TestCluster cluster = cluster(1);
      cluster.announceAll();
      create(cluster, everyMinute(overlap, 3_600));
      long dueMs = progress(cluster).nextMs();
      for (int i = 0; i < 12; i++) {
        trigger(cluster, "t" + i % 6, dueMs - i % 3);
      }
      cluster.advance(dueMs - cluster.runtime.nowMs() + 1_000);
      trigger(cluster, "late", dueMs);

      assertThat(progress(cluster).waiting()).doesNotHaveDuplicates();
      assertThat(progress(cluster).started() + progress(cluster).waiting().size()).isEqualTo(8);
    }
  }

  /** As in release 0.7.0, a client's own retry is recognized by its time. */
  @Test
  void aRetriedTriggerStartsNoRunEvenIfItsRequestIdIsForgotten() {
    TestCluster cluster = cluster(1);
    cluster.announceAll();
    create(cluster, everyMinute(OverlapPolicy.SKIP, 3_600));
    List.of("a", "b").forEach(id -> trigger(cluster, id, 5));
    for (int i = 0; i < 100; i++) {
      trigger(cluster, "t" + i, 100 + i);
    }
    List<Long> waiting = progress(cluster).waiting();

    List.of("a", "b").forEach(id -> trigger(cluster, id, 5));

    assertThat(progress(cluster).waiting()).isEqualTo(waiting);
  }

  @Test
  void aScheduleRemembersTheRequestIdsOfItsLastHundredTriggers() {
    TestCluster cluster = cluster(3);
    cluster.announceAll();
    create(cluster, everyMinute(OverlapPolicy.SKIP, 3_600));
    String firstRevision = storedSchedule(cluster).seen().revision();
    for (int i = 0; i <= 100; i++) {
      trigger(cluster, "t" + i, i);
    }
    cluster.elect(2);
    cluster.settle();

    trigger(cluster, "t1", 200);
    expectedRevision = firstRevision;
    trigger(cluster, "t100", 201);
    expectedRevision = "";
    assertThat(progress(cluster).waiting()).hasSize(100);
    trigger(cluster, "t0", 202);
    assertThat(progress(cluster).waiting()).hasSize(101);

    change(cluster, "s", ChangeSchedule.Kind.DELETE);
    create(cluster, everyMinute(OverlapPolicy.SKIP, 1));
    trigger(cluster, "t0", 203);
    assertThat(progress(cluster).started()).isOne();
    assertReplicasAgree(cluster);
  }

  @Test
  void aDueTimeWhoseRunStartedEarlyEndsNoRun() {
    for (OverlapPolicy overlap : OverlapPolicy.values()) {
      TestCluster cluster = cluster(1);
      cluster.announceAll();
      create(cluster, everyMinute(overlap, 90));
      long dueMs = progress(cluster).nextMs();
      change(cluster, "s", ChangeSchedule.Kind.BACKFILL, dueMs, dueMs + 1);

      cluster.advance(100_000);

      assertThat(runs(cluster))
          .as("%s", overlap)
          .extracting(RunSummary::status)
          .containsExactly(RunStatus.COMPLETED);
    }
  }

  @Test
  void schedulesOfARemovedTypeDoNotHoldUpTheOthers() {
    WorkflowType<Integer, Integer> removed =
        WorkflowType.of("removed", 1, Integer.class, Integer.class, (_, input) -> input);
    TestCluster cluster = TestCluster.of(1, SLEEPER, removed);
    cluster.elect(1);
    cluster.settle();
    cluster.announceAll();
    Schedule kept = everyMinute(OverlapPolicy.ALLOW, 1);
    for (int i = 0; i < 1_000; i++) {
      Schedule schedule =
          new Schedule(
              "r" + i,
              "removed",
              kept.input(),
              kept.timing(),
              kept.overlap(),
              kept.catchUpMs(),
              Map.of(),
              0,
              Schedule.Progress.NONE);
      var _ =
          cluster.engine(1).requests().execute(new Request.CreateSchedule(schedule, "create" + i));
    }
    create(cluster, kept);
    cluster.crash(1);
    cluster.node(1).registered = List.of(SLEEPER);
    cluster.restart(1);
    cluster.elect(1);
    cluster.settle();
    cluster.announceAll();

    cluster.advance(progress(cluster).nextMs() - cluster.runtime.nowMs() + 3_000);

    assertThat(cluster.engine(1).views().schedule("r999")).isNotNull();
    assertThat(progress(cluster).started()).isEqualTo(1);
  }

  @Test
  void aBackfillThatBeginsInTheFutureStartsItsRunsEarly() {
    TestCluster cluster = cluster(1);
    create(cluster, everyMinute(OverlapPolicy.ALLOW, 1));
    long nowMs = cluster.runtime.nowMs();
    change(cluster, "s", ChangeSchedule.Kind.BACKFILL, nowMs + MINUTE, nowMs + 3 * MINUTE);
    assertThat(runs(cluster)).hasSize(2);
  }
}
