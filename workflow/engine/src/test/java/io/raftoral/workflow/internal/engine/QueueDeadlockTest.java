package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.ParentClosePolicy;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.RunActivity;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunSearch;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunSummary;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.engine.read.EngineViews;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.Request.ChangeQueue.Kind;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Runs that wait for a permit which can never be released are listed as stuck, and other waits are
 * not.
 *
 * <p>{@link Scenarios#make} injects a leader crash, a full restart or a snapshot installation.
 */
class QueueDeadlockTest extends QueueScenarios {
  private static final QueueLimits ONE_PER_KEY = QueueLimits.NONE.withRunningPerKey(1);
  private static final long SUSPENDED_MS = 60_000;
  private static final WorkflowType<String, String> STEPS = type(QueueDeadlockTest::steps);

  /**
   * Runs the step that the input describes: a step name and a queue key, such as "child k".
   * Whatever follows a comma is the child's input.
   */
  private static String steps(WorkflowContext context, String input) {
    String[] parts = input.split(",", 2);
    String[] step = parts[0].split(" ", 2);
    QueueEntry entry = QueueEntry.in("q").withKey(step.length > 1 ? step[1] : "");
    String rest = parts.length > 1 ? parts[1] : "done";
    String child = context.workflowId() + "c";
    return switch (step[0]) {
      case "child" ->
          context.startChild(STEPS, child, rest, ParentClosePolicy.TERMINATE, entry).result();
      case "unqueued" -> context.startChild(STEPS, child, rest).result();
      case "branch" ->
          context.all(List.<Callable<String>>of(() -> steps(context, rest))).getFirst();
      case "race" ->
          context.any(
              List.<Callable<String>>of(
                  () -> steps(context, rest), () -> steps(context, "signal")));
      case "effect" ->
          context.sideEffect("call", String.class, effect -> "done").withLimit(entry).call();
      case "signal" -> context.receive("go", String.class);
      default -> "done";
    };
  }

  private TestCluster open(QueueLimits limits) {
    TestCluster testCluster = three(STEPS);
    putQueue(testCluster, "q", limits);
    return testCluster;
  }

  /**
   * Starts runs a, b, ... from pairs of key and input. All get their permits before any starts a
   * child.
   */
  private void startAll(TestCluster testCluster, String... keysAndInputs) {
    changeQueue(testCluster, "q", Kind.PAUSE);
    for (int i = 0; i < keysAndInputs.length; i += 2) {
      accepted(
          testCluster,
          start(
              String.valueOf((char) ('a' + i / 2)),
              keysAndInputs[i + 1],
              QueueEntry.in("q").withKey(keysAndInputs[i])));
    }
    changeQueue(testCluster, "q", Kind.RESUME);
  }

  /** The stuck runs, on which every node's list and search agree. */
  private static List<String> stuckWorkflowIds(TestCluster testCluster) {
    RunFilter filter = RunFilter.ALL.withStuckFor(Duration.ofSeconds(1));
    List<String> listed = ids(testCluster.engine(1).views().list(filter).runs());
    for (int node = 1; node <= 3; node++) {
      EngineViews views = testCluster.engine(node).views();
      Request.Search search = new Request.Search(RunSearch.ALL.withFilter(filter));
      // The first search builds the index.
      var _ = views.answer(search);
      testCluster.settle();
      assertThat(ids(views.list(filter).runs())).isEqualTo(listed);
      assertThat(
              ids(
                  ((Answer.Matches) views.answer(search))
                      .page().matches().stream().map(match -> match.run()).toList()))
          .isEqualTo(listed);
    }
    return listed;
  }

  private static List<String> ids(List<RunSummary> runs) {
    return runs.stream().map(RunSummary::workflowId).sorted().toList();
  }

  private static RunActivity activity(TestCluster testCluster, String id) {
    return RunActivity.foremost(testCluster.describe(testCluster.leader(), id).activities())
        .orElseThrow();
  }

  @ParameterizedTest
  @EnumSource
  void aParentThatWaitsForAChildUnderItsOwnKeyIsStuckUntilTheLimitIsRaised(Trouble trouble) {
    TestCluster testCluster = open(ONE_PER_KEY);
    startAll(testCluster, "k", "child k");
    testCluster.advance(2_000);
    assertThat(stuckWorkflowIds(testCluster)).as("while it is awake").containsExactly("a");
    make(trouble, testCluster);
    testCluster.advance(SUSPENDED_MS);
    assertThat(stuckWorkflowIds(testCluster)).as("while it is suspended").containsExactly("a");
    assertThat(activity(testCluster, "a").text())
        .contains("waits for child ac", "deadlock", "key \"k\" in queue \"q\"", "raise the limit");

    putQueue(testCluster, "q", ONE_PER_KEY.withRunningPerKey(2));
    assertThat(status(testCluster, "a")).isEqualTo(RunStatus.COMPLETED);
    assertReplicasAgree(testCluster);
  }

  @Test
  void grandchildrenBranchesSideEffectsAndCyclesOfKeysDeadlockToo() {
    TestCluster testCluster = open(ONE_PER_KEY);
    startAll(
        testCluster,
        "1",
        "unqueued,child 1",
        "2",
        "branch,child 2",
        "3",
        "effect 3",
        "4",
        "child 5",
        "5",
        "child 4",
        "6",
        "unqueued,effect 6");
    testCluster.advance(SUSPENDED_MS);
    assertThat(stuckWorkflowIds(testCluster)).containsExactly("a", "b", "c", "d", "e", "f");
  }

  @ParameterizedTest
  @EnumSource
  void aSideEffectThatMayHaveBegunBeforeAFailoverDeadlocksToo(Trouble trouble) {
    TestCluster testCluster = open(ONE_PER_KEY);
    startAll(testCluster, "k", "effect k");
    testCluster.advance(500);
    make(trouble, testCluster);
    testCluster.advance(SUSPENDED_MS);
    assertThat(stuckWorkflowIds(testCluster)).containsExactly("a");
  }

  @Test
  void parentsThatHoldEveryPermitOfTheQueueAreStuck() {
    TestCluster testCluster = open(QueueLimits.atMost(3));
    startAll(testCluster, "", "child", "", "child", "", "effect");
    testCluster.advance(SUSPENDED_MS);
    assertThat(stuckWorkflowIds(testCluster)).containsExactly("a", "b", "c");
    assertThat(activity(testCluster, "c").error()).contains("every permit of queue \"q\"");
  }

  @Test
  void nothingIsStuckWhileOneHolderCanStillFinish() {
    TestCluster testCluster = open(QueueLimits.atMost(3).withRunningPerKey(2));
    startAll(testCluster, "k", "child k", "k", "signal", "", "child");
    testCluster.advance(SUSPENDED_MS);
    assertThat(stuckWorkflowIds(testCluster)).isEmpty();
    accepted(testCluster, new Request.Signal("b", requestId(), "go", json("\"\""), false));
    assertThat(List.of(status(testCluster, "a"), status(testCluster, "c")))
        .containsOnly(RunStatus.COMPLETED);
  }

  @Test
  void aRunningChildAndABranchThatCanStillFinishAreNoDeadlock() {
    TestCluster testCluster = open(ONE_PER_KEY);
    startAll(testCluster, "1", "child 2,signal", "3", "race,child 3");
    testCluster.advance(SUSPENDED_MS);
    assertThat(stuckWorkflowIds(testCluster)).isEmpty();
  }

  @Test
  void aParentThatWillReleaseItsPermitForALongSleepIsNotStuck() {
    TestCluster testCluster = open(ONE_PER_KEY.withLongSleep(Duration.ofHours(1)));
    startAll(testCluster, "k", "child k");
    testCluster.advance(2_000);
    assertThat(stuckWorkflowIds(testCluster)).isEmpty();
    testCluster.advance(SUSPENDED_MS);
    assertThat(status(testCluster, "a")).isEqualTo(RunStatus.COMPLETED);
  }

  @Test
  void aSideEffectWhoseQueueDoesNotExistIsStuckUntilTheQueueIsCreated() {
    TestCluster testCluster = three(STEPS);
    accepted(testCluster, start("a", "effect", null));
    testCluster.advance(SUSPENDED_MS);
    RunFilter filter = RunFilter.ALL.withStuckFor(Duration.ofSeconds(30));
    assertThat(ids(testCluster.engine(1).views().list(filter).runs())).containsExactly("a");
    assertThat(activity(testCluster, "a").error()).contains("there is no queue \"q\"");
    assertThat(stuckWorkflowIds(testCluster)).as("on every node").containsExactly("a");

    putQueue(testCluster, "q", QueueLimits.NONE);
    testCluster.advance(2_000);
    assertThat(status(testCluster, "a")).isEqualTo(RunStatus.COMPLETED);
  }
}
