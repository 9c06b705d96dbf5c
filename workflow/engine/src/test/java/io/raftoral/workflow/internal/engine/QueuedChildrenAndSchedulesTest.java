package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.ChildWorkflow;
import io.raftoral.workflow.OverlapPolicy;
import io.raftoral.workflow.ParentClosePolicy;
import io.raftoral.workflow.QueueDescription;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.Request.ChangeQueue.Kind;
import io.raftoral.workflow.internal.wire.Schedule;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Queued child workflows and scheduled runs.
 *
 * <p>{@link Scenarios#make} injects a leader crash, a full restart or a snapshot installation.
 */
class QueuedChildrenAndSchedulesTest extends Scenarios {
  private static final String QUEUE = "q";

  /** The IDs of the runs whose code has started, in order. */
  private final Set<String> startedIds = Collections.synchronizedSet(new LinkedHashSet<>());

  private int nextRequestId;

  /** A workflow that records its start and then sleeps for a second. */
  private final WorkflowType<String, String> leaf =
      WorkflowType.of(
          "leaf",
          1,
          String.class,
          String.class,
          (context, input) -> {
            context
                .sideEffect("begin", Boolean.class, effect -> startedIds.add(context.workflowId()))
                .call();
            context.sleep(Duration.ofSeconds(1));
            return context.workflowId();
          });

  private TestCluster cluster(QueueLimits limits) {
    startedIds.clear();
    TestCluster testCluster = three(type(this::parent), leaf);
    testCluster.announceAll();
    assertAccepted(testCluster, new Request.PutQueue(QUEUE, limits, false, "r" + nextRequestId++));
    return testCluster;
  }

  /** Starts three children in the queue that the input names, and returns their results. */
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

  private static void assertAccepted(TestCluster testCluster, Request.Command command) {
    CompletableFuture<Answer> answer =
        testCluster.engine(testCluster.leader()).requests().execute(command);
    testCluster.settle();
    assertThat(answer).as(command.shown()).isCompletedWithValueMatching(any -> true);
  }

  private static QueueDescription queue(TestCluster testCluster) {
    return ((Answer.Queues)
            testCluster.engine(testCluster.leader()).views().answer(new Request.AskQueues(QUEUE)))
        .queues()
        .getFirst();
  }

  @Test
  void queuedChildrenRunSequentiallyDespiteNodeFailures() {
    for (Trouble trouble : Trouble.values()) {
      TestCluster testCluster = cluster(QueueLimits.NONE.withRunningPerKey(1));
      testCluster.submit("w", "w", "\"q\"");
      testCluster.settle();
      assertThat(startedIds).containsExactly("a");
      assertThat(queue(testCluster).waits())
          .hasSize(2)
          .first()
          .satisfies(wait -> assertThat(wait.workflowId()).isEqualTo("b"));
      make(trouble, testCluster);
      testCluster.advance(1_100);
      assertThat(startedIds).as("%s", trouble).containsExactly("a", "b");
      testCluster.advance(5_000);
      assertThat(testCluster.describe(testCluster.leader(), "w").result())
          .as("%s", trouble)
          .isEqualTo("\"abc\"");
      assertThat(queue(testCluster).running()).isZero();
      assertThat(testCluster.digests()).containsOnly(testCluster.digests().getFirst());
    }
  }

  /** The cancellation ends the queued parent at once, which terminates the sender. */
  @ParameterizedTest
  @CsvSource({"parent, return", "w, return", "parent, continue", "parent, start", "parent, wait"})
  void aChildThatCancelsItsRequeuedParentEndsOnce(String target, String next) {
    TestCluster cluster = cancelRequeuedParent(target, next);

    assertThat(cluster.engine(1).status().openRuns()).isZero();
    assertThat(cluster.engine(1).views().list(RunFilter.ALL).runs()).isEmpty();
  }

  /** Lets a child cancel {@code target} and do {@code next}, and the retention period pass. */
  private static TestCluster cancelRequeuedParent(String target, String next) {
    WorkflowType<String, String> idle =
        RacingCluster.type("idle", (context, _) -> context.receive("never", String.class));
    WorkflowType<String, String> child =
        RacingCluster.type(
            "child",
            (context, _) -> {
              context.cancel(target, context.receive("go", String.class));
              return switch (next) {
                case "continue" -> context.continueAsNew("");
                case "start" -> context.startChild(idle, "idle", "").result();
                case "wait" -> context.receive("never", String.class);
                default -> "";
              };
            });
    WorkflowType<String, String> parent =
        RacingCluster.type(
            "parent", (context, _) -> context.startChild(child, "child", "").result());
    WorkflowType<String, String> root =
        RacingCluster.type((context, _) -> {
          context.startChild(parent, "parent", "", QueueEntry.in(QUEUE));
          context.sleep(Duration.ofSeconds(1));
          return "";
        });
    TestCluster cluster =
        TestCluster.unopened(1, config -> config.withRetentionMs(2_000), root, parent, child, idle);

    cluster.open().elect(1);
    cluster.settle();
    cluster.announceAll();
    assertAccepted(cluster, new Request.PutQueue(QUEUE, QueueLimits.NONE, false, "put"));
    cluster.submit("w", "w", "\"\"");
    cluster.advance(100);
    assertAccepted(cluster, new Request.Cancel("child", "fail", "", true));
    assertAccepted(cluster, new Request.ChangeQueue(QUEUE, Kind.PAUSE, "pause"));
    assertAccepted(cluster, new Request.Restart("child", 0, 0, "restart"));
    assertAccepted(cluster, new Request.Restart("parent", 1, 0, "restart"));

    assertAccepted(cluster, new Request.Signal("child", "go", "go", json("\"fraud\""), false));
    assertThat(cluster.describe(1, "parent").summary().status()).isEqualTo(RunStatus.CANCELLED);
    cluster.advance(5_000);
    return cluster;
  }

  @Test
  void queuedChildrenEndWithTheirParentAndAMissingQueueIsReported() {
    TestCluster testCluster = cluster(QueueLimits.NONE.withRunningPerKey(1));
    testCluster.submit("w", "lost", "\"nowhere\"");
    testCluster.settle();
    assertThat(testCluster.describe(1, "lost").result())
        .contains("UNAVAILABLE", "there is no queue", "raftoral queue put");
    assertAccepted(testCluster, new Request.ChangeQueue(QUEUE, Kind.DRAIN, "d"));
    testCluster.submit("w", "w", "\"q\"");
    testCluster.settle();
    assertThat(queue(testCluster).waiting())
        .as("a draining queue still accepts the children of open runs")
        .isEqualTo(2);
    assertAccepted(testCluster, new Request.Cancel("w", "t", "enough", true));
    testCluster.advance(2_000);
    assertThat(startedIds).containsExactly("a");
    assertThat(queue(testCluster).waiting() + queue(testCluster).running()).isZero();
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
        .withQueue(QueueEntry.in(QUEUE));
  }

  private static Schedule.Progress progress(TestCluster testCluster) {
    return ((Answer.Schedules)
            testCluster.engine(testCluster.leader()).views().answer(new Request.AskSchedules("s")))
        .schedules()
        .getFirst()
        .progress();
  }

  @Test
  void scheduledRunsAreQueuedOrSkippedIfTheQueueRejectsThem() {
    TestCluster testCluster =
        cluster(QueueLimits.atMost(1).withRate(1, Duration.ofSeconds(3)).withBurst(1));
    assertAccepted(testCluster, new Request.CreateSchedule(everySecond(OverlapPolicy.ALLOW), "c"));
    testCluster.advance(6_500);
    assertThat(startedIds).hasSizeBetween(2, 3);
    assertThat(queue(testCluster).waiting()).isGreaterThanOrEqualTo(3);
    assertThat(progress(testCluster).skipped()).isZero();
    assertAccepted(testCluster, new Request.ChangeQueue(QUEUE, Kind.DRAIN, "d"));
    long started = progress(testCluster).started();
    testCluster.advance(5_000);
    assertThat(progress(testCluster).started()).isEqualTo(started);
    assertThat(progress(testCluster).skipped()).isBetween(4L, 6L);
    assertThat(testCluster.digests()).containsOnly(testCluster.digests().getFirst());
  }

  @Test
  void purgingARunUpdatesItsScheduleInTheSameCommand() {
    for (OverlapPolicy overlap :
        List.of(OverlapPolicy.BUFFER_ONE, OverlapPolicy.BUFFER_ALL, OverlapPolicy.SKIP)) {
      TestCluster testCluster = cluster(QueueLimits.atMost(1));
      assertAccepted(testCluster, new Request.ChangeQueue(QUEUE, Kind.PAUSE, "p"));
      assertAccepted(testCluster, new Request.CreateSchedule(everySecond(overlap), "c"));
      testCluster.advance(2_500);
      assertAccepted(testCluster, new Request.ChangeQueue(QUEUE, Kind.PURGE, "purge"));

      // Restart one node, so that it uses stored state while the others use their caches.
      assertThat(testCluster.engine(3).makeDurable()).isPositive();
      testCluster.crash(3);
      testCluster.restart(3);
      testCluster.advance(1_000);

      assertThat(testCluster.digests())
          .as("%s", overlap)
          .containsOnly(testCluster.digests().getFirst());
      assertThat(progress(testCluster).started()).isEqualTo(2);
    }
  }

  @Test
  void aRunEndedByItsScheduleFreesQueueCapacityForTheNext() {
    for (OverlapPolicy overlap :
        List.of(OverlapPolicy.TERMINATE_OTHER, OverlapPolicy.CANCEL_OTHER)) {
      for (boolean deduplicated : new boolean[] {false, true}) {
        TestCluster testCluster =
            cluster(deduplicated ? QueueLimits.NONE : QueueLimits.NONE.withWaiting(1));
        assertAccepted(testCluster, new Request.ChangeQueue(QUEUE, Kind.PAUSE, "p"));
        assertAccepted(
            testCluster,
            new Request.CreateSchedule(
                everySecond(overlap)
                    .withQueue(QueueEntry.in(QUEUE).withDeduplicationKey(deduplicated ? "d" : "")),
                "c"));
        testCluster.advance(4_500);

        assertThat(progress(testCluster).skipped())
            .as("%s, deduplicated: %s", overlap, deduplicated)
            .isZero();
        assertThat(queue(testCluster).waiting()).isOne();
      }
    }
  }

  @Test
  void aScheduleTreatsAQueuedRunAsOpen() {
    TestCluster testCluster = cluster(QueueLimits.atMost(1));
    assertAccepted(testCluster, new Request.ChangeQueue(QUEUE, Kind.PAUSE, "p"));
    assertAccepted(testCluster, new Request.CreateSchedule(everySecond(OverlapPolicy.SKIP), "c"));
    testCluster.advance(5_500);
    assertThat(progress(testCluster).started()).isEqualTo(1);
    assertThat(progress(testCluster).skipped()).isGreaterThanOrEqualTo(4);
    assertAccepted(testCluster, new Request.ChangeQueue(QUEUE, Kind.RESUME, "r"));
    testCluster.advance(100);
    assertThat(startedIds).hasSize(1);
  }
}
