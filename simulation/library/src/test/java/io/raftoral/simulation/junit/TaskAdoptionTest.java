package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.simulation.workflow.SimRuntime;
import io.raftoral.workflow.AesGcm;
import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.Effect;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.EncryptionKeys;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.Tasks;
import io.raftoral.workflow.Worker;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowInterceptor;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.worker.WorkerBuilder;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests task adoption: when a run's owner fails, the new owner takes over a task that is still
 * running on a worker, instead of starting it again. Also tests workers that decline an input that
 * they cannot read, total timeouts, and cancellations that wait for a task to stop.
 */
class TaskAdoptionTest {
  private static final TaskType<String, String> RENDER =
      TaskType.of("render", String.class, String.class)
          .withTimeout(Duration.ofDays(1))
          .withRetry(RetryPolicy.NONE);

  private enum OldFormat {
    PDF
  }

  private final SimulatedCluster.Builder builder = VirtualCluster.of(3);
  private final List<String> events = new ArrayList<>();

  @SuppressWarnings("NullAway.Init")
  private VirtualCluster cluster;

  @SuppressWarnings("NullAway.Init")
  private WorkflowType<String, String> type;

  @AfterEach
  void closeCluster() {
    cluster.close();
  }

  private void open(WorkflowCode<String, String> code) {
    type = WorkflowType.of("report", 1, String.class, String.class, code);
    cluster = builder.register(type).open();
  }

  private static Effect<String> atMostOnceTask(WorkflowContext context, String input) {
    return context.task(RENDER, input).withDelivery(Delivery.AT_MOST_ONCE);
  }

  private SimulatedRun<String> start(String id) {
    return cluster.start(type, id, id);
  }

  private static void sleep(long ms) throws InterruptedException {
    Objects.requireNonNull(SimRuntime.ofEffect()).sleep(ms * 1_000_000);
  }

  private void runForMs(long ms) {
    cluster.session().runFor(Duration.ofMillis(ms), () -> false);
  }

  /** Takes {@code ms}, or six more seconds after an interrupt. */
  private String work(String input, long ms) throws InterruptedException {
    events.add("begin " + input);
    try {
      sleep(ms);
    } catch (InterruptedException interrupted) {
      sleep(6_000);
      events.add("stopped " + input);
      if (!input.equals("returns")) {
        throw interrupted;
      }
    }
    events.add("end " + input);
    return input;
  }

  private void startWorker(long taskMs) {
    startWorker(taskMs, 8);
  }

  private void startWorker(long taskMs, int concurrency) {
    cluster
        .client()
        .worker()
        .concurrency(concurrency)
        .handle(RENDER, (input, _) -> work(input, taskMs))
        .start();
  }

  private void startOutdatedWorker() {
    cluster
        .client()
        .worker()
        .handle(
            TaskType.of("render", OldFormat.class, String.class).withTimeout(Duration.ofDays(1)),
            (_, _) -> "old")
        .start();
  }

  private void failOver(String id) {
    String killed = cluster.killOwner(id);
    runForMs(5_000);
    cluster.restart(killed);
    runForMs(2_000);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void tasksInBranchesSurviveTwoFailovers(boolean everyNode) {
    builder.owners(everyNode ? Owners.EVERY_NODE : Owners.LEADER);
    open((context, _) ->
        context
            .all(
                List.<Callable<String>>of(
                    atMostOnceTask(context, "a")::call, context.task(RENDER, "b")::call))
            .toString());
    startWorker(12_000);
    var run = start("w");
    runForMs(2_000);
    failOver("w");
    // The tasks end during this failover.
    runForMs(2_500);
    failOver("w");

    assertThat(run.result()).isEqualTo("[a, b]");
    assertThat(events).containsExactlyInAnyOrder("begin a", "begin b", "end a", "end b");
  }

  /** Runs an action before the body of the first adopted attempt. */
  private void interceptAdoption(Callable<?> action) {
    builder.interceptor(
        new WorkflowInterceptor() {
          private int calls;

          @Override
          public <T extends @Nullable Object> T effect(EffectContext effect, Callable<T> attempt)
              throws Exception {
            if (++calls == 2) {
              events.add("adopted");
              var _ = action.call();
            }
            return attempt.call();
          }
        });
  }

  private void delayAdoption(long ms) {
    interceptAdoption(() -> {
      sleep(ms);
      return ms;
    });
  }

  private SimulatedRun<String> startAndFailOver(Duration timeout) {
    open((context, input) -> atMostOnceTask(context, input).withTimeout(timeout).call());
    startWorker(5_000);
    var run = start("w");
    runForMs(2_000);
    failOver("w");
    return run;
  }

  @Test
  void anInterceptorCannotFailATaskThatIsAlreadyRunning() {
    interceptAdoption(() -> {
      throw new IllegalStateException("rate limited");
    });

    assertThat(startAndFailOver(Duration.ofMinutes(5)).result()).isEqualTo("w");
    assertThat(events).containsExactly("begin w", "adopted", "end w");
  }

  @Test
  void aSlowAdoptionDoesNotTimeOutATaskThatHasReturned() {
    delayAdoption(10_000);

    assertThat(startAndFailOver(Duration.ofSeconds(8)).result()).isEqualTo("w");
    assertThat(events).containsExactly("begin w", "adopted", "end w");
  }

  @Test
  void aSlowAdoptionDoesNotMakeTheWorkerDropItsResult() {
    delayAdoption(60_000);
    var run = startAndFailOver(Duration.ofMinutes(5));
    runForMs(25_000);
    failOver("w");

    assertThat(run.result()).isEqualTo("w");
    assertThat(events).containsExactly("begin w", "adopted", "end w");
  }

  @Test
  void aTaskSurvivesARestartOfAllNodes() {
    open((context, input) -> atMostOnceTask(context, input).call());
    startWorker(10_000);
    var run = start("w");
    runForMs(2_000);
    cluster.restartAll();
    runForMs(5_000);

    assertThat(run.result()).isEqualTo("w");
  }

  /** The shorter outages end the owner's lease, but not its epoch. */
  @ParameterizedTest
  @ValueSource(ints = {200, 300, 400, 500, 700, 1_000, 3_000})
  void aTaskIsAdoptedIfAnOutageDelaysItsRecord(int outageMs) {
    type = WorkflowType.of("report", 1, String.class, String.class, this::renderAndCleanUp);
    cluster = VirtualCluster.of(2).register(type).open();
    startWorker(15_000);
    var cancelled = start("cancelled");
    var completed = start("completed");
    runForMs(900);
    String follower = cluster.leader().equals("n1") ? "n2" : "n1";
    cluster.kill(follower);
    runForMs(outageMs);
    cluster.restart(follower);
    runForMs(3_000);
    cluster.client().cancel("cancelled", "test");

    assertThat(completed.result()).isEqualTo("completed");
    assertThatThrownBy(cancelled::result).hasMessageContaining("cancelled");
    assertThat(events)
        .containsExactly(
            "begin cancelled",
            "begin completed",
            "stopped cancelled",
            "cleanup cancelled",
            "end completed",
            "cleanup completed");
  }

  private String renderAndCleanUp(WorkflowContext context, String input) {
    try {
      return context.task(RENDER, input).withCancellationWait(Duration.ofMinutes(1)).call();
    } finally {
      var _ =
          context.shielded(() ->
              context
                  .sideEffect("cleanup", Boolean.class, _ -> events.add("cleanup " + input))
                  .withTimeout(Duration.ofHours(1))
                  .call());
    }
  }

  @Test
  void aTaskWithoutAdoptionStartsAgain() {
    open((context, input) -> context.task(RENDER.withoutAdoption(), input).call());
    startWorker(5_000);
    var run = start("w");
    runForMs(2_000);
    failOver("w");

    assertThat(run.result()).isEqualTo("w");
    assertThat(events).filteredOn("begin w"::equals).hasSize(2);
  }

  @Test
  void losingTheOwnerAndTheWorkerUsesNoAttempt() {
    open((context, input) ->
        (input.equals("once") ? atMostOnceTask(context, input) : context.task(RENDER, input))
            .call());
    startWorker(5_000);
    var atMostOnceRun = start("once");
    var atLeastOnceRun = start("again");
    runForMs(2_000);
    cluster.killWorkers();
    failOver("once");
    startWorker(0);

    assertThat(atLeastOnceRun.result()).isEqualTo("again");
    assertThatThrownBy(atMostOnceRun::result).hasMessageContaining("OutcomeUnknownException");
    assertThat(events).containsOnlyOnce("begin once");
  }

  @Test
  void theAttemptTimeoutCountsFromTheOriginalStart() {
    open(
        (context, input) -> context.task(RENDER, input).withTimeout(Duration.ofSeconds(10)).call());
    startWorker(11_000);
    var run = start("w");
    runForMs(2_000);
    failOver("w");

    assertThatThrownBy(run::result).hasMessageContaining("no outcome within PT10S");
  }

  @Test
  void aPermitOutlivesItsProcessAndIsReleasedWithTheResult() {
    open((context, input) -> atMostOnceTask(context, input).withLimit("printer").call());
    cluster
        .client()
        .queues()
        .put("printer", QueueLimits.atMost(1).withKeptFor(Duration.ofSeconds(5)));
    startWorker(15_000);
    var first = start("a");
    runForMs(2_000);
    start("b");
    failOver("a");

    assertThat(first.result()).isEqualTo("a");
    runForMs(500);
    assertThat(events).containsExactly("begin a", "end a", "begin b");
  }

  @Test
  void thePermitOfATerminatedRunIsRetainedForALease() {
    open((context, input) -> atMostOnceTask(context, input).withLimit("printer").call());
    cluster
        .client()
        .queues()
        .put("printer", QueueLimits.atMost(1).withKeptFor(Duration.ofSeconds(5)));
    startWorker(60_000);
    start("a");
    runForMs(3_000);
    start("b");
    cluster.client().terminate("a", "test");
    runForMs(11_000);

    assertThat(events).containsExactly("begin a", "stopped a", "begin b");
  }

  @ParameterizedTest
  @CsvSource({"100, true", "2000, true", "100, false", "2000, false"})
  void aPermitIsKeptAfterATimeoutInTheWorkersClient(long callMs, boolean timesOut) {
    open((context, input) -> atMostOnceTask(context, input).withLimit("printer").call());
    cluster
        .client()
        .queues()
        .put("printer", QueueLimits.atMost(1).withKeptFor(Duration.ofSeconds(8)));
    cluster
        .client()
        .worker()
        .handle(
            RENDER,
            (input, _) -> {
              var _ = work(input, callMs);
              throw timesOut
                  ? new SocketTimeoutException("Read timed out")
                  : new IOException("503");
            })
        .start();
    start("a");
    start("b");

    runForMs(7_000);
    assertThat(events.stream().filter(event -> event.startsWith("begin")))
        .hasSize(timesOut ? 1 : 2);
    runForMs(20_000);
    assertThat(events).contains("begin a", "begin b");
  }

  @Test
  void onlyALongTaskCostsACommit() {
    open((context, input) ->
        (input.equals("local")
                ? context
                    .sideEffect("render", String.class, _ -> work(input, 900))
                    .withTimeout(Duration.ofHours(1))
                : context.task(RENDER, input))
            .call());
    cluster
        .client()
        .worker()
        .handle(RENDER, (input, _) -> work(input, input.equals("long") ? 1_500 : 900))
        .start();
    runForMs(1_000);

    long local = logEntriesOfRun("local");
    assertThat(logEntriesOfRun("short")).isEqualTo(local);
    assertThat(logEntriesOfRun("long")).isEqualTo(local + 1);
  }

  private long logEntriesOfRun(String id) {
    var engine = cluster.engine(cluster.ownerOf(id));
    long before = engine.status().appliedIndex();
    start(id);
    runForMs(2_000);
    return engine.status().appliedIndex() - before;
  }

  @Test
  void aGatewayFindsTheNewOwner() {
    open((context, input) -> atMostOnceTask(context, input).call());
    var run = start("w");
    Tasks tasks = cluster.client().tasks();
    String id =
        tasks
            .take(
                "http",
                List.of("render"),
                1,
                Worker.DEFAULT_LEASE,
                Duration.ofMinutes(1),
                () -> true)
            .getFirst()
            .id();
    runForMs(2_000);
    cluster.killOwner("w");

    assertThatThrownBy(() -> tasks.heartbeat(id, null)).hasMessageContaining("send it again");
    runForMs(5_000);
    assertThat(tasks.heartbeat(id, null).verdict()).isEqualTo(Tasks.Verdict.ACCEPTED);
    assertThat(tasks.complete(id, "\"first\"").verdict()).isEqualTo(Tasks.Verdict.ACCEPTED);
    assertThat(tasks.complete(id, "\"second\"").verdict()).isEqualTo(Tasks.Verdict.DUPLICATE);
    cluster.restartAll();
    assertThat(run.result()).isEqualTo("first");
  }

  @Test
  void declinedTasksWaitForAnotherWorkerWithoutTimingOut() {
    Duration timeout = Duration.ofMillis(500);
    open((context, input) ->
        atMostOnceTask(context, input).withTimeout(timeout).withHeartbeatTimeout(timeout).call());
    startOutdatedWorker();
    startWorker(200, 1);
    var runs = IntStream.range(0, 30).mapToObj(i -> start("SVG" + i)).toList();

    assertThat(runs).allSatisfy(run -> assertThat(run.result()).isEqualTo(run.id()));
    assertThat(events).doesNotHaveDuplicates();
  }

  @Test
  void aDeclinedTaskIsCancelledWithoutAnUnknownOutcome() {
    WorkflowCode<String, String> code =
        (context, input) ->
            atMostOnceTask(context, input).withTimeout(Duration.ofMinutes(1)).call();
    type = WorkflowType.of("report", 1, String.class, String.class, code);
    cluster = builder.register(type).open();
    startWorker(5_000, 1);
    var busy = start("busy");
    runForMs(500);
    startOutdatedWorker();
    var declined = start("SVG");
    runForMs(500);

    declined.cancel("not needed");

    assertThatThrownBy(declined::result).hasMessageContaining("not needed");
    assertThat(declined.describe().journal())
        .extracting(entry -> entry.kind())
        .containsExactly("cancel", "cancelled");
    assertThat(busy.result()).isEqualTo("busy");
    runForMs(2_000);
    assertThat(events).containsExactly("begin busy", "end busy");
  }

  @Test
  void aWorkerWithoutTheKeyLeavesTasksToAnother() {
    builder.valueCodec(AesGcm.of(EncryptionKeys.NONE.withEncrypting("new", new byte[32])));
    open((context, input) -> atMostOnceTask(context, input).call());
    Envelopes oldKeyEnvelopes =
        Envelopes.of(AesGcm.of(EncryptionKeys.NONE.withEncrypting("old", new byte[32])));
    new WorkerBuilder(cluster.session().workers()::newProcess, oldKeyEnvelopes)
        .handle(RENDER, (_, _) -> "old")
        .start();
    startWorker(200, 1);
    var runs = Stream.of("a", "b", "c").map(this::start).toList();
    runForMs(2_000);

    assertThat(events).hasSize(6);
    assertThat(runs).extracting(SimulatedRun::result).containsExactly("a", "b", "c");
  }

  @Test
  void anInputThatEveryWorkerDeclinesFailsTheAttempt() {
    open((context, input) -> atMostOnceTask(context, input).call());
    startOutdatedWorker();
    startOutdatedWorker();

    assertThatThrownBy(start("SVG")::result).hasMessageContaining("the input of task render");
    assertThat(start("PDF").result()).isEqualTo("old");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theTotalTimeoutEndsTheWaitForAWorker(boolean declined) {
    open((context, input) ->
        atMostOnceTask(context, input).withTotalTimeout(Duration.ofSeconds(1)).call());
    if (declined) {
      startOutdatedWorker();
    }

    assertThatThrownBy(start("w")::result)
        .hasMessageContaining("TimeoutException")
        .hasMessageContaining("waited for a worker");
    startWorker(0);
    runForMs(500);
    assertThat(events).isEmpty();
  }

  private SimulatedRun<String> startSaga(String input, int waitSeconds) {
    return startSaga(
        input, step -> step.withCancellationWait(Duration.ofSeconds(waitSeconds)), true);
  }

  /** A cancellation during a saga's last step comes too late if that step returns. */
  private SimulatedRun<String> startSaga(
      String input, UnaryOperator<Effect<String>> options, boolean isLastStep) {
    open((context, _) ->
        context.saga(saga -> {
          saga.compensateWith(() ->
              context
                  .sideEffect("undo", Boolean.class, _ -> events.add("undo"))
                  .withTimeout(Duration.ofHours(1))
                  .call());
          Effect<String> step =
              input.equals("local")
                  ? context
                      .sideEffect("render", String.class, _ -> work(input, 60_000))
                      .withTimeout(Duration.ofHours(1))
                  : context.task(RENDER, input);
          String result = options.apply(step).call();
          if (!isLastStep) {
            context.sleep(Duration.ofSeconds(1));
          }
          return result;
        }));
    startWorker(60_000);
    var run = start(input);
    runForMs(300);
    run.cancel("not needed");
    runForMs(100);
    return run;
  }

  @ParameterizedTest
  @ValueSource(strings = {"local", "task", "failover"})
  void compensationWaitsForTheInterruptedStep(String kind) {
    var run = startSaga(kind, 30);
    if (kind.equals("failover")) {
      failOver(kind);
    }
    runForMs(9_000);

    assertThat(events).containsExactly("begin " + kind, "stopped " + kind, "undo");
    assertThatThrownBy(run::result).hasMessageContaining("not needed");
  }

  @ParameterizedTest
  @ValueSource(strings = {"local", "task"})
  void theCancellationWaitIsLimited(String kind) {
    var _ = startSaga(kind, 3);
    runForMs(2_000);
    assertThat(events).doesNotContain("undo");
    runForMs(2_000);

    assertThat(events).containsExactly("begin " + kind, "undo");
  }

  @Test
  void theCancellationWaitEndsWithTheLeaseOfALostWorker() {
    var _ = startSaga("task", 3_600);
    cluster.killWorkers();
    runForMs(11_000);

    assertThat(events).containsExactly("begin task", "undo");
  }

  @ParameterizedTest
  @ValueSource(strings = {"local", "task", "failover"})
  void aStepThatFinishesOnCancelPrecedesItsCompensation(String kind) {
    var run =
        startSaga(
            kind, step -> step.withTimeout(Duration.ofMinutes(2)).withFinishOnCancel(), false);
    // A task can be adopted once it has run for a second.
    runForMs(1_500);
    if (kind.equals("failover")) {
      failOver(kind);
    }
    runForMs(70_000);

    assertThat(events).containsExactly("begin " + kind, "end " + kind, "undo");
    assertThatThrownBy(run::result).hasMessageContaining("not needed");
  }

  @Test
  void aValueReturnedDuringTheCancellationWaitIsTheResult() {
    assertThat(startSaga("returns", 30).result()).isEqualTo("returns");
  }
}
