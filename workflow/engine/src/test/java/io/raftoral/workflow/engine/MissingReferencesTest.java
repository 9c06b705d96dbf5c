package io.raftoral.workflow.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.OverlapPolicy;
import io.raftoral.workflow.ParentClosePolicy;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.wire.Format;
import io.raftoral.workflow.wire.Request;
import io.raftoral.workflow.wire.Request.ChangeQueue.Kind;
import io.raftoral.workflow.wire.Schedule;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** A reference to something that does not exist is reported with that thing's name. */
class MissingReferencesTest extends QueueScenarios {
  private static final QueueEntry QUEUE = QueueEntry.in("payments");
  private static final QueueEntry MISSPELLED = QueueEntry.in("paymnets");
  private static final WorkflowType<String, String> UNREGISTERED =
      WorkflowType.of("unregistered", 1, String.class, String.class, (context, input) -> input);

  private TestCluster open(int format) {
    TestCluster three =
        open(
            format,
            type(
                (context, input) ->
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
    putQueue(three, QUEUE.queue(), QueueLimits.NONE);
    return three;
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

  private static Schedule schedule(TestCluster three) {
    return Objects.requireNonNull(three.engine(1).views().schedule("nightly"));
  }

  private static void assertRefused(TestCluster three, Request.Command command, String... names) {
    CompletableFuture<?> answer = send(three, command);
    assertThat(answer).as(command.shown()).isCompletedExceptionally();
    assertThat(answer.exceptionNow())
        .isInstanceOf(RefusedException.class)
        .hasMessageContainingAll(names);
  }

  @Test
  void aScheduleWithAMisspelledQueueIsNeitherCreatedNorChanged() {
    TestCluster three = open(Format.NEWEST);
    assertRefused(
        three, putSchedule("w", MISSPELLED), "schedule \"nightly\"", "no queue", "\"paymnets\"");
    assertThat(three.engine(1).views().schedules()).isEmpty();

    accepted(three, putSchedule("w", QUEUE));
    assertRefused(three, putSchedule("w", MISSPELLED), "\"paymnets\"");
    assertThat(schedule(three).queue()).isEqualTo(QUEUE);
    assertReplicasAgree(three);
  }

  @Test
  void aScheduleWhoseQueueIsDeletedCountsAsFailingUntilTheQueueIsBack() {
    TestCluster three = open(Format.NEWEST);
    accepted(three, putSchedule("w", QUEUE));
    changeQueue(three, QUEUE.queue(), Kind.DELETE);
    three.advance(1_500);
    assertThat(three.engine(1).status().failingSchedules()).isOne();
    make(Trouble.LEADER_CRASHES, three);
    assertThat(three.engine(three.leader()).status().failingSchedules())
        .as("on the next leader")
        .isOne();

    putQueue(three, QUEUE.queue(), QueueLimits.NONE);
    three.advance(1_500);
    assertThat(three.engine(three.leader()).status().failingSchedules()).isZero();
    assertThat(schedule(three).progress().started()).isPositive();
  }

  @Test
  void aMixedClusterStoresTheScheduleAsTheOlderReleaseDoesAndReportsIt() {
    TestCluster three = open(Format.THIRD);
    accepted(three, putSchedule("w", MISSPELLED));
    assertThat(three.engine(1).status().failingSchedules()).isOne();
    upgrade(three);
    // A service that declares its unchanged schedule at startup still starts.
    accepted(three, putSchedule("w", MISSPELLED));
    assertReplicasAgree(three);
  }

  @Test
  void aTriggerOrBackfillIsRefusedIfTheQueueWasDeleted() {
    TestCluster three = open(Format.NEWEST);
    accepted(three, putSchedule("w", QUEUE));
    changeQueue(three, QUEUE.queue(), Kind.DELETE);
    long nowMs = schedule(three).createdMs();
    for (Request.ChangeSchedule.Kind kind :
        new Request.ChangeSchedule.Kind[] {
          Request.ChangeSchedule.Kind.TRIGGER, Request.ChangeSchedule.Kind.BACKFILL
        }) {
      assertRefused(
          three,
          new Request.ChangeSchedule("nightly", kind, nowMs - 5_000, nowMs, requestId(), ""),
          "\"nightly\"",
          "\"payments\"");
    }
  }

  @Test
  void aStartNamesTheQueueThatRefusesIt() {
    TestCluster three = open(Format.NEWEST);
    assertRefused(
        three, start("a", "in", MISSPELLED), "workflow \"a\"", "no queue", "\"paymnets\"");
    putQueue(three, QUEUE.queue(), QueueLimits.NONE.withWaiting(2));
    changeQueue(three, QUEUE.queue(), Kind.PAUSE);
    accepted(three, start("b", "in", QUEUE.withDeduplicationKey("d")));
    assertRefused(
        three,
        start("c", "in", QUEUE.withDeduplicationKey("d")),
        "\"payments\"",
        "deduplication key");
    accepted(three, start("d", "in", QUEUE));
    assertRefused(three, start("e", "in", QUEUE), "\"payments\" is full");
    changeQueue(three, QUEUE.queue(), Kind.DRAIN);
    assertRefused(
        three, start("f", "in", QUEUE), "\"payments\" is draining and accepts no new runs");
  }

  @Test
  void aFinishedRunIsNotRestartedOutsideItsDeletedQueue() {
    TestCluster three = open(Format.NEWEST);
    accepted(three, start("a", "in", QUEUE));
    changeQueue(three, QUEUE.queue(), Kind.DELETE);
    assertRefused(three, new Request.Restart("a", 0, 0, requestId()), "no queue \"payments\"");
    putQueue(three, QUEUE.queue(), QueueLimits.NONE);
    accepted(three, new Request.Restart("a", 0, 0, requestId()));
  }

  @Test
  void requestsNameTheMissingTypeVersionWorkflowScheduleOrQueue() {
    TestCluster three = open(Format.NEWEST);
    accepted(three, start("a", "in", null));
    assertRefused(
        three,
        new Request.Start("typo", 0, "b", json("\"in\""), Request.Start.NO_TIMEOUT, Map.of()),
        "type typo");
    assertRefused(three, putSchedule("typo", QUEUE), "type typo");
    assertRefused(three, new Request.Restart("a", 0, 7, requestId()), "version 7");
    assertRefused(three, new Request.Restart("typo", 0, 0, requestId()), "\"typo\"");
    assertRefused(
        three, new Request.Signal("typo", requestId(), "go", json("1"), false), "\"typo\"");
    assertRefused(three, new Request.Cancel("typo", requestId(), "", false), "\"typo\"");
    assertRefused(
        three,
        new Request.ChangeSchedule("typo", Request.ChangeSchedule.Kind.PAUSE, requestId()),
        "\"typo\"");
    assertRefused(three, new Request.ChangeQueue("typo", Kind.PAUSE, requestId()), "\"typo\"");
  }

  @Test
  void aParentIsToldTheMissingQueueTypeOrChild() {
    TestCluster three = open(Format.NEWEST);
    Map.of(
            "child queue",
            "\"paymnets\"",
            "child type",
            "type unregistered",
            "child id",
            "\"stranger\"")
        .forEach(
            (input, name) -> {
              accepted(three, start(input, input, null));
              assertThat(three.describe(1, input).failureMessage()).contains(name);
            });
  }
}
