package io.raftoral.workflow.internal.node;

import static io.raftoral.workflow.internal.node.TestCluster.MAX_WAIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.raftoral.workflow.AesGcm;
import io.raftoral.workflow.ClientOptions;
import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.EncryptionKeys;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RetryLaterException;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.TaskStatus;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.Tasks;
import io.raftoral.workflow.Tasks.Verdict;
import io.raftoral.workflow.ValueCodec;
import io.raftoral.workflow.Worker;
import io.raftoral.workflow.WorkflowHandle;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.engine.replica.RunMemory;
import io.raftoral.workflow.internal.metrics.MetricsSource;
import io.raftoral.workflow.metrics.RaftoralMetrics;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Workers and the worker protocol against real nodes. Each test uses a task name of its own. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class WorkersTest {
  record Job(String task, String text) {}

  private static final WorkflowType<Job, Integer> COUNT =
      WorkflowType.of(
          "count",
          1,
          Job.class,
          Integer.class,
          (context, job) -> context.task(task(job.task()), job.text()).call());

  @SuppressWarnings("NullAway.Init")
  private TestCluster cluster;

  @SuppressWarnings("NullAway.Init")
  private RaftoralClient client;

  private static TaskType<String, Integer> task(String name) {
    return TaskType.of(name, String.class, Integer.class)
        .withTimeout(Duration.ofDays(1))
        .withRetry(RetryPolicy.exponential(5, Duration.ofMillis(1)));
  }

  @BeforeAll
  void startCluster(@TempDir Path directory) {
    cluster = new TestCluster(directory, 3, COUNT);
    cluster.owners = Owners.EVERY_NODE;
    cluster.others = (name, builder) -> builder.electionTimeout(Duration.ofSeconds(1));
    client = cluster.startAll().remote();
  }

  @AfterAll
  void stopCluster() {
    client.close();
    cluster.close();
  }

  private static List<WorkflowHandle<Integer>> start(
      RaftoralClient caller, String task, int runs, String text) {
    return IntStream.range(0, runs)
        .mapToObj(i -> caller.start(COUNT, task + "-" + i, new Job(task, text)))
        .toList();
  }

  private WorkflowHandle<Integer> start(String task) {
    return start(client, task, 1, "abc").getFirst();
  }

  private Tasks.Execution take(String task, Duration lease) {
    return client.tasks().take("raw", List.of(task), 1, lease, MAX_WAIT, () -> true).getFirst();
  }

  private Tasks.Execution take(String task) {
    return take(task, MAX_WAIT);
  }

  private static int waiting(RaftoralClient caller, String task) {
    return caller.tasks().status().tasks().stream()
        .filter(each -> each.name().equals(task))
        .mapToInt(TaskStatus.Demand::waiting)
        .sum();
  }

  @Test
  void aWorkerInsideANodeServesTheTasksOfAllNodes() {
    Set<String> owners = ConcurrentHashMap.newKeySet();
    List<WorkflowHandle<Integer>> runs = start(client, "inside", 30, "abc");
    try (Worker _ =
        cluster
            .node("n1")
            .client()
            .worker()
            .handle(
                task("inside"),
                (text, effect) -> {
                  owners.add(effect.node());
                  return text.length();
                })
            .start()) {
      assertThat(runs).allSatisfy(run -> assertThat(run.result()).isEqualTo(3));
    }
    assertThat(owners).containsExactlyInAnyOrder("n1", "n2", "n3");
  }

  @Test
  void closingAWorkerFinishesItsTasksAndTakesNoMore() throws InterruptedException {
    CountDownLatch proceed = new CountDownLatch(1);
    Worker worker =
        client
            .worker()
            .concurrency(2)
            .handle(
                task("drain"),
                (text, effect) -> {
                  proceed.await();
                  return effect.attempt();
                })
            .start();
    List<WorkflowHandle<Integer>> runs = start(client, "drain", 3, "");
    await().atMost(MAX_WAIT).until(() -> worker.running() == 2 && waiting(client, "drain") == 1);
    Thread closing = Thread.ofPlatform().start(worker::close);
    await().atMost(MAX_WAIT).until(() -> closing.getState() == Thread.State.WAITING);
    proceed.countDown();
    closing.join();

    assertThat(client.tasks().complete(take("drain").id(), "7").verdict())
        .isEqualTo(Verdict.ACCEPTED);
    assertThat(runs).extracting(WorkflowHandle::result).containsExactlyInAnyOrder(1, 1, 7);
  }

  @Test
  void aTaskThatOutlastsTheShutdownTimeoutIsRetriedWithoutWaitingForItsLease() {
    Worker worker =
        client
            .worker()
            .lease(Duration.ofMinutes(10))
            .handle(
                task("slow"),
                (text, effect) -> {
                  effect.progress().report("half");
                  new CountDownLatch(1).await();
                  return 0;
                })
            .start();
    WorkflowHandle<Integer> run = start("slow");
    await()
        .atMost(MAX_WAIT)
        .until(
            () -> run.describe().activities().stream().anyMatch(each -> each.reportedAt() != null));
    worker.close(Duration.ZERO);

    Tasks.Execution retry = take("slow");
    assertThat(retry.effect().attempt()).isEqualTo(2);
    assertThat(retry.progressJson()).isEqualTo("\"half\"");
  }

  @Test
  @Tag("long")
  void inputsThatExceedOneResponseTogetherAreAllDelivered() {
    String text = "x".repeat(900_000);
    List<WorkflowHandle<Integer>> runs = start(client, "large", 12, text);
    try (Worker _ =
        client
            .worker()
            .concurrency(12)
            .handle(task("large"), (input, effect) -> input.length() * effect.attempt())
            .start()) {
      assertThat(runs).allSatisfy(run -> assertThat(run.result()).isEqualTo(text.length()));
    }
  }

  @Test
  void aLateResultIsRejectedAndDoesNotCompleteTheRetry() {
    SimpleMeterRegistry meters = new SimpleMeterRegistry();
    cluster.nodes().forEach(node -> new RaftoralMetrics(node).bindTo(meters));
    WorkflowHandle<Integer> run = start("late");
    Tasks.Execution first = take("late", Duration.ofSeconds(1));
    Tasks.Execution second = take("late");

    Tasks.Receipt late = client.tasks().complete(first.id(), "1");
    assertThat(late.verdict()).isEqualTo(Verdict.GONE);
    assertThat(late.message()).contains("worker raw sent no heartbeat within its lease of PT1S");
    assertThat(client.tasks().heartbeat(first.id(), null).verdict()).isEqualTo(Verdict.GONE);
    assertThat(second.effect().operationKey()).isEqualTo(first.effect().operationKey());
    String[] tags = {"task", "late", "node", second.effect().node()};
    await()
        .atMost(MAX_WAIT)
        .untilAsserted(() -> {
          assertThat(
                  meters.get("raftoral.tasks.leases.expired").tags(tags).functionCounter().count())
              .isEqualTo(1);
          assertThat(meters.get("raftoral.tasks.demand").tags(tags).gauge().value()).isEqualTo(1);
          assertThat(meters.get("raftoral.tasks.waiting").tags(tags).gauge().value()).isZero();
          assertThat(meters.get("raftoral.tasks.workers").tags(tags).gauge().value()).isEqualTo(1);
        });
    client.tasks().complete(second.id(), "2");
    assertThat(run.result()).isEqualTo(2);
  }

  @Test
  void theFirstResultWins() {
    WorkflowHandle<Integer> run = start("twice");
    String id = take("twice").id();
    assertThat(client.tasks().complete(id, "1").verdict()).isEqualTo(Verdict.ACCEPTED);
    assertThat(client.tasks().complete(id, "2").verdict()).isEqualTo(Verdict.DUPLICATE);
    assertThat(run.result()).isEqualTo(1);
  }

  @Test
  void anInvalidResultFailsTheTaskWithoutARetry() {
    Map<String, Verdict> results =
        Map.of(
            "{\"unclosed",
            Verdict.MALFORMED,
            "1 2",
            Verdict.MALFORMED,
            "",
            Verdict.MALFORMED,
            "1".repeat(2 << 20),
            Verdict.TOO_LARGE,
            "1".repeat(5 << 20),
            Verdict.TOO_LARGE);
    results.forEach((json, verdict) -> {
      WorkflowHandle<Integer> run =
          start("invalid" + json.length() + verdict.name() + json.hashCode());
      Tasks.Receipt receipt =
          client.tasks().complete(take(run.id().replaceFirst("-0$", "")).id(), json);
      assertThat(receipt.verdict()).isEqualTo(verdict);
      assertThat(receipt.message()).contains("the result").contains("is not run again");
      assertThatThrownBy(run::result).hasMessageContaining("is not run again");
    });
  }

  @Test
  void anIdThatNoNodeIssuedCompletesNothing() {
    WorkflowHandle<Integer> run = start("forged");
    String id = take("forged").id();
    assertThatThrownBy(() -> client.tasks().complete("17", "1"))
        .isInstanceOf(RefusedException.class)
        .hasMessageContaining("is not an execution ID");
    for (String other :
        List.of(id.replaceFirst("\\.\\w+\\.", ".abc."), id.replaceFirst("n\\d", "n9"))) {
      assertThat(client.tasks().complete(other, "1").verdict()).isEqualTo(Verdict.GONE);
    }
    client.tasks().complete(id, "2");
    assertThat(run.result()).isEqualTo(2);
  }

  @Test
  void aReleasedTaskKeepsItsAttemptAndGetsANewId() {
    WorkflowHandle<Integer> run = start("released");
    Tasks.Execution first = take("released");
    client.tasks().release(first.id());
    Tasks.Execution second = take("released");
    assertThat(second.effect()).isEqualTo(first.effect());
    assertThat(client.tasks().complete(first.id(), "1").verdict()).isEqualTo(Verdict.GONE);
    client
        .tasks()
        .fail(
            second.id(),
            new Tasks.TaskFailure("Declined", "no funds", false, Duration.ZERO, Map.of()));
    assertThatThrownBy(run::result).hasMessageContaining("Declined: no funds");
  }

  @Test
  @Tag("long")
  void aNodeThatShutsDownWaitsForTheResultsOfItsTasks(@TempDir Path directory)
      throws InterruptedException {
    CountDownLatch proceed = new CountDownLatch(1);
    AtomicInteger executions = new AtomicInteger();
    try (TestCluster rolling = new TestCluster(directory, 3, COUNT)) {
      rolling.owners = Owners.EVERY_NODE;
      rolling.others = cluster.others;
      try (RaftoralClient remote = rolling.startAll().remote();
          Worker worker =
              remote
                  .worker()
                  .handle(
                      task("roll"),
                      (text, effect) -> {
                        proceed.await();
                        return executions.incrementAndGet();
                      })
                  .start()) {
        WorkflowHandle<Integer> run = start(remote, "roll", 1, "").getFirst();
        await().atMost(MAX_WAIT).until(() -> worker.running() == 1);
        RaftoralNode owner = rolling.node(String.valueOf(run.describe().owner()));
        double share = owner.status().share();
        Thread closing = Thread.ofPlatform().start(() -> owner.close(MAX_WAIT));
        await().atMost(MAX_WAIT).until(() -> owner.status().share() < share);
        proceed.countDown();
        closing.join();
        assertThat(run.result()).isEqualTo(1);
      }
    }
  }

  @Test
  void aClientWithoutTheKeyCannotReadATaskAndDoesNotLoseIt(@TempDir Path directory) {
    ValueCodec codec = AesGcm.of(EncryptionKeys.NONE.withEncrypting("k1", new byte[32]));
    try (TestCluster secret = new TestCluster(directory, 1, COUNT)) {
      secret.others = (name, builder) -> builder.valueCodec(codec);
      try (RaftoralClient keyless = secret.startAll().remote();
          RaftoralClient keyed =
              RaftoralClient.connect(ClientOptions.of(secret.addresses()).withValueCodec(codec))) {
        WorkflowHandle<Integer> run = start(keyed, "secret", 1, "abc").getFirst();
        assertThatThrownBy(() ->
                keyless.tasks().take("raw", List.of("secret"), 1, MAX_WAIT, MAX_WAIT, () -> true))
            .isInstanceOf(PayloadException.class)
            .hasMessageContaining("no value codec is configured");
        try (Worker _ =
            keyed
                .worker()
                .handle(task("secret"), (text, effect) -> text.length() * effect.attempt())
                .start()) {
          assertThat(run.result()).isEqualTo(3);
        }
      }
    }
  }

  @Test
  @Tag("long")
  void aBacklogWithoutWorkersStaysWithinTheMemoryBudget(@TempDir Path directory) {
    long budget = 4 << 20;
    int backlog = 300;
    String text = "x".repeat(20_000);
    try (TestCluster small = new TestCluster(directory, 1, COUNT)) {
      small.others = (name, builder) -> builder.maxRunMemoryBytes(budget);
      RaftoralNode node = small.startAll().leader();
      List<WorkflowHandle<Integer>> runs = start(node.client(), "backlog", backlog, text);

      // Autoscalers see the whole backlog, although most of its runs have no threads.
      await().atMost(MAX_WAIT).until(() -> waiting(node.client(), "backlog") == backlog);
      RunMemory.Usage usage = ((MetricsSource) node).measurements().engine().memory();
      assertThat(usage.usedBytes()).isLessThanOrEqualTo(budget);
      assertThat((long) usage.loadedRuns() * 2 * text.length()).isLessThan(budget);
      assertThat(usage.suspendedRuns()).isGreaterThan(backlog / 2);
      assertThat(runs.getFirst().describe().activities().getFirst().brief())
          .isEqualTo("waits for a worker for task backlog");

      WorkflowHandle<Integer> other = start(node.client(), "other", 1, "abc").getFirst();
      try (Worker _ =
          node.client().worker().handle(task("other"), (input, effect) -> input.length()).start()) {
        assertThat(other.result()).isEqualTo(3);
      }
      try (Worker _ =
          node.client()
              .worker()
              .handle(task("backlog"), (input, effect) -> effect.attempt())
              .start()) {
        assertThat(runs).allSatisfy(run -> assertThat(run.result()).isEqualTo(1));
      }
      assertThat(waiting(node.client(), "backlog")).isZero();
    }
  }

  @Test
  void aFailureWithARetryDelayHasItsOwnTypeAndIsARetryLaterException(@TempDir Path directory) {
    var pay =
        TaskType.of("pay", String.class, String.class)
            .withTimeout(Duration.ofDays(1))
            .withRetry(
                RetryPolicy.exponential(2, Duration.ofMillis(1))
                    .notExecutedOn(List.of(RetryLaterException.class)));
    WorkflowType<String, String> type =
        WorkflowType.of(
            "order",
            1,
            String.class,
            String.class,
            (context, input) -> {
              try {
                return context.task(pay, input).withDelivery(Delivery.AT_MOST_ONCE).call();
              } catch (SideEffectFailedException failed) {
                return failed.failureType() + " " + failed.is(RetryLaterException.class);
              }
            });
    try (TestCluster cluster = new TestCluster(directory, 1, type)) {
      RaftoralNode node = cluster.start("n1");
      var run = node.client().start(type, "a", "");
      Tasks tasks = node.client().tasks();
      for (int attempt = 1; attempt <= 2; attempt++) {
        var taken =
            await()
                .atMost(TestCluster.MAX_WAIT)
                .until(
                    () ->
                        tasks.take(
                            "w",
                            List.of("pay"),
                            1,
                            TestCluster.MAX_WAIT,
                            Duration.ofSeconds(5),
                            () -> true),
                    found -> !found.isEmpty());
        tasks.fail(
            taken.getFirst().id(),
            new Tasks.TaskFailure("Busy", "", true, Duration.ofMillis(1), Map.of()));
      }
      assertThat(run.result(TestCluster.MAX_WAIT)).isEqualTo("Busy true");
    }
  }
}
