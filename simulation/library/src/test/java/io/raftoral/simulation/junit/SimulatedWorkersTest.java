package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.simulation.workflow.SimRuntime;
import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.HistoryDetails;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.TaskStatus;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.Worker;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Behaviour that is specific to tasks: waiting for workers, and worker failures. */
class SimulatedWorkersTest {
  private static final TaskType<String, String> RENDER =
      TaskType.of("render", String.class, String.class)
          .withTimeout(Duration.ofDays(1))
          .withRetry(RetryPolicy.exponential(2, Duration.ofMillis(10)));

  @DistributedWorkflow
  public static class Report {
    public String run(String title) {
      return Workflow.task(RENDER, title).call();
    }
  }

  private final SimulatedCluster.Builder builder = VirtualCluster.of(3).owners(Owners.EVERY_NODE);

  /** The inputs of the tasks that have begun, and any other events that a task handler reports. */
  private final List<String> taskEvents = new ArrayList<>();

  private final List<Long> stepNanos = new ArrayList<>();

  @SuppressWarnings("NullAway.Init")
  private VirtualCluster cluster;

  @AfterEach
  void closeCluster() {
    cluster.close();
  }

  private static WorkflowType<String, String> type(WorkflowCode<String, String> code) {
    return WorkflowType.of("report", 1, String.class, String.class, code);
  }

  private WorkflowType<String, String> open(WorkflowCode<String, String> code) {
    WorkflowType<String, String> type = type(code);
    cluster = builder.register(type).open();
    return type;
  }

  private Worker startWorker(Duration taskTime) {
    return startWorker(taskTime, 8);
  }

  private Worker startWorker(Duration taskTime, int concurrency) {
    return cluster
        .client()
        .worker()
        .concurrency(concurrency)
        .lease(Duration.ofSeconds(2))
        .handle(
            RENDER,
            (input, effect) -> {
              taskEvents.add(input);
              Objects.requireNonNull(SimRuntime.ofEffect()).sleep(taskTime.toNanos());
              return input + effect.attempt();
            })
        .start();
  }

  private void awaitTaskEvents(int count) {
    cluster.session().await("the tasks", () -> taskEvents.size() >= count);
  }

  @Test
  void anAnnotatedWorkflowCallsATask() {
    cluster =
        builder
            .register(Report.class)
            .worker(worker -> worker.handle(RENDER, (title, effect) -> title + ".pdf"))
            .open();
    assertThat(cluster.start(Report::run, "w", "sales").result()).isEqualTo("sales.pdf");
  }

  @Test
  void aHandlerThatIgnoresItsInterruptIsListedAsRunningAndNamedInTheHistory() {
    var type =
        open((context, title) ->
            context
                .task(RENDER, title)
                .withRetry(RetryPolicy.NONE)
                .withTimeout(Duration.ofSeconds(1))
                .call());
    var _ =
        cluster
            .client()
            .worker()
            .name("stuck")
            .concurrency(1)
            .handle(
                RENDER,
                (title, effect) -> {
                  try {
                    Objects.requireNonNull(SimRuntime.ofEffect())
                        .sleep(Duration.ofHours(1).toNanos());
                  } catch (InterruptedException ignored) {
                    SimRuntime runtime = Objects.requireNonNull(SimRuntime.ofEffect());
                    runtime.sleep(Duration.ofSeconds(25).toNanos());
                    taskEvents.add("still hangs");
                    runtime.sleep(Duration.ofSeconds(1).toNanos());
                    runtime.schedule(8_000, () -> taskEvents.add("has returned"));
                  }
                  return title;
                })
            .start();
    assertThatThrownBy(cluster.client().start(type, "w", "sales")::result)
        .hasMessageContaining("TimeoutException");

    awaitTaskEvents(1);
    assertThat(cluster.client().tasks().status().workers())
        .extracting(TaskStatus.ConnectedWorker::running)
        .containsExactly(1);
    assertThat(cluster.client().tasks().status().tasks())
        .extracting(TaskStatus.Demand::workers)
        .containsExactly(0);
    awaitTaskEvents(2);
    assertThat(cluster.client().tasks().status().workers())
        .extracting(TaskStatus.ConnectedWorker::running)
        .containsExactly(0);
    assertThat(cluster.client().tasks().status().tasks())
        .extracting(TaskStatus.Demand::workers)
        .containsExactly(1);
    HistoryDetails history = cluster.client().historyDetails("w", "", 10);
    assertThat(history.page().entries())
        .map(entry -> history.worker(entry).orElse("none"))
        .containsExactly("stuck", "none");
  }

  private static WorkflowCode<String, String> renderAndWait(String... titles) {
    return (context, _) -> {
      for (String title : titles) {
        var _ = context.task(RENDER, title).call();
      }
      context.sleep(Duration.ofMinutes(2));
      return context.task(RENDER, "index").call();
    };
  }

  @Test
  void taskInsertedBeforeARecordedOneBlocksInsteadOfRepeatingIt() {
    TaskType<String, String> unhandled =
        TaskType.of("print", String.class, String.class)
            .withTimeout(Duration.ofDays(1))
            .withRetry(RetryPolicy.NONE);
    var before =
        open((context, _) ->
            context.task(RENDER, "invoice").call() + context.task(unhandled, "").call());
    var _ = startWorker(Duration.ZERO);
    var _ = cluster.start(before, "w", "");
    cluster.advance(Duration.ofSeconds(5));

    assertThatThrownBy(
            () -> {
              cluster.deploy(type(renderAndWait("cover", "invoice")));
              cluster.advance(Duration.ofSeconds(30));
            })
        .hasMessageContaining("A call was inserted");
    assertThatThrownBy(cluster::close).hasMessageContaining("A call was inserted");
    assertThat(taskEvents).containsExactly("invoice");
  }

  @Test
  void changedInputOfARecordedTaskIsTolerated() {
    var before = open(renderAndWait("invoice"));
    var _ = startWorker(Duration.ZERO);
    var run = cluster.start(before, "w", "");
    cluster.advance(Duration.ofSeconds(5));

    cluster.deploy(type(renderAndWait("receipt")));

    assertThat(run.result()).isEqualTo("index1");
    assertThat(taskEvents).containsExactly("invoice", "index");
  }

  @Test
  void waitingForAWorkerUsesNoAttemptAndNoTimeoutAndSurvivesFailovers() {
    var type =
        open((context, input) ->
            context
                .task(RENDER, input)
                .withDelivery(Delivery.AT_MOST_ONCE)
                .withTimeout(Duration.ofSeconds(1))
                .call());
    SimulatedRun<String> run = cluster.start(type, "w", "a");
    cluster.advance(Duration.ofDays(1));
    cluster.restartAll();
    cluster.advance(Duration.ofDays(1));

    assertThat(run.describe().activities().getFirst().brief())
        .isEqualTo("waits for a worker for task render");
    TaskStatus.Demand demand = cluster.client().tasks().status().tasks().getFirst();
    assertThat(demand.oldestWorkflowId()).isEqualTo("w");
    assertThat(demand.oldestAge()).isGreaterThan(Duration.ofHours(47));
    var _ = startWorker(Duration.ofMillis(100));
    assertThat(run.result()).isEqualTo("a1");
  }

  @Test
  void aTaskThatWaitsForAWorkerCanBeCancelled() {
    var type = open((context, input) -> context.task(RENDER, input).call());
    SimulatedRun<String> run = cluster.start(type, "w", "a");
    cluster.advance(Duration.ofSeconds(1));
    run.cancel("not needed");
    assertThatThrownBy(run::result).hasMessageContaining("not needed");
    assertThat(cluster.client().tasks().status().tasks()).isEmpty();
  }

  @Test
  void anAtMostOnceTaskThatLosesARaceBeforeAWorkerGetsItHasNoUnknownOutcome() {
    var type =
        type((context, input) ->
            context.race(
                List.of(
                    context
                            .task(RENDER, input)
                            .withTimeout(Duration.ofSeconds(1))
                            .withDelivery(Delivery.AT_MOST_ONCE)
                        ::call,
                    () -> {
                      context.commit();
                      return "cached";
                    })));
    builder.register(type);
    int cancelledAfterIntent = 0;
    for (int seed = 1; seed <= 20; seed++) {
      try (VirtualCluster each = builder.seed(seed).open()) {
        cluster = each;
        var _ = startWorker(Duration.ZERO);
        cluster.advance(Duration.ofSeconds(5));

        SimulatedRun<String> run = cluster.start(type, "w", "a");

        assertThat(run.result()).isEqualTo("cached");
        if (run.describe().journal().stream().anyMatch(entry -> entry.kind().equals("intent"))) {
          assertThat(run.describe().journal())
              .extracting(entry -> entry.kind())
              .containsSubsequence("intent", "cancel");
          cancelledAfterIntent++;
        }
        assertThat(cluster.client().warnings("w", run.describe().summary().run())).isEmpty();
        cluster.advance(Duration.ofMinutes(1));
        assertThat(taskEvents).isEmpty();
      }
    }
    assertThat(cancelledAfterIntent).isPositive();
  }

  @Test
  void heartbeatsKeepATaskThatOutlastsItsLease() {
    var type = open((context, input) -> context.task(RENDER, input).call());
    var _ = startWorker(Duration.ofSeconds(7));
    assertThat(cluster.start(type, "w", "a").result()).isEqualTo("a1");
  }

  @Test
  void aLostWorkerTimesOutItsAttemptAndItsQueuePermitIsRetained() {
    var type = open((context, input) -> context.task(RENDER, input).withLimit("printer").call());
    cluster
        .client()
        .queues()
        .put("printer", QueueLimits.atMost(1).withKeptFor(Duration.ofMinutes(1)));
    var _ = startWorker(Duration.ofHours(1));
    SimulatedRun<String> run = cluster.start(type, "w", "a");
    awaitTaskEvents(1);
    Instant killTime = cluster.now();
    cluster.killWorkers();
    var _ = startWorker(Duration.ZERO);

    assertThat(run.result()).isEqualTo("a2");
    assertThat(Duration.between(killTime, cluster.now())).isGreaterThan(Duration.ofSeconds(59));
    assertThat(run.describe().journal())
        .anyMatch(entry -> entry.value().contains("sent no heartbeat within its lease of PT2S"));
  }

  @Test
  void aLostWorkerLeavesAnAtMostOnceOutcomeUnknown() {
    var type =
        open((context, input) ->
            context.task(RENDER, input).withDelivery(Delivery.AT_MOST_ONCE).call());
    var _ = startWorker(Duration.ofHours(1));
    SimulatedRun<String> run = cluster.start(type, "w", "a");
    awaitTaskEvents(1);
    cluster.killWorkers();
    var _ = startWorker(Duration.ZERO);
    assertThatThrownBy(run::result).hasMessageContaining("OutcomeUnknownException");
    assertThat(taskEvents).hasSize(1);
  }

  @Test
  @Tag("long")
  void scalingToZeroAndBackFailsNoAttempt() {
    var type =
        open((context, input) ->
            context.task(RENDER, input).withDelivery(Delivery.AT_MOST_ONCE).call());
    List<SimulatedRun<String>> runs =
        IntStream.range(0, 40).mapToObj(i -> cluster.start(type, "w" + i, i + "-")).toList();
    List<Worker> workers =
        List.of(startWorker(Duration.ofMillis(200)), startWorker(Duration.ofMillis(200)));
    awaitTaskEvents(10);
    workers.forEach(Worker::close);
    assertThat(taskEvents.size()).isLessThan(runs.size());
    cluster.advance(Duration.ofHours(1));

    var _ = startWorker(Duration.ofMillis(10));
    assertThat(runs).extracting(SimulatedRun::result).allMatch(result -> result.endsWith("-1"));
    assertThat(taskEvents).hasSize(runs.size());
  }

  @Test
  void aNodeWithoutQuorumDoesNotTieUpWorkers() {
    var type = open((context, input) -> context.task(RENDER, input).call());
    List<String> ids = IntStream.range(0, 90).mapToObj(i -> "w" + i).toList();
    ids.forEach(id -> cluster.start(type, id, id));
    cluster.advance(Duration.ofSeconds(1));
    String isolated =
        cluster.nodes().stream()
            .filter(node -> !node.equals(cluster.leader()))
            .findFirst()
            .orElseThrow();
    cluster.partition(isolated);
    cluster.session().runFor(Duration.ofSeconds(2), () -> false);

    var _ = startWorker(Duration.ofMillis(20));
    // The limit allows for 240 ms of work, and for one request to take tasks, which the isolated
    // node holds for 200 ms.
    assertThat(
            cluster.session().runFor(Duration.ofMillis(700), () -> taskEvents.size() >= ids.size()))
        .isTrue();
    assertThat(taskEvents).containsExactlyInAnyOrderElementsOf(ids);
  }

  @Test
  void saturatedWorkersDoNotDelayAnIdleOne() {
    var type = open((context, input) -> context.task(RENDER, input).call());
    for (int busy = 1; busy <= 3; busy++) {
      var _ = startWorker(Duration.ofHours(1), 1);
      cluster.start(type, "long" + busy, "long");
      awaitTaskEvents(busy);
    }
    cluster.session().runFor(Duration.ofMillis(100), () -> false);
    // The idle worker's polls are the newest, so each node wakes the saturated workers first.
    var _ = startWorker(Duration.ZERO);
    cluster.session().runFor(Duration.ofMillis(100), () -> false);

    for (int i = 0; i < 10; i++) {
      String id = "w" + i;
      cluster.start(type, id, id);
      assertThat(cluster.session().runFor(Duration.ofMillis(10), () -> taskEvents.contains(id)))
          .as("%s begins before its node wakes all workers", id)
          .isTrue();
    }
  }

  @Test
  void anOverloadedWorkerCompletesEveryTaskInItsFirstAttempt() {
    // The backlog lasts longer than both a lease and the timeout of an attempt.
    var type =
        open((context, title) ->
            context.task(RENDER, title).withTimeout(Duration.ofSeconds(1)).call());
    var _ = startWorker(Duration.ofMillis(800), 2);
    List<String> ids = IntStream.range(0, 40).mapToObj(i -> "w" + i).toList();
    var runs = ids.stream().map(id -> cluster.start(type, id, id)).toList();
    assertThat(taskEvents).hasSizeLessThan(ids.size() / 2);

    runs.forEach(run -> assertThat(run.result()).isEqualTo(run.id() + "1"));
    assertThat(taskEvents).containsExactlyInAnyOrderElementsOf(ids);
  }

  @Test
  void aSequentialTaskWaitsForNoTimer() {
    builder.owners(Owners.LEADER);
    var type =
        open((context, kind) -> {
          for (int i = 0; i < 200; i++) {
            if (kind.equals("task")) {
              context.task(RENDER, kind).call();
            } else {
              context
                  .sideEffect("local", String.class, effect -> recordStep())
                  .withTimeout(Duration.ofHours(1))
                  .call();
            }
          }
          return kind;
        });
    cluster.client().worker().handle(RENDER, (input, effect) -> recordStep()).start();

    // The shortest timer would add 1 ms of simulated time to each task.
    Duration local = medianStep(type, "local");
    assertThat(medianStep(type, "task")).isLessThan(local.plusMillis(1));
  }

  private String recordStep() {
    stepNanos.add(Objects.requireNonNull(SimRuntime.ofEffect()).nanoTime());
    return "";
  }

  /** Returns the median, because the simulator stalls threads at random. */
  private Duration medianStep(WorkflowType<String, String> type, String kind) {
    stepNanos.clear();
    assertThat(cluster.start(type, kind, kind).result()).isEqualTo(kind);
    long[] gaps =
        IntStream.range(1, stepNanos.size())
            .mapToLong(i -> stepNanos.get(i) - stepNanos.get(i - 1))
            .sorted()
            .toArray();
    return Duration.ofNanos(gaps[gaps.length / 2]);
  }

  @Test
  void aLocalEffectCanBecomeATaskWhileRunsAreOpen() {
    var type =
        open((context, input) ->
            context
                    .sideEffect("render", String.class, effect -> "local")
                    .withTimeout(Duration.ofHours(1))
                    .call()
                + context.receive("go", String.class));
    SimulatedRun<String> run = cluster.start(type, "w", "a");
    cluster.advance(Duration.ofSeconds(1));
    cluster.deploy(
        type((context, input) ->
            context.task(RENDER, input).withRetry(RetryPolicy.NONE).call()
                + context.receive("go", String.class)));
    run.signal("go", "!");
    assertThat(run.result()).isEqualTo("local!");
  }

  @Test
  void anOversizedInputFailsWithoutAWorker() {
    var type = open((context, input) -> context.task(RENDER, input.repeat(1 << 20)).call());
    assertThatThrownBy(cluster.start(type, "w", "a")::result)
        .hasMessageContaining("the input of task render in w has 1048578 bytes")
        .hasMessageContaining("the task was not run");
  }
}
