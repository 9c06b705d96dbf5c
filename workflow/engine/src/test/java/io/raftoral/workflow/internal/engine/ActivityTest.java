package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.RunActivity;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunPage;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunSummary;
import io.raftoral.workflow.RunThread;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.engine.cluster.EngineConfig;
import io.raftoral.workflow.internal.wire.Request;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Every node reports a run's current activity, whether it is running, waiting, failing or
 * suspended.
 */
class ActivityTest {
  private static final EngineConfig.Sleep SUSPEND_QUICKLY = new EngineConfig.Sleep(100, 10_000);

  private final AtomicReference<TestCluster> currentCluster = new AtomicReference<>();

  private TestCluster started(WorkflowCode<String, String> code) {
    WorkflowType<String, String> type = WorkflowType.of("w", 1, String.class, String.class, code);
    TestCluster cluster = TestCluster.of(3, config -> config.withSleep(SUSPEND_QUICKLY), type);
    currentCluster.set(cluster);
    cluster.elect(1);
    cluster.settle();
    cluster.announceAll();
    cluster.submit("w", "w", "\"in\"");
    return cluster;
  }

  private String call(WorkflowContext context, String name) {
    return context
        .sideEffect(
            name,
            String.class,
            effect -> {
              currentCluster.get().world.call(effect);
              throw new IOException("the bank is closed");
            })
        .withRetry(RetryPolicy.exponential(9, Duration.ofSeconds(1)))
        .withTimeout(Duration.ofMinutes(5))
        .call();
  }

  private static Instant now(TestCluster cluster) {
    return Instant.ofEpochMilli(cluster.runtime.nowMs());
  }

  private static List<String> stuckWorkflowIds(TestCluster cluster, int node, Duration time) {
    return cluster.engine(node).views().list(RunFilter.ALL.withStuckFor(time)).runs().stream()
        .map(RunSummary::workflowId)
        .toList();
  }

  @Test
  @Tag("long")
  void aHangingEffectIsVisibleOnEveryNodeAndItsOwnerShowsTheThread() {
    TestCluster cluster = started((context, input) -> call(context, "charge"));
    cluster.world.block();
    cluster.settle();
    Instant startTime = now(cluster);
    cluster.advance(60_000);

    for (int node = 1; node <= 3; node++) {
      RunDescription run = cluster.describe(node, "w");
      assertThat(run.activities())
          .as("on n%s", node)
          .containsExactly(
              new RunActivity(
                  "",
                  "effect",
                  "charge",
                  1,
                  startTime,
                  startTime.plusSeconds(300),
                  "n1",
                  null,
                  "",
                  null,
                  null));
      assertThat(run.summary().activity()).isEqualTo(run.activities().getFirst());
      assertThat(stuckWorkflowIds(cluster, node, Duration.ofSeconds(60))).containsExactly("w");
      assertThat(stuckWorkflowIds(cluster, node, Duration.ofSeconds(61))).isEmpty();
    }
    List<RunThread> threads = cluster.engine(1).views().replicaWithThreads("w").threads();
    assertThat(threads).hasSize(1);
    assertThat(threads.getFirst().activity().name()).isEqualTo("charge");
    assertThat(threads.getFirst().stack()).anyMatch(line -> line.contains("ActivityTest"));
    assertThat(cluster.engine(2).views().replicaWithThreads("w").threads()).isEmpty();
  }

  @Test
  @Tag("long")
  void aRepeatedlyFailingEffectReportsItsErrorAndNextRetry() {
    TestCluster cluster = started((context, input) -> call(context, "charge"));
    cluster.settle();
    Instant startTime = now(cluster);
    cluster.advance(1_500);

    for (int node = 1; node <= 3; node++) {
      assertThat(cluster.describe(node, "w").activities())
          .as("on n%s", node)
          .containsExactly(
              new RunActivity(
                  "",
                  "retry",
                  "charge",
                  3,
                  startTime.plusSeconds(1),
                  startTime.plusSeconds(3),
                  "n1",
                  startTime,
                  "java.io.IOException: the bank is closed",
                  null,
                  null));
    }
    // The effect has been retried since, but the run still counts as stuck.
    cluster.advance(10_000);
    assertThat(stuckWorkflowIds(cluster, 2, Duration.ofMillis(11_500))).containsExactly("w");
  }

  @Test
  @Tag("long")
  void aNewLeaderKnowsAnEffectsErrorAndFirstFailureTime() {
    TestCluster cluster = started((context, input) -> call(context, "charge"));
    cluster.settle();
    Instant startTime = now(cluster);
    cluster.advance(1_500);
    cluster.crash(1);
    cluster.elect(2);
    cluster.settle();

    RunActivity activity = cluster.describe(3, "w").activities().getFirst();
    assertThat(activity.node()).isEqualTo("n2");
    assertThat(activity.failingSince()).isEqualTo(startTime);
    assertThat(activity.error()).isEqualTo("java.io.IOException: the bank is closed");
  }

  @Test
  @Tag("long")
  void effectProgressCountsAsRunProgress() {
    TestCluster cluster =
        started((context, input) ->
            context
                .sideEffect(
                    "copy",
                    String.class,
                    effect -> {
                      currentCluster.get().world.call(effect);
                      effect.progress().report(1);
                      currentCluster.get().world.call(effect);
                      return "done";
                    })
                .withTimeout(Duration.ofHours(1))
                .call());
    cluster.world.block();
    cluster.advance(60_000);
    assertThat(stuckWorkflowIds(cluster, 3, Duration.ofSeconds(50))).containsExactly("w");

    cluster.world.unblock();
    cluster.world.block();
    cluster.advance(30_000);
    assertThat(stuckWorkflowIds(cluster, 1, Duration.ofSeconds(50))).isEmpty();
    assertThat(stuckWorkflowIds(cluster, 3, Duration.ofSeconds(50))).isEmpty();
    cluster.advance(60_000);
    assertThat(stuckWorkflowIds(cluster, 3, Duration.ofSeconds(50))).containsExactly("w");
  }

  @Test
  @Tag("long")
  void everyNodeShowsTheProgressOfARunningEffect() {
    TestCluster cluster =
        started((context, input) ->
            context
                .all(
                    List.of(
                        () -> copy(context, List.of(7)), () -> copy(context, "x".repeat(9_000))))
                .toString());
    cluster.world.block();
    cluster.advance(1_000);
    for (int node = 1; node <= 3; node++) {
      List<RunActivity> activities = cluster.describe(node, "w").activities();
      assertThat(activities.get(0).reported()).isNull();
      assertThat(activities.get(1).reported()).as("on n%s", node).isEqualTo("[7]");
      assertThat(activities.get(2).reported())
          .startsWith("\"xxx")
          .endsWith("(9002 bytes in all, too long to be shown)")
          .hasSizeLessThan(RunActivity.MAX_REPORTED);
    }
  }

  private String copy(WorkflowContext context, Object progress) {
    return context
        .sideEffect(
            "copy",
            String.class,
            effect -> {
              effect.progress().report(progress);
              currentCluster.get().world.call(effect);
              return "done";
            })
        .withTimeout(Duration.ofHours(1))
        .call();
  }

  @Test
  @Tag("long")
  void everyBranchReportsItsActivityAndAStuckOneRepresentsTheRun() {
    TestCluster cluster =
        started((context, input) ->
            String.join(
                "",
                context.all(
                    List.of(
                        () -> context.receive("go", String.class),
                        () -> {
                          context.sleep(Duration.ofSeconds(5));
                          return "";
                        },
                        () -> call(context, "charge")))));
    cluster.world.block();
    cluster.settle();

    for (int node = 1; node <= 3; node++) {
      assertThat(cluster.describe(node, "w").activities())
          .extracting(RunActivity::branch, RunActivity::kind, RunActivity::name)
          .as("on n%s", node)
          .containsExactly(
              org.assertj.core.groups.Tuple.tuple("", "branches", ""),
              org.assertj.core.groups.Tuple.tuple("1.0.", "signal", "go"),
              org.assertj.core.groups.Tuple.tuple("1.1.", "timer", ""),
              org.assertj.core.groups.Tuple.tuple("1.2.", "effect", "charge"));
      RunActivity mainActivity = cluster.describe(node, "w").summary().activity();
      assertThat(mainActivity).extracting(RunActivity::name).isEqualTo("charge");
    }
  }

  @Test
  void aSuspendedRunReportsItsWaitAndIsNotStuck() {
    TestCluster cluster =
        started(
            (context, input) -> context.receive("go", String.class, Duration.ofDays(3)).orElse(""));
    cluster.settle();
    Instant startTime = now(cluster);
    cluster.advance(1_000);

    assertThat(cluster.engine(2).status().asleepRuns()).isEqualTo(1);
    for (int node = 1; node <= 3; node++) {
      assertThat(cluster.describe(node, "w").activities())
          .containsExactly(
              new RunActivity(
                  "",
                  "signal",
                  "go",
                  0,
                  startTime,
                  startTime.plus(Duration.ofDays(3)),
                  "",
                  null,
                  "",
                  null,
                  null));
    }
    cluster.advance(60_000);
    assertThat(stuckWorkflowIds(cluster, 1, Duration.ZERO)).isEmpty();
    assertThat(cluster.digests()).containsOnly(cluster.digests().getFirst());
  }

  @Test
  @Tag("long")
  void aRunThatSleepsBetweenAttemptsIsStuck() {
    TestCluster cluster = started((context, input) -> call(context, "charge"));
    // The fifth backoff is 16 seconds, which is long enough to suspend the run.
    cluster.advance(20_000);

    assertThat(cluster.engine(2).status().asleepRuns()).isEqualTo(1);
    assertThat(stuckWorkflowIds(cluster, 3, Duration.ofSeconds(20))).containsExactly("w");
    assertThat(cluster.describe(3, "w").activities().getFirst().error())
        .contains("the bank is closed");
  }

  @Test
  void openRunsAreListedWhetherTheySleepOrNotAndPageByPage() {
    TestCluster cluster =
        started(
            (context, input) -> input.equals("in") ? context.receive("go", String.class) : input);
    for (int i = 0; i < 20; i++) {
      cluster.submit("w", "asleep-" + i, "\"in\"");
      cluster.submit("w", "over-" + i, "\"out\"");
    }
    cluster.advance(1_000);
    assertThat(cluster.engine(2).status().asleepRuns()).isEqualTo(21);
    for (int i = 0; i < 20; i++) {
      cluster.submit("w", "awake-" + i, "\"in\"");
    }
    cluster.settle();

    List<RunSummary> expected =
        new ArrayList<>(cluster.engine(2).views().list(RunFilter.ALL).runs());
    expected.removeIf(run -> run.status() != RunStatus.RUNNING);
    List<RunSummary> open = new ArrayList<>();
    RunFilter filter = RunFilter.ALL.withStatus(RunStatus.RUNNING).withPageSize(7);
    RunPage page;
    do {
      page = cluster.engine(2).views().list(filter);
      open.addAll(page.runs());
      filter = filter.after(page);
    } while (!page.nextPageToken().isEmpty());
    assertThat(open).hasSize(41).isEqualTo(expected);
  }

  @Test
  void anUnconsumedSignalIsVisible() {
    TestCluster cluster = started((context, input) -> context.receive("go", String.class));
    cluster.settle();
    for (String name : List.of("start", "proceed")) {
      var _ =
          cluster
              .engine(1)
              .requests()
              .execute(
                  new Request.Signal(
                      "w", name, name, "\"\"".getBytes(StandardCharsets.UTF_8), false));
    }
    cluster.settle();

    assertThat(cluster.describe(2, "w").signals()).containsExactly("start", "proceed");
    assertThat(cluster.describe(2, "w").activities().getFirst().name()).isEqualTo("go");
  }

  @Test
  void aBlockedReplicaIsReported() {
    WorkflowType<String, String> type =
        WorkflowType.of(
            "w",
            1,
            String.class,
            String.class,
            (context, input) -> context.receive("go", String.class));
    TestCluster cluster = TestCluster.of(3, type);
    cluster.elect(1);
    cluster.crash(3);
    cluster.node(3).registered = List.of();
    cluster.restart(3);
    cluster.submit("w", "w", "\"in\"");
    cluster.settle();

    assertThat(cluster.describe(1, "w").activities())
        .extracting(RunActivity::kind)
        .containsExactly("signal");
    RunActivity blocked = cluster.describe(3, "w").activities().getFirst();
    assertThat(blocked.kind()).isEqualTo("blocked");
    assertThat(blocked.node()).isEqualTo("n3");
    assertThat(blocked.text()).contains("w version 1 is not registered on node n3");
  }
}
