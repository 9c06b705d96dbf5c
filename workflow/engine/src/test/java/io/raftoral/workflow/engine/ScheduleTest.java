package io.raftoral.workflow.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.OverlapPolicy;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunSummary;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.engine.cluster.EngineConfig;
import io.raftoral.workflow.wire.Answer;
import io.raftoral.workflow.wire.Request;
import io.raftoral.workflow.wire.Request.ChangeSchedule;
import io.raftoral.workflow.wire.Schedule;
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

  private int request;

  /** The expected revision that is sent with each change. */
  private String seen = "";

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

  private static Schedule timed(ScheduleTiming timing) {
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
    done(
        cluster,
        cluster
            .engine(cluster.leader())
            .requests()
            .execute(new Request.CreateSchedule(schedule, "r" + request++)));
  }

  private void change(TestCluster cluster, String id, ChangeSchedule.Kind kind) {
    change(cluster, id, kind, 0, 0);
  }

  private void change(
      TestCluster cluster, String id, ChangeSchedule.Kind kind, long fromMs, long toMs) {
    ChangeSchedule change = new ChangeSchedule(id, kind, fromMs, toMs, "r" + request++, seen);
    done(cluster, cluster.engine(cluster.leader()).requests().execute(change));
  }

  private static void done(TestCluster cluster, CompletableFuture<?> future) {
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
    return known(cluster).progress();
  }

  private static Schedule known(TestCluster cluster) {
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
    WorkflowType<Integer, Integer> fails =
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
    TestCluster three = TestCluster.of(3, config -> config, fails);
    three.elect(1);
    three.settle();
    three.announceAll();
    three.advance(5 * MINUTE - three.runtime.nowMs() % (5 * MINUTE) + 1);
    create(three, everyMinute(OverlapPolicy.SKIP, 1));

    three.advance(MINUTE);
    assertThat(progress(three).ends())
        .extracting(Schedule.End::status)
        .containsExactly(RunStatus.FAILED);
    assertThat(three.engine(1).status().failingSchedules()).as("once is no habit").isZero();
    three.advance(MINUTE);
    assertThat(three.engine(1).status().failingSchedules()).isEqualTo(1);
    assertThat(three.engine(2).status().failingSchedules()).as("it follows").isZero();

    three.elect(2);
    three.advance(2 * MINUTE);
    assertThat(three.engine(2).status().failingSchedules()).isEqualTo(1);
    three.advance(MINUTE);
    assertThat(three.engine(2).status().failingSchedules()).isZero();
    assertThat(progress(three).ends())
        .extracting(Schedule.End::status)
        .containsExactly(
            RunStatus.COMPLETED,
            RunStatus.FAILED,
            RunStatus.FAILED,
            RunStatus.FAILED,
            RunStatus.FAILED);
    three.advance(20 * MINUTE);
    assertThat(progress(three).ends()).hasSize(10);
    assertReplicasAgree(three);
  }

  @Test
  void scheduledRunsInheritHeadersOnceAllMembersSupportThem() {
    TestCluster three = cluster(3);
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
    assertThatThrownBy(() -> create(three, schedule))
        .hasMessageContaining("creating schedule \"s\" with headers");

    three.announceAll();
    create(three, schedule);
    assertThatThrownBy(() -> create(three, plain))
        .as("one without headers")
        .hasMessageContaining("already exists; replace it");
    three.advance(MINUTE);
    String run = runs(three).getFirst().workflowId();
    assertThat(three.describe(2, run).headers()).isEqualTo(schedule.headers());
    assertReplicasAgree(three);
  }

  @Test
  void aLeaderCrashNeverDuplicatesOrLosesAFireTime() {
    // Vary how many of the fire time's log entries survive the leader's crash.
    for (int kept = 0; kept <= 3; kept++) {
      for (boolean late : new boolean[] {false, true}) {
        TestCluster three = cluster(3);
        create(three, everyMinute(OverlapPolicy.SKIP, 1));
        three.runtime.pass(MINUTE);
        three.runtime.runUntilIdle();
        three.runLater();
        int uncommitted = three.uncommitted();
        three.crash(1);
        if (late) {
          three.runtime.pass(5_000);
        }
        three.elect(2, Math.min(kept, uncommitted));
        three.settle();
        three.advance(MINUTE / 2);

        assertThat(runs(three)).as("kept %s, late %s", kept, late).hasSize(1);
        assertThat(progress(three).started()).isEqualTo(1);
        three.restart(1);
        three.advance(MINUTE);
        assertThat(runs(three)).hasSize(2);
        assertReplicasAgree(three);
      }
    }
  }

  @Test
  void fireTimesMissedInAnOutageAreCaughtUpWithinLimits() {
    TestCluster three = cluster(3);
    create(three, everyMinute(OverlapPolicy.BUFFER_ALL, 1));
    three.engine(1).makeDurable();
    three.engine(2).makeDurable();
    three.engine(3).makeDurable();
    three.crashAll();
    three.runtime.pass(60 * MINUTE);
    three.restart(1);
    three.restart(2);
    three.restart(3);
    three.elect(3);
    three.advance(MINUTE / 2);

    assertThat(progress(three).started()).isBetween(10L, 11L);
    assertThat(progress(three).waiting()).isEmpty();
    assertThat(progress(three).skipped()).isEqualTo(1);
    assertReplicasAgree(three);
  }

  @Test
  void fireTimesOutsideTheCatchUpWindowAreCounted() {
    ScheduleTiming eachMinute = ScheduleTiming.cron("* * * * *", ZoneId.of("UTC"));
    for (ScheduleTiming timing : List.of(ScheduleTiming.every(Duration.ofMinutes(1)), eachMinute)) {
      TestCluster one = cluster(1);
      one.announceAll();
      create(one, timed(timing));
      one.engine(1).makeDurable();
      one.crashAll();
      one.runtime.pass(60 * MINUTE);
      one.restart(1);
      one.elect(1);
      one.advance(MINUTE / 2);

      assertThat(progress(one).started()).isEqualTo(10);
      assertThat(progress(one).skipped()).as("with %s", timing).isEqualTo(50);
    }
  }

  @Test
  void aScheduleFollowsTheRulesOfItsZoneWhenTheyChangeWhileItWaits() {
    // The schedule waits for 07:00 local time. The zone's rules change while the node is either up
    // or down.
    for (boolean down : new boolean[] {false, true}) {
      for (int hours : new int[] {1, 3}) {
        MutableTimeZone.INSTANCE.offset(2);
        TestCluster one = cluster(1);
        one.announceAll();
        create(one, timed(new ScheduleTiming.Cron("0 7 * * *", MutableTimeZone.ID)));
        long sevenMs = progress(one).nextMs();
        if (down) {
          one.engine(1).makeDurable();
          one.crashAll();
        }
        MutableTimeZone.INSTANCE.offset(hours);
        if (down) {
          one.restart(1);
          one.elect(1);
        }
        one.advance(24 * 60 * MINUTE);
        assertThat(runs(one))
            .extracting(RunSummary::workflowId)
            .containsExactly("s@" + Instant.ofEpochMilli(sevenMs + (2L - hours) * 60 * MINUTE));
      }
    }
  }

  @Test
  void aLeaderFiresSchedulesThatItReceivedInASnapshot() {
    TestCluster three = cluster(3);
    three.crash(3);
    create(three, everyMinute(OverlapPolicy.SKIP, 1));
    three.advance(MINUTE);
    three.restart(3);
    three.sendSnapshot(1, 3);
    three.elect(3);
    three.advance(MINUTE);
    assertThat(runs(three)).hasSize(2);
    assertReplicasAgree(three);
  }

  private List<String> overlapping(OverlapPolicy policy) {
    TestCluster three = cluster(3);
    create(three, everyMinute(policy, 150));
    three.advance(4 * MINUTE + 30_000);
    assertReplicasAgree(three);
    Schedule.Progress progress = progress(three);
    List<String> seen = new ArrayList<>();
    runs(three).forEach(run -> seen.add(run.status().name()));
    seen.add(progress.skipped() + " skipped, " + progress.waiting().size() + " wait");
    return seen;
  }

  @Test
  void overlappingRunsFollowTheOverlapPolicy() {
    assertThat(overlapping(OverlapPolicy.SKIP))
        .containsExactly("COMPLETED", "RUNNING", "2 skipped, 0 wait");
    assertThat(overlapping(OverlapPolicy.ALLOW))
        .containsExactly("COMPLETED", "COMPLETED", "RUNNING", "RUNNING", "0 skipped, 0 wait");
    assertThat(overlapping(OverlapPolicy.BUFFER_ONE))
        .containsExactly("COMPLETED", "RUNNING", "1 skipped, 1 wait");
    assertThat(overlapping(OverlapPolicy.BUFFER_ALL))
        .containsExactly("COMPLETED", "RUNNING", "0 skipped, 2 wait");
    assertThat(overlapping(OverlapPolicy.CANCEL_OTHER))
        .containsExactly("CANCELLED", "CANCELLED", "CANCELLED", "RUNNING", "0 skipped, 0 wait");
    assertThat(overlapping(OverlapPolicy.TERMINATE_OTHER))
        .containsExactly("TERMINATED", "TERMINATED", "TERMINATED", "RUNNING", "0 skipped, 0 wait");
  }

  @Test
  void aPausedScheduleStartsNothingAndABackfillRunsMissedTimesOnce() {
    TestCluster three = cluster(3);
    long fromMs = three.runtime.nowMs() - 1;
    create(three, everyMinute(OverlapPolicy.SKIP, 1));
    three.advance(MINUTE);
    change(three, "s", ChangeSchedule.Kind.PAUSE);
    three.advance(3 * MINUTE);
    assertThat(runs(three)).hasSize(1);

    change(three, "s", ChangeSchedule.Kind.RESUME);
    three.advance(MINUTE);
    assertThat(runs(three)).hasSize(2);

    long toMs = three.runtime.nowMs();
    change(three, "s", ChangeSchedule.Kind.BACKFILL, fromMs, toMs);
    change(three, "s", ChangeSchedule.Kind.BACKFILL, fromMs, toMs);
    three.advance(MINUTE / 2);
    assertThat(runs(three)).as("with the time before the first one").hasSize(6);
    assertThat(runs(three)).extracting(RunSummary::status).containsOnly(RunStatus.COMPLETED);
    assertReplicasAgree(three);
  }

  @Test
  void aTriggerStartsARunImmediatelyAndADeletedScheduleStartsNone() {
    TestCluster one = cluster(1);
    create(one, everyMinute(OverlapPolicy.SKIP, 1));
    long nowMs = one.runtime.nowMs();
    change(one, "s", ChangeSchedule.Kind.TRIGGER, nowMs, 0);
    change(one, "s", ChangeSchedule.Kind.TRIGGER, nowMs, 0);
    assertThat(runs(one)).as("one for both, which are the same").hasSize(1);
    change(one, "s", ChangeSchedule.Kind.DELETE);
    one.advance(5 * MINUTE);
    assertThat(runs(one)).hasSize(1);
    assertThat(one.engine(1).views().schedules()).isEmpty();
  }

  @Test
  void creationIsIdempotentAndRejectsAConflictingDefinition() {
    TestCluster one = cluster(1);
    create(one, everyMinute(OverlapPolicy.SKIP, 1));
    Schedule before = one.engine(1).views().schedule("s");
    create(one, everyMinute(OverlapPolicy.SKIP, 1));
    assertThat(one.engine(1).views().schedule("s")).isEqualTo(before);

    assertThat(refusal(() -> create(one, everyMinute(OverlapPolicy.ALLOW, 1))))
        .isEqualTo(RefusedException.Code.ID_IN_USE);
    assertThat(refusal(() -> change(one, "other", ChangeSchedule.Kind.PAUSE)))
        .isEqualTo(RefusedException.Code.UNKNOWN_WORKFLOW);
    assertThat(refusal(() -> change(one, "other", ChangeSchedule.Kind.TRIGGER)))
        .isEqualTo(RefusedException.Code.UNKNOWN_WORKFLOW);
  }

  private void put(TestCluster cluster, Schedule schedule) {
    done(
        cluster,
        cluster
            .engine(cluster.leader())
            .requests()
            .execute(new Request.CreateSchedule(schedule, "r" + request++, true, seen)));
  }

  @Test
  void putCreatesOrUpdatesAScheduleIdempotently() {
    TestCluster three = cluster(3);
    three.announceAll();
    long fromMs = three.runtime.nowMs() - 1;
    put(three, everyMinute(OverlapPolicy.SKIP, 1));
    three.advance(MINUTE);
    Schedule before = known(three);
    put(three, everyMinute(OverlapPolicy.SKIP, 1));
    assertThat(known(three)).isEqualTo(before);

    put(three, timed(ScheduleTiming.every(Duration.ofMinutes(10))));
    assertThat(progress(three).started()).as("goes on counting").isEqualTo(1);
    assertThat(known(three).createdMs()).isEqualTo(before.createdMs());
    three.advance(20 * MINUTE);
    assertThat(runs(three)).hasSize(3);
    assertThat(progress(three).nextMs() % (10 * MINUTE)).isZero();
    assertThat(runs(three).getFirst().workflowId())
        .isEqualTo("s@" + Instant.ofEpochMilli(fromMs + MINUTE));
    assertThat(refusal(() -> create(three, everyMinute(OverlapPolicy.SKIP, 1))))
        .isEqualTo(RefusedException.Code.ID_IN_USE);
    assertReplicasAgree(three);
  }

  /** Reads the schedule's revision, which later changes send as their expected revision. */
  private void readRevision(TestCluster cluster) {
    Answer answer = cluster.engine(cluster.leader()).views().answer(new Request.AskSchedules("s"));
    seen = ((Answer.Schedules) answer).schedules().getFirst().revision();
  }

  @Test
  void theSecondOfTwoConflictingUpdatesIsRejected() {
    TestCluster three = cluster(3);
    three.announceAll();
    create(three, everyMinute(OverlapPolicy.SKIP, 1));
    readRevision(three);
    three.advance(MINUTE);
    put(three, everyMinute(OverlapPolicy.SKIP, 2));
    put(three, everyMinute(OverlapPolicy.SKIP, 2));
    for (Runnable late :
        List.<Runnable>of(
            () -> put(three, everyMinute(OverlapPolicy.SKIP, 3)),
            () -> change(three, "s", ChangeSchedule.Kind.PAUSE),
            () -> change(three, "s", ChangeSchedule.Kind.TRIGGER, 7, 0),
            () -> change(three, "s", ChangeSchedule.Kind.DELETE))) {
      assertThat(refusal(late)).isEqualTo(RefusedException.Code.ID_IN_USE);
    }
    assertThat(new String(known(three).input(), StandardCharsets.UTF_8)).isEqualTo("2");
    readRevision(three);
    put(three, everyMinute(OverlapPolicy.SKIP, 3));
    assertThat(new String(known(three).input(), StandardCharsets.UTF_8)).isEqualTo("3");
    assertReplicasAgree(three);
  }

  @Test
  void aConflictingTriggerIsRejectedButARetryIsAccepted() {
    for (OverlapPolicy overlap : OverlapPolicy.values()) {
      TestCluster one = cluster(1);
      one.announceAll();
      seen = "";
      create(one, everyMinute(overlap, 50));
      change(one, "s", ChangeSchedule.Kind.TRIGGER, 5, 0);
      readRevision(one);
      change(one, "s", ChangeSchedule.Kind.TRIGGER, 7, 0);
      change(one, "s", ChangeSchedule.Kind.TRIGGER, 7, 0);
      assertThat(refusal(() -> change(one, "s", ChangeSchedule.Kind.TRIGGER, 8, 0)))
          .as("%s", overlap)
          .isEqualTo(RefusedException.Code.ID_IN_USE);
      change(one, "s", ChangeSchedule.Kind.PAUSE);
    }
  }

  @Test
  void anUpdateDoesNotRecreateADeletedSchedule() {
    TestCluster one = cluster(1);
    one.announceAll();
    create(one, everyMinute(OverlapPolicy.SKIP, 1));
    readRevision(one);
    change(one, "s", ChangeSchedule.Kind.DELETE);
    assertThat(refusal(() -> put(one, everyMinute(OverlapPolicy.SKIP, 2))))
        .isEqualTo(RefusedException.Code.ID_IN_USE);
    String former = seen;
    seen = "";
    one.advance(MINUTE);
    create(one, everyMinute(OverlapPolicy.SKIP, 1));
    readRevision(one);
    assertThat(seen).as("of another schedule that looks the same").isNotEqualTo(former);
  }

  @Test
  void aPausedScheduleStaysPausedWhenItIsPut() {
    TestCluster one = cluster(1);
    one.announceAll();
    create(one, everyMinute(OverlapPolicy.SKIP, 1));
    change(one, "s", ChangeSchedule.Kind.PAUSE);
    put(one, timed(ScheduleTiming.every(Duration.ofMinutes(2))));
    one.advance(5 * MINUTE);
    assertThat(runs(one)).isEmpty();
    change(one, "s", ChangeSchedule.Kind.RESUME);
    one.advance(4 * MINUTE);
    assertThat(runs(one)).hasSize(2);
  }

  @Test
  void replacingAScheduleKeepsDueAndBufferedFireTimes() {
    TestCluster one = cluster(1);
    one.announceAll();
    create(one, everyMinute(OverlapPolicy.BUFFER_ALL, 150));
    one.advance(2 * MINUTE);
    assertThat(progress(one).waiting()).hasSize(1);
    long dueMs = progress(one).nextMs();
    // A fire time is due, but the scheduler has not processed it yet.
    one.runtime.pass(MINUTE);
    put(one, timed(ScheduleTiming.every(Duration.ofDays(1))));
    one.advance(10 * MINUTE);
    assertThat(runs(one)).hasSize(3);
    assertThat(runs(one).getLast().workflowId()).isEqualTo("s@" + Instant.ofEpochMilli(dueMs));
    assertThat(runs(one)).extracting(RunSummary::status).containsOnly(RunStatus.COMPLETED);
  }

  @Test
  void changingTheWorkflowTypeUsesThatTypesVersion() {
    WorkflowType<Integer, Integer> other =
        WorkflowType.of("other", 7, Integer.class, Integer.class, (context, input) -> -input);
    for (OverlapPolicy overlap :
        new OverlapPolicy[] {OverlapPolicy.BUFFER_ALL, OverlapPolicy.SKIP}) {
      TestCluster one = TestCluster.of(1, SLEEPER, other);
      one.elect(1);
      one.settle();
      one.announceAll();
      create(one, everyMinute(overlap, 90));
      one.advance(2 * MINUTE);
      one.runtime.pass(MINUTE);
      Schedule minutely = everyMinute(overlap, 5);
      put(
          one,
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
      one.advance(5 * MINUTE);
      assertThat(runs(one).getLast().type()).isEqualTo("other");
      assertThat(runs(one))
          .filteredOn(run -> run.type().equals("other"))
          .hasSizeGreaterThan(4)
          .allMatch(run -> run.version() == 7);
      assertThat(runs(one)).extracting(RunSummary::status).containsOnly(RunStatus.COMPLETED);
    }
  }

  @Test
  void whileAMemberIsOlderAScheduleCanBePutButNotChanged() {
    TestCluster three = cluster(3);
    put(three, everyMinute(OverlapPolicy.SKIP, 1));
    put(three, everyMinute(OverlapPolicy.SKIP, 1));
    assertThatThrownBy(() -> put(three, everyMinute(OverlapPolicy.ALLOW, 1)))
        .hasMessageContaining(
            "changing schedule \"s\" needs every member of the cluster to run a newer release");
    three.announceAll();
    put(three, everyMinute(OverlapPolicy.ALLOW, 1));
    assertThat(known(three).overlap()).isEqualTo(OverlapPolicy.ALLOW);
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
    TestCluster three = TestCluster.of(3, daily);
    three.elect(1);
    three.settle();
    Schedule schedule = everyMinute(OverlapPolicy.BUFFER_ONE, 2);
    create(three, schedule);
    three.advance(10 * MINUTE);
    List<RunSummary> ended =
        runs(three).stream().filter(run -> run.status() == RunStatus.COMPLETED).toList();
    assertThat(ended).hasSizeGreaterThan(1);
    for (RunSummary run : ended) {
      String time = run.workflowId().substring("s@".length());
      assertThat(three.describe(2, run.workflowId()).result())
          .isEqualTo("\"" + time + " " + run.workflowId() + "\"");
    }
    three.submit("sleeper", "s@noon", "1");
    three.advance(2 * MINUTE);
    assertThat(three.describe(2, "s@noon").result())
        .as("started by a client")
        .isEqualTo("\"none s@noon\"");
    assertReplicasAgree(three);
  }

  private static RefusedException.Code refusal(Runnable request) {
    try {
      request.run();
    } catch (RefusedException refused) {
      return refused.code();
    }
    throw new AssertionError("it was not refused");
  }
}
