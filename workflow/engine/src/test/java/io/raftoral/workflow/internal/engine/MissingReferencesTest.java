package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.OverlapPolicy;
import io.raftoral.workflow.ParentClosePolicy;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.Request.ChangeQueue.Kind;
import io.raftoral.workflow.internal.wire.Schedule;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/**
 * A reference to something that does not exist is reported with that thing's name.
 *
 * <p>{@link Scenarios#make} injects a leader crash, a full restart or a snapshot installation.
 */
class MissingReferencesTest extends QueueScenarios {
  private static final QueueEntry QUEUE = QueueEntry.in("payments");
  private static final QueueEntry MISSPELLED = QueueEntry.in("paymnets");
  private static final WorkflowType<String, String> UNREGISTERED =
      WorkflowType.of("unregistered", 1, String.class, String.class, (context, input) -> input);

  private TestCluster withQueue() {
    TestCluster testCluster =
        three(
            type((context, input) ->
                switch (input) {
                  case "child queue" ->
                      context
                          .startChild(CHILD, "c", "in", ParentClosePolicy.TERMINATE, MISSPELLED)
                          .result();
                  case "child type" -> context.startChild(UNREGISTERED, "c", "in").result();
                  case "child id" -> context.child("stranger", String.class).result();
                  default -> input;
                }),
            CHILD);
    putQueue(testCluster, QUEUE.queue(), QueueLimits.NONE);
    return testCluster;
  }

  private Request.CreateSchedule putSchedule(String type, QueueEntry entry) {
    Schedule schedule =
        new Schedule(
            "nightly",
            type,
            json("\"in\""),
            ScheduleTiming.every(Duration.ofSeconds(1)),
            OverlapPolicy.SKIP,
            60_000,
            Map.of(),
            0,
            Schedule.Progress.NONE);
    return new Request.CreateSchedule(schedule.withQueue(entry), requestId(), true, "");
  }

  private static Schedule schedule(TestCluster testCluster) {
    return Objects.requireNonNull(testCluster.engine(1).views().schedule("nightly"));
  }

  private static void assertRefused(
      TestCluster testCluster, Request.Command command, String... names) {
    CompletableFuture<?> answer = send(testCluster, command);
    assertThat(answer).as(command.shown()).isCompletedExceptionally();
    assertThat(answer.exceptionNow())
        .isInstanceOf(RefusedException.class)
        .hasMessageContainingAll(names);
  }

  @Test
  void aScheduleWithAMisspelledQueueIsNeitherCreatedNorChanged() {
    TestCluster testCluster = withQueue();
    assertRefused(
        testCluster,
        putSchedule("w", MISSPELLED),
        "schedule \"nightly\"",
        "no queue",
        "\"paymnets\"");
    assertThat(testCluster.engine(1).views().schedules()).isEmpty();

    accepted(testCluster, putSchedule("w", QUEUE));
    assertRefused(testCluster, putSchedule("w", MISSPELLED), "\"paymnets\"");
    assertThat(schedule(testCluster).queue()).isEqualTo(QUEUE);
    assertReplicasAgree(testCluster);
  }

  @Test
  void aScheduleWhoseQueueIsDeletedCountsAsFailingUntilTheQueueIsBack() {
    TestCluster testCluster = withQueue();
    accepted(testCluster, putSchedule("w", QUEUE));
    changeQueue(testCluster, QUEUE.queue(), Kind.DELETE);
    testCluster.advance(1_500);
    assertThat(testCluster.engine(1).status().failingSchedules()).isOne();
    make(Trouble.LEADER_CRASHES, testCluster);
    assertThat(testCluster.engine(testCluster.leader()).status().failingSchedules())
        .as("on the next leader")
        .isOne();

    putQueue(testCluster, QUEUE.queue(), QueueLimits.NONE);
    testCluster.advance(1_500);
    assertThat(testCluster.engine(testCluster.leader()).status().failingSchedules()).isZero();
    assertThat(schedule(testCluster).progress().started()).isPositive();
  }

  @Test
  void aTriggerOrBackfillIsRefusedIfTheQueueWasDeleted() {
    TestCluster testCluster = withQueue();
    accepted(testCluster, putSchedule("w", QUEUE));
    changeQueue(testCluster, QUEUE.queue(), Kind.DELETE);
    long nowMs = schedule(testCluster).createdMs();
    for (Request.ChangeSchedule.Kind kind :
        new Request.ChangeSchedule.Kind[] {
          Request.ChangeSchedule.Kind.TRIGGER, Request.ChangeSchedule.Kind.BACKFILL
        }) {
      assertRefused(
          testCluster,
          new Request.ChangeSchedule("nightly", kind, nowMs - 5_000, nowMs, requestId(), ""),
          "\"nightly\"",
          "\"payments\"");
    }
  }

  @Test
  void aStartNamesTheQueueThatRefusesIt() {
    TestCluster testCluster = withQueue();
    assertRefused(
        testCluster, start("a", "in", MISSPELLED), "workflow \"a\"", "no queue", "\"paymnets\"");
    putQueue(testCluster, QUEUE.queue(), QueueLimits.NONE.withWaiting(2));
    changeQueue(testCluster, QUEUE.queue(), Kind.PAUSE);
    accepted(testCluster, start("b", "in", QUEUE.withDeduplicationKey("d")));
    assertRefused(
        testCluster,
        start("c", "in", QUEUE.withDeduplicationKey("d")),
        "\"payments\"",
        "deduplication key");
    accepted(testCluster, start("d", "in", QUEUE));
    assertRefused(testCluster, start("e", "in", QUEUE), "\"payments\" is full");
    changeQueue(testCluster, QUEUE.queue(), Kind.DRAIN);
    assertRefused(
        testCluster, start("f", "in", QUEUE), "\"payments\" is draining and accepts no new runs");
  }

  @Test
  void aFinishedRunIsNotRestartedOutsideItsDeletedQueue() {
    TestCluster testCluster = withQueue();
    accepted(testCluster, start("a", "in", QUEUE));
    changeQueue(testCluster, QUEUE.queue(), Kind.DELETE);
    assertRefused(
        testCluster, new Request.Restart("a", 0, 0, requestId()), "no queue \"payments\"");
    putQueue(testCluster, QUEUE.queue(), QueueLimits.NONE);
    accepted(testCluster, new Request.Restart("a", 0, 0, requestId()));
  }

  @Test
  void requestsNameTheMissingTypeVersionWorkflowScheduleOrQueue() {
    TestCluster testCluster = withQueue();
    accepted(testCluster, start("a", "in", null));
    assertRefused(
        testCluster,
        new Request.Start("typo", 0, "b", json("\"in\""), Request.Start.NO_TIMEOUT, Map.of()),
        "type typo");
    assertRefused(testCluster, putSchedule("typo", QUEUE), "type typo");
    assertRefused(testCluster, new Request.Restart("a", 0, 7, requestId()), "version 7");
    assertRefused(testCluster, new Request.Restart("typo", 0, 0, requestId()), "\"typo\"");
    assertRefused(
        testCluster, new Request.Signal("typo", requestId(), "go", json("1"), false), "\"typo\"");
    assertRefused(testCluster, new Request.Cancel("typo", requestId(), "", false), "\"typo\"");
    assertRefused(
        testCluster,
        new Request.ChangeSchedule("typo", Request.ChangeSchedule.Kind.PAUSE, requestId()),
        "\"typo\"");
    assertRefused(
        testCluster, new Request.ChangeQueue("typo", Kind.PAUSE, requestId()), "\"typo\"");
  }

  @Test
  void aParentIsToldTheMissingQueueTypeOrChild() {
    TestCluster testCluster = withQueue();
    Map.of(
            "child queue",
            "\"paymnets\"",
            "child type",
            "type unregistered",
            "child id",
            "\"stranger\"")
        .forEach((input, name) -> {
          accepted(testCluster, start(input, input, null));
          assertThat(testCluster.describe(1, input).failureMessage()).contains(name);
        });
  }
}
