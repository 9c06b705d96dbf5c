package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.ChildWorkflow;
import io.raftoral.workflow.HistoryEntry;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.ReplicatedVar;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.base.OldRules;
import io.raftoral.workflow.internal.engine.read.RunEnd;
import io.raftoral.workflow.internal.wire.Request;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Restarting a workflow from a journal position. */
class RestartTest {
  private static final WorkflowType<String, String> PART =
      WorkflowType.of("part", 1, String.class, String.class, (context, input) -> input + "!");

  private final AtomicInteger charges = new AtomicInteger();
  private final AtomicBoolean broken = new AtomicBoolean(true);
  private int requests;

  /**
   * Charges once, sets a variable, waits, runs branches and a child, receives a signal, and fails
   * while it is broken.
   */
  private final WorkflowType<String, String> order =
      WorkflowType.of(
          "order",
          1,
          String.class,
          String.class,
          (context, input) -> {
            int charge =
                context
                    .<Integer>sideEffect(
                        "charge", Integer.class, effect -> charges.incrementAndGet())
                    .withTimeout(Duration.ofMinutes(10))
                    .call();
            context.replicated("charge", Integer.class, 0).set(charge);
            context.sleep(Duration.ofSeconds(10));
            List<String> both =
                context.all(
                    List.of(
                        () -> context.now().toEpochMilli() > 0 ? "a" : "",
                        () -> {
                          context.sleep(Duration.ofSeconds(1));
                          return "b";
                        }));
            ChildWorkflow<String> child =
                context.startChild(PART, context.workflowId() + "-part", "c");
            String signal = context.receive("go", String.class);
            if (broken.get()) {
              throw new IllegalStateException("a bug");
            }
            return charge + String.join("", both) + child.result() + signal;
          });

  private TestCluster clusterWithFailedRun(int nodes) {
    TestCluster cluster = TestCluster.of(nodes, order, PART);
    cluster.elect(1);
    cluster.settle();
    cluster.submit("order", "w", "\"in\"");
    cluster.advance(12_000);
    signal(cluster);
    assertThat(cluster.describe(1, "w").summary().status()).isEqualTo(RunStatus.FAILED);
    return cluster;
  }

  private static void signal(TestCluster cluster) {
    byte[] value = "\"s\"".getBytes(StandardCharsets.UTF_8);
    awaitSuccess(
        cluster,
        cluster
            .engine(cluster.leader())
            .requests()
            .execute(new Request.Signal("w", "r", "go", value, false)));
    cluster.settle();
  }

  private static void awaitSuccess(TestCluster cluster, CompletableFuture<?> future) {
    cluster.settle();
    if (future.isCompletedExceptionally()) {
      throw (RuntimeException) future.exceptionNow();
    }
    assertThat(future).isDone();
  }

  private void restart(TestCluster cluster, long position) {
    awaitSuccess(
        cluster,
        cluster
            .engine(cluster.leader())
            .requests()
            .execute(new Request.Restart("w", position, 0, "restart-" + ++requests)));
  }

  private static List<String> mainBranchEntryKinds(TestCluster cluster) {
    return Objects.requireNonNull(cluster.engine(1).views().history("w", "")).entries().stream()
        .filter(entry -> entry.branch().isEmpty())
        .map(HistoryEntry::kind)
        .toList();
  }

  @Test
  void aFailedWorkflowCanRestartFromEveryEarlierPosition() {
    for (int nodes : new int[] {1, 3}) {
      charges.set(0);
      broken.set(true);
      TestCluster cluster = clusterWithFailedRun(nodes);
      int length = Math.toIntExact(cluster.describe(1, "w").summary().checkpoints());
      broken.set(false);
      assertThat(restartRefusalCode(cluster, length)).isEqualTo(RefusedException.Code.BAD_REQUEST);
      for (int position = length - 1; position >= 0; position--) {

        restart(cluster, position);
        cluster.advance(12_000);
        int charge = position == 0 ? 2 : 1;
        assertThat(charges).hasValue(charge);
        for (int node = 1; node <= nodes; node++) {
          RunDescription run = cluster.describe(node, "w");
          assertThat(run.result())
              .as("%s of %s: %s", position, length, run)
              .isEqualTo("\"" + charge + "abc!s\"");
          assertThat(run.variables()).containsEntry("charge", String.valueOf(charge));
        }
      }
      assertThat(cluster.digests()).containsOnly(cluster.digests().getFirst());
    }
  }

  private RefusedException.Code restartRefusalCode(TestCluster cluster, int position) {
    try {
      restart(cluster, position);
    } catch (RefusedException refused) {
      return refused.code();
    }
    throw new AssertionError("it was not refused");
  }

  @Test
  void aCallerKeepsWaitingWhenTheWorkflowIsRestarted() {
    broken.set(false);
    TestCluster cluster = TestCluster.of(3, order, PART);
    cluster.elect(1);
    cluster.settle();
    cluster.submit("order", "w", "\"in\"");
    cluster.advance(12_000);
    CompletableFuture<RunEnd> end = cluster.engine(3).waits().awaitEnd("w");

    restart(cluster, 2);
    cluster.advance(12_000);
    assertThat(end).isNotDone();
    signal(cluster);
    assertThat(end).isDone();
    assertThat(end.join().result()).isEqualTo("\"1abc!s\"");
  }

  @Test
  void aSignalSentDuringARestartIsNotLost() {
    broken.set(false);
    TestCluster cluster = TestCluster.of(3, order, PART);
    cluster.elect(1);
    cluster.settle();
    cluster.submit("order", "w", "\"in\"");
    cluster.advance(12_000);
    TestGroup group = cluster.node(1).group;
    group.mode(TestGroup.Mode.HOLD);
    CompletableFuture<?> late =
        cluster.engine(1).requests().execute(new Request.Restart("w", 2, 0, "late"));
    group.mode(TestGroup.Mode.APPEND);
    signal(cluster);

    cluster.release(group.held().getFirst());
    cluster.advance(12_000);
    assertThat(late).isCompletedExceptionally();
    restart(cluster, 2);
    cluster.advance(12_000);
    assertThat(cluster.describe(2, "w").result()).isEqualTo("\"1abc!s\"");
  }

  @Test
  void aRestartThatIsSentTwiceHappensOnce() {
    TestCluster one = clusterWithFailedRun(1);
    broken.set(false);
    for (int i = 0; i < 2; i++) {
      awaitSuccess(one, one.engine(1).requests().execute(new Request.Restart("w", 3, 0, "same")));
      one.advance(12_000);
    }
    assertThat(one.engine(1).views().list(RunFilter.ALL.withStarted(null, null)).runs())
        .filteredOn(run -> run.workflowId().equals("w"))
        .hasSize(2);
  }

  @Test
  void aRestartedRunInheritsChildrenWhichEndWithIt() {
    WorkflowType<String, String> slow =
        WorkflowType.of(
            "part",
            1,
            String.class,
            String.class,
            (context, input) -> {
              context.sleep(Duration.ofSeconds("long".equals(input) ? 1_000 : 30));
              return input;
            });
    WorkflowType<String, String> parent =
        WorkflowType.of(
            "parent",
            1,
            String.class,
            String.class,
            (context, input) -> {
              ChildWorkflow<String> one = context.startChild(slow, "one", "x");
              context.startChild(slow, "two", "long");
              return one.result();
            });
    TestCluster cluster = TestCluster.of(3, slow, parent);
    cluster.elect(1);
    cluster.settle();
    cluster.submit("parent", "w", "\"\"");
    cluster.advance(10_000);
    long child = cluster.describe(1, "one").summary().run();
    restart(cluster, 2);
    assertThat(cluster.describe(1, "one").summary().status()).isEqualTo(RunStatus.RUNNING);
    cluster.advance(30_000);
    assertThat(cluster.describe(2, "w").result()).isEqualTo("\"x\"");
    assertThat(cluster.describe(2, "one").summary().run()).isEqualTo(child);
    assertThat(cluster.describe(2, "two").summary().status()).isEqualTo(RunStatus.CANCELLED);
    assertThat(cluster.digests()).containsOnly(cluster.digests().getFirst());
  }

  @Test
  void aRestartSurvivesTheLeaderThatMadeItAndACrashOfAllNodes() {
    TestCluster cluster = clusterWithFailedRun(3);
    broken.set(false);
    restart(cluster, 3);
    cluster.crash(1);
    cluster.elect(2);
    cluster.settle();
    cluster.crash(2);
    cluster.crash(3);
    cluster.restart(2);
    cluster.restart(3);
    cluster.elect(3);
    cluster.advance(12_000);
    assertThat(cluster.describe(3, "w").result()).isEqualTo("\"1abc!s\"");
    cluster.restart(1);
    cluster.sendSnapshot(3, 1);
    assertThat(cluster.describe(1, "w").result()).isEqualTo("\"1abc!s\"");
    assertThat(charges).hasValue(1);
  }

  @Test
  void aMessageHandledDuringAForkIsNoRestartPointOfAStoredThreadsRun() {
    WorkflowType<String, String> listener =
        WorkflowType.of(
            "listener",
            1,
            String.class,
            String.class,
            (context, input) -> {
              context.onSignal("hello", String.class, any -> {});
              return context
                  .<String>all(List.of(() -> context.receive("go", String.class)))
                  .getFirst();
            });
    TestCluster cluster = TestCluster.of(3, listener.withOldRules(OldRules.THREADS));
    cluster.elect(1);
    cluster.settle();
    cluster.submit("listener", "w", "\"\"");
    cluster.settle();
    for (String signal : List.of("hello", "go")) {
      var sent =
          cluster
              .engine(1)
              .requests()
              .execute(
                  new Request.Signal(
                      "w", signal, signal, "\"x\"".getBytes(StandardCharsets.UTF_8), false));
      cluster.settle();
      assertThat(sent).isCompleted();
    }
    assertThat(mainBranchEntryKinds(cluster))
        .containsExactly("fork-all", "signal", "join", "completed");
    assertThat(restartRefusalCode(cluster, 1)).isEqualTo(RefusedException.Code.BAD_REQUEST);
    assertThat(restartRefusalCode(cluster, 2)).isEqualTo(RefusedException.Code.BAD_REQUEST);
    restart(cluster, 3);
    assertThat(cluster.describe(2, "w").result()).isEqualTo("\"x\"");
  }

  @Test
  void droppingLaterSignalsKeepsPendingOnes() {
    WorkflowType<String, String> sum =
        WorkflowType.of(
            "sum",
            1,
            String.class,
            String.class,
            (context, input) -> {
              ReplicatedVar<String> seen = context.replicated("seen", String.class, input);
              context.onUpdate(
                  "add", String.class, String.class, more -> seen.update(before -> before + more));
              context.sleep(Duration.ofSeconds(1));
              seen.set(seen.get() + context.receive("word", String.class));
              context.receive("end", String.class);
              return seen.get() + context.poll("word", String.class).orElse(".");
            });
    for (boolean dropSignals : new boolean[] {false, true}) {
      TestCluster cluster = TestCluster.of(3, sum);
      cluster.elect(1);
      cluster.settle();
      cluster.submit("sum", "w", "\"\"");
      cluster.advance(2_000);
      send(cluster, "word", "r1", "one", false);
      send(cluster, "add", "r2", "two", true);
      send(cluster, "word", "r3", "three", false);
      awaitSuccess(
          cluster,
          cluster
              .engine(cluster.leader())
              .requests()
              .execute(
                  new Request.Restart(
                      "w", 1, 0, "restart", Request.Command.ANY_RUN, "", dropSignals)));
      cluster.advance(2_000);
      send(cluster, "word", "r1", "one", false);
      send(cluster, "end", "r4", "", false);
      if (dropSignals) {
        assertThat(cluster.describe(2, "w").signals()).isEmpty();
      }
      String expected = dropSignals ? "\"three.\"" : "\"twoonethree\"";
      assertThat(cluster.describe(2, "w").result())
          .as("drops: %s", dropSignals)
          .isEqualTo(expected);
      assertThat(cluster.digests()).containsOnly(cluster.digests().getFirst());
    }
  }

  private static void send(
      TestCluster cluster, String name, String requestId, String value, boolean update) {
    byte[] json = ("\"" + value + "\"").getBytes(StandardCharsets.UTF_8);
    awaitSuccess(
        cluster,
        cluster
            .engine(cluster.leader())
            .requests()
            .execute(new Request.Signal("w", requestId, name, json, update)));
  }
}
