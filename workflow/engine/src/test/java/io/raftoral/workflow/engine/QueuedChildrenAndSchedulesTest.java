package io.raftoral.workflow.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.ChildWorkflow;
import io.raftoral.workflow.OverlapPolicy;
import io.raftoral.workflow.ParentClosePolicy;
import io.raftoral.workflow.QueueDescription;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.wire.Answer;
import io.raftoral.workflow.wire.Request;
import io.raftoral.workflow.wire.Request.ChangeQueue.Kind;
import io.raftoral.workflow.wire.Schedule;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Queued child workflows and scheduled runs. */
class QueuedChildrenAndSchedulesTest extends Scenarios {
  private static final String Q = "q";

  /** The IDs of the runs whose code has started, in order. */
  private final Set<String> begun = Collections.synchronizedSet(new LinkedHashSet<>());

  private int request;

  /** Takes a second. */
  private final WorkflowType<String, String> leaf =
      WorkflowType.of(
          "leaf",
          1,
          String.class,
          String.class,
          (context, input) -> {
            context
                .sideEffect("begin", Boolean.class, effect -> begun.add(context.workflowId()))
                .call();
            context.sleep(Duration.ofSeconds(1));
            return context.workflowId();
          });

  private TestCluster cluster(QueueLimits limits) {
    begun.clear();
    TestCluster three = three(type(this::parent), leaf);
    three.announceAll();
    done(three, new Request.PutQueue(Q, limits, false, "r" + request++));
    return three;
  }

  /** Starts three children into the queue of its input, and returns their results. */
  private String parent(WorkflowContext context, String queue) {
    List<ChildWorkflow<String>> children = new ArrayList<>();
    for (String id : List.of("a", "b", "c")) {
      try {
        children.add(
            context.startChild(
                leaf, id, "in", ParentClosePolicy.TERMINATE, QueueEntry.in(queue).withKey("k")));
      } catch (RefusedException refused) {
        return refused.code() + " " + refused.getMessage();
      }
    }
    return String.join("", children.stream().map(ChildWorkflow::result).toList());
  }

  private static void done(TestCluster three, Request.Command command) {
    CompletableFuture<Answer> answer = three.engine(three.leader()).requests().execute(command);
    three.settle();
    assertThat(answer).as(command.shown()).isCompletedWithValueMatching(any -> true);
  }

  private static QueueDescription queue(TestCluster three) {
    return ((Answer.Queues) three.engine(three.leader()).views().answer(new Request.AskQueues(Q)))
        .queues()
        .getFirst();
  }

  @Test
  void queuedChildrenRunSequentiallyDespiteNodeFailures() {
    for (Trouble trouble : Trouble.values()) {
      TestCluster three = cluster(QueueLimits.NONE.withRunningPerKey(1));
      three.submit("w", "w", "\"q\"");
      three.settle();
      assertThat(begun).containsExactly("a");
      assertThat(queue(three).waits())
          .hasSize(2)
          .first()
          .satisfies(wait -> assertThat(wait.workflowId()).isEqualTo("b"));
      make(trouble, three);
      three.advance(1_100);
      assertThat(begun).as("%s", trouble).containsExactly("a", "b");
      three.advance(5_000);
      assertThat(three.describe(three.leader(), "w").result())
          .as("%s", trouble)
          .isEqualTo("\"abc\"");
      assertThat(queue(three).running()).isZero();
      assertThat(three.digests()).containsOnly(three.digests().getFirst());
    }
  }

  @Test
  void queuedChildrenEndWithTheirParentAndAMissingQueueIsReported() {
    TestCluster three = cluster(QueueLimits.NONE.withRunningPerKey(1));
    three.submit("w", "lost", "\"nowhere\"");
    three.settle();
    assertThat(three.describe(1, "lost").result())
        .contains("UNAVAILABLE", "there is no queue", "raftoral queue put");
    done(three, new Request.ChangeQueue(Q, Kind.DRAIN, "d"));
    three.submit("w", "w", "\"q\"");
    three.settle();
    assertThat(queue(three).waiting())
        .as("a queue that drains takes the children of what it has")
        .isEqualTo(2);
    done(three, new Request.Cancel("w", "t", "enough", true));
    three.advance(2_000);
    assertThat(begun).containsExactly("a");
    assertThat(queue(three).waiting() + queue(three).running()).isZero();
  }

  private static Schedule everySecond(OverlapPolicy overlap) {
    return new Schedule(
            "s",
            "leaf",
            json("\"in\""),
            ScheduleTiming.every(Duration.ofSeconds(1)),
            overlap,
            60_000,
            Map.of(),
            0,
            Schedule.Progress.NONE)
        .withQueue(QueueEntry.in(Q));
  }

  private static Schedule.Progress progress(TestCluster three) {
    return ((Answer.Schedules)
            three.engine(three.leader()).views().answer(new Request.AskSchedules("s")))
        .schedules()
        .getFirst()
        .progress();
  }

  @Test
  void scheduledRunsAreQueuedOrSkippedIfTheQueueRejectsThem() {
    TestCluster three =
        cluster(QueueLimits.atMost(1).withRate(1, Duration.ofSeconds(3)).withBurst(1));
    done(three, new Request.CreateSchedule(everySecond(OverlapPolicy.ALLOW), "c"));
    three.advance(6_500);
    assertThat(begun).hasSizeBetween(2, 3);
    assertThat(queue(three).waiting()).isGreaterThanOrEqualTo(3);
    assertThat(progress(three).skipped()).isZero();
    done(three, new Request.ChangeQueue(Q, Kind.DRAIN, "d"));
    long started = progress(three).started();
    three.advance(5_000);
    assertThat(progress(three).started()).isEqualTo(started);
    assertThat(progress(three).skipped()).isBetween(4L, 6L);
    assertThat(three.digests()).containsOnly(three.digests().getFirst());
  }

  @Test
  void purgingARunUpdatesItsScheduleInTheSameCommand() {
    for (OverlapPolicy overlap :
        List.of(OverlapPolicy.BUFFER_ONE, OverlapPolicy.BUFFER_ALL, OverlapPolicy.SKIP)) {
      TestCluster three = cluster(QueueLimits.atMost(1));
      done(three, new Request.ChangeQueue(Q, Kind.PAUSE, "p"));
      done(three, new Request.CreateSchedule(everySecond(overlap), "c"));
      three.advance(2_500);
      done(three, new Request.ChangeQueue(Q, Kind.PURGE, "purge"));

      // Restart one node, so that it uses stored state while the others use their caches.
      assertThat(three.engine(3).makeDurable()).isPositive();
      three.crash(3);
      three.restart(3);
      three.advance(1_000);

      assertThat(three.digests()).as("%s", overlap).containsOnly(three.digests().getFirst());
      assertThat(progress(three).started()).isEqualTo(2);
    }
  }

  @Test
  void aRunEndedByItsScheduleFreesQueueCapacityForTheNext() {
    for (OverlapPolicy overlap :
        List.of(OverlapPolicy.TERMINATE_OTHER, OverlapPolicy.CANCEL_OTHER)) {
      for (boolean deduplicated : new boolean[] {false, true}) {
        TestCluster three =
            cluster(deduplicated ? QueueLimits.NONE : QueueLimits.NONE.withWaiting(1));
        done(three, new Request.ChangeQueue(Q, Kind.PAUSE, "p"));
        done(
            three,
            new Request.CreateSchedule(
                everySecond(overlap)
                    .withQueue(QueueEntry.in(Q).withDeduplicationKey(deduplicated ? "d" : "")),
                "c"));
        three.advance(4_500);

        assertThat(progress(three).skipped())
            .as("%s, deduplicated: %s", overlap, deduplicated)
            .isZero();
        assertThat(queue(three).waiting()).isOne();
      }
    }
  }

  @Test
  void aScheduleTreatsAQueuedRunAsOpen() {
    TestCluster three = cluster(QueueLimits.atMost(1));
    done(three, new Request.ChangeQueue(Q, Kind.PAUSE, "p"));
    done(three, new Request.CreateSchedule(everySecond(OverlapPolicy.SKIP), "c"));
    three.advance(5_500);
    assertThat(progress(three).started()).isEqualTo(1);
    assertThat(progress(three).skipped()).isGreaterThanOrEqualTo(4);
    done(three, new Request.ChangeQueue(Q, Kind.RESUME, "r"));
    three.advance(100);
    assertThat(begun).hasSize(1);
  }
}
