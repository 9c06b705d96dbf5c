package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.simulation.workflow.SimRuntime;
import io.raftoral.workflow.AesGcm;
import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.Effect;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.EncryptionKeys;
import io.raftoral.workflow.LimitExceededException;
import io.raftoral.workflow.OutcomeUnknownException;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.RecordedException;
import io.raftoral.workflow.RetryLaterException;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.TaskBody;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.ValueCodec;
import io.raftoral.workflow.Verified;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowFailedException;
import io.raftoral.workflow.WorkflowType;
import java.io.IOException;
import java.net.ConnectException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.BiFunction;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests that a side effect behaves the same whether its body runs on the node or, as a task, on a
 * worker. Every test runs in both modes.
 */
@ParameterizedClass
@EnumSource(EffectContractTest.Kind.class)
class EffectContractTest {
  enum Kind {
    LOCAL,
    TASK
  }

  static final class Declined extends IOException {
    private static final long serialVersionUID = 1L;

    @SuppressWarnings("UnusedVariable") // It is recorded as a field of the failure.
    private final int code;

    Declined(int code, Throwable cause) {
      super("declined", cause);
      this.code = code;
    }
  }

  private static final RetryPolicy THREE_ATTEMPTS =
      RetryPolicy.exponential(3, Duration.ofMillis(10));
  private static final TaskType<String, String> CHARGE =
      TaskType.of("charge", String.class, String.class)
          .withTimeout(Duration.ofDays(1))
          .withRetry(RetryPolicy.NONE);

  private final Kind kind;
  private final SimulatedCluster.Builder builder = VirtualCluster.of(3);
  private final List<EffectContext> executions = new ArrayList<>();
  private int interrupts;

  @SuppressWarnings("NullAway.Init")
  private VirtualCluster cluster;

  @SuppressWarnings("NullAway.Init")
  private WorkflowType<String, String> type;

  EffectContractTest(Kind kind) {
    this.kind = kind;
  }

  @AfterEach
  void closeCluster() {
    cluster.close();
  }

  private void open(
      TaskBody<String, String> body, BiFunction<WorkflowContext, Effect<String>, String> code) {
    TaskBody<String, String> recordingBody =
        (input, effect) -> {
          executions.add(effect);
          return body.run(input, effect);
        };
    type =
        WorkflowType.of(
            "contract",
            1,
            String.class,
            String.class,
            (context, input) ->
                code.apply(
                    context,
                    kind == Kind.TASK
                        ? context.task(CHARGE, input)
                        : context
                            .sideEffect(
                                CHARGE.name(),
                                String.class,
                                effect -> recordingBody.run(input, effect))
                            .withTimeout(Duration.ofDays(1))));
    cluster =
        builder
            .register(type)
            .worker(worker -> worker.handle(CHARGE, recordingBody))
            .reset(executions::clear)
            .open();
  }

  private SimulatedRun<String> start(
      TaskBody<String, String> body, UnaryOperator<Effect<String>> options) {
    open(body, (context, effect) -> outcomeOf(options.apply(effect)));
    return cluster.start(type, "w", "card");
  }

  private static String outcomeOf(Effect<String> effect) {
    try {
      return effect.call();
    } catch (SideEffectFailedException failed) {
      return failed.failureType() + ": " + failed.failureMessage();
    } catch (OutcomeUnknownException | LimitExceededException other) {
      return other.getClass().getSimpleName();
    }
  }

  private String work(Duration duration) throws InterruptedException {
    try {
      Objects.requireNonNull(SimRuntime.ofEffect()).sleep(duration.toNanos());
      return "done";
    } catch (InterruptedException interrupted) {
      interrupts++;
      throw interrupted;
    }
  }

  private String hang() throws InterruptedException {
    return work(Duration.ofHours(1));
  }

  private static String fail(Exception failure) throws Exception {
    throw failure;
  }

  private void awaitExecutions(int count) {
    cluster.session().await("the body", () -> executions.size() >= count);
  }

  private void assertInterrupted(int count) {
    cluster.session().runFor(Duration.ofSeconds(3), () -> interrupts >= count);
    assertThat(interrupts).isEqualTo(count);
  }

  @Test
  void theBodyGetsItsInputAndContextAndItsResultIsRecorded() {
    open(
        (input, effect) -> input + effect.headers() + effect.workflowType(),
        (context, effect) -> effect.call());
    String result =
        cluster
            .client()
            .start(type, "w", "card", StartOptions.DEFAULT.withHeader("tenant", "a"))
            .result();
    assertThat(result).isEqualTo("card{tenant=a}contract");
    assertThat(executions)
        .singleElement()
        .satisfies(effect -> assertThat(effect.node()).isEqualTo(cluster.owner("w")));
    assertThat(cluster.describe("w").journal())
        .anyMatch(entry -> entry.kind().equals("effect") && entry.name().equals("charge"));
  }

  @Test
  void attemptsShareTheOperationKeyAndAddToTheSameCounters() {
    SimulatedRun<String> run =
        start(
            (input, effect) -> {
              effect.counts().add("cents", 5);
              return effect.attempt() < 3
                  ? fail(new IOException("busy"))
                  : effect.counts().sums().toString();
            },
            effect -> effect.withRetry(THREE_ATTEMPTS));
    assertThat(run.result()).isEqualTo("{cents=15}");
    assertThat(executions)
        .extracting(EffectContext::operationKey)
        .hasSize(3)
        .containsOnly(executions.getFirst().operationKey());
    assertThat(executions)
        .extracting(EffectContext::idempotencyKey)
        .containsOnly(executions.getFirst().operationKey());
  }

  @Test
  void aRecordedFailureKeepsItsClassHierarchyCauseAndFields() {
    open(
        (input, effect) -> fail(new Declined(51, new IllegalStateException("no funds"))),
        (context, effect) -> {
          try {
            return effect.withRetry(THREE_ATTEMPTS.notOn(List.of(IOException.class))).call();
          } catch (SideEffectFailedException failed) {
            RecordedException recorded =
                (RecordedException) Objects.requireNonNull(failed.getCause());
            return failed.is(Declined.class)
                + " "
                + failed.isA(IOException.class)
                + " "
                + recorded.fields()
                + " "
                + recorded.getCause();
          }
        });
    assertThat(cluster.start(type, "w", "card").result())
        .isEqualTo("true true {code=51} java.lang.IllegalStateException: no funds");
    assertThat(executions).hasSize(1);
  }

  @Test
  void retryLaterDelaysTheNextAttempt() {
    SimulatedRun<String> run =
        start(
            (input, effect) ->
                effect.attempt() == 1
                    ? fail(new RetryLaterException(Duration.ofHours(2), new IOException("429")))
                    : "done",
            effect -> effect.withRetry(THREE_ATTEMPTS));
    Instant started = cluster.now();
    assertThat(run.result()).isEqualTo("done");
    assertThat(Duration.between(started, cluster.now())).isGreaterThan(Duration.ofMinutes(119));
  }

  @Test
  void aTimeoutInterruptsTheBodyAndIsRetried() {
    SimulatedRun<String> run =
        start(
            (input, effect) -> hang(),
            effect -> effect.withTimeout(Duration.ofMillis(300)).withRetry(THREE_ATTEMPTS));
    assertThat(run.result())
        .isEqualTo("java.util.concurrent.TimeoutException: no outcome within PT0.3S");
    assertInterrupted(3);
  }

  @Test
  void onlyProgressSatisfiesTheHeartbeatTimeoutAndARetryResumesFromIt() {
    SimulatedRun<String> run =
        start(
            (input, effect) -> {
              for (int page = 1; effect.attempt() == 1 && page <= 8; page++) {
                var _ = work(Duration.ofMillis(200));
                effect.progress().report(page);
              }
              return effect.attempt() == 1
                  ? hang()
                  : "from " + effect.progress().last(Integer.class).orElse(0);
            },
            effect ->
                effect.withHeartbeatTimeout(Duration.ofMillis(600)).withRetry(THREE_ATTEMPTS));
    assertThat(run.result()).isEqualTo("from 8");
  }

  @Test
  void anOversizedResultIsNotRetried() {
    assertThat(
            start(
                    (input, effect) -> "x".repeat(1 << 20),
                    effect -> effect.withRetry(THREE_ATTEMPTS))
                .result())
        .isEqualTo("LimitExceededException");
    assertThat(executions).hasSize(1);
  }

  @Test
  void anAtMostOnceCallIsRetriedAfterARefusedConnectionButNotAfterAReadTimeout() {
    SimulatedRun<String> run =
        start(
            (input, effect) ->
                fail(
                    effect.attempt() == 1
                        ? new ConnectException("refused")
                        : new SocketTimeoutException("read")),
            effect ->
                effect
                    .withDelivery(Delivery.AT_MOST_ONCE)
                    .withRetry(THREE_ATTEMPTS.notExecutedOn(List.of(ConnectException.class))));
    assertThat(run.result()).isEqualTo("OutcomeUnknownException");
    assertThat(executions).hasSize(2);
  }

  @Test
  void theNextOwnerRepeatsTheAttemptWithAHigherFencingToken() {
    builder.owners(Owners.EVERY_NODE);
    SimulatedRun<String> run =
        start((input, effect) -> work(Duration.ofMillis(400)), effect -> effect);
    awaitExecutions(1);
    cluster.killOwner("w");
    assertThat(run.result()).isEqualTo("done");
    assertThat(executions.getLast().idempotencyKey())
        .isEqualTo(executions.getFirst().idempotencyKey());
    assertThat(executions.getLast().fencingToken())
        .isGreaterThan(executions.getFirst().fencingToken());
    assertThat(executions.getLast().mayHaveBegun()).isTrue();
  }

  @Test
  void theNextOwnerVerifiesAnAtMostOnceCall() {
    SimulatedRun<String> run =
        start(
            (input, effect) -> work(Duration.ofMillis(400)),
            effect ->
                effect
                    .withDelivery(Delivery.AT_MOST_ONCE)
                    .withVerify(_ -> Verified.happened("verified")));
    awaitExecutions(1);
    cluster.killLeader();
    assertThat(run.result()).isEqualTo("verified");
    assertThat(executions).hasSize(1);
  }

  @Test
  void cancellationAndTerminationInterruptTheBody() {
    SimulatedRun<String> run =
        start((input, effect) -> hang(), effect -> effect.withFinishOnCancel(false));
    var _ = cluster.start(type, "other", "card");
    awaitExecutions(2);
    run.cancel("not needed");
    cluster.client().terminate("other", "not needed");
    assertThatThrownBy(run::result)
        .isInstanceOfSatisfying(
            WorkflowFailedException.class,
            end -> assertThat(end.status()).isEqualTo(RunStatus.CANCELLED));
    assertInterrupted(2);
    assertThat(cluster.client().tasks().status().tasks())
        .allMatch(task -> task.waiting() + task.running() == 0);
  }

  @Test
  void signalsAreHandledWhileTheBodyRuns() {
    open(
        (input, effect) -> work(Duration.ofMillis(400)),
        (context, effect) -> {
          List<String> notes = new ArrayList<>();
          context.onSignal("note", String.class, notes::add);
          return effect.call() + notes;
        });
    SimulatedRun<String> run = cluster.start(type, "w", "card");
    awaitExecutions(1);
    run.signal("note", "hello");
    assertThat(run.result()).isEqualTo("done[hello]");
  }

  @Test
  void aQueueLimitsHowManyBodiesRun() {
    int[] running = {0};
    int[] maxRunning = {0};
    open(
        (input, effect) -> {
          maxRunning[0] = Math.max(maxRunning[0], ++running[0]);
          String result = work(Duration.ofMillis(100));
          running[0]--;
          return result;
        },
        (context, effect) -> effect.withLimit("bank").call());
    cluster.client().queues().put("bank", QueueLimits.atMost(2));
    List<SimulatedRun<String>> runs =
        IntStream.range(0, 6).mapToObj(i -> cluster.start(type, "w" + i, "card")).toList();
    assertThat(runs).extracting(SimulatedRun::result).containsOnly("done");
    assertThat(maxRunning[0]).isEqualTo(2);
  }

  @Test
  void anOutageOfTheValueCodecLosesNoResult() {
    ValueCodec aes = AesGcm.of(EncryptionKeys.NONE.withEncrypting("k1", new byte[32]));
    boolean[] down = {false};
    builder.valueCodec(
        new ValueCodec() {
          @Override
          public Encoded encode(byte[] value) {
            check();
            return aes.encode(value);
          }

          @Override
          public byte[] decode(Encoded value) {
            check();
            return aes.decode(value);
          }

          private void check() {
            if (down[0]) {
              throw new IllegalStateException("the key service is down");
            }
          }
        });
    SimulatedRun<String> run =
        start((input, effect) -> input + work(Duration.ofMillis(400)), effect -> effect);
    awaitExecutions(1);
    down[0] = true;
    cluster.advance(Duration.ofSeconds(5));
    down[0] = false;
    assertThat(run.result()).isEqualTo("carddone");
    assertThat(executions).hasSize(1);
  }

  @Test
  void theWorkflowSurvivesACrashAtEveryStep() {
    open(
        (input, effect) -> "paid by " + input,
        (context, effect) -> effect.withRetry(THREE_ATTEMPTS).call());
    cluster.everyStepOf(type, "crash-replay", "card").survives(Disaster.LEADER_CRASH);
  }
}
