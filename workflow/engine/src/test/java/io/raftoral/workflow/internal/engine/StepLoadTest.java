package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.Effect;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.RunActivity;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowContext;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpTimeoutException;
import java.nio.channels.ClosedChannelException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Steps under load: the node's limit for each step, the drain of a leader, and lost replies. */
class StepLoadTest extends QueueScenarios {
  private static final int LIMIT = 256;

  /** Allows no more calls than the initial limit, and holds fewer than 300 waiting runs. */
  private static final long SMALL_BUDGET_BYTES = 15_500_000;

  private static final Duration HOUR = Duration.ofHours(1);

  private final List<String> begun = new ArrayList<>();
  private int interrupted;
  private boolean isUp;

  private TestCluster cluster(int size, long budgetBytes, WorkflowCode<String, String> code) {
    TestCluster testCluster =
        TestCluster.of(
            size,
            config -> config.withLimits(config.limits().withMaxRunMemoryBytes(budgetBytes)),
            type(code));
    cluster.set(testCluster);
    testCluster.elect(1);
    testCluster.settle();
    return testCluster;
  }

  /** Blocks until the service is up. */
  private Effect<String> hanging(WorkflowContext context) {
    return context
        .sideEffect(
            "call",
            String.class,
            effect -> {
              begun.add(effect.workflowId());
              while (!isUp) {
                cluster.get().runtime.block();
              }
              return "";
            })
        .withTimeout(HOUR);
  }

  private Effect<String> lasting(WorkflowContext context, String name, long ms) {
    return context
        .sideEffect(
            name,
            String.class,
            effect -> {
              begun.add(effect.workflowId());
              SteppedRuntime runtime = cluster.get().runtime;
              long endMs = runtime.nowMs() + ms;
              runtime.schedule(ms, runtime.current()::wake);
              try {
                while (runtime.nowMs() < endMs) {
                  runtime.block();
                }
              } catch (InterruptedException e) {
                interrupted++;
                throw e;
              }
              return "";
            })
        .withTimeout(HOUR);
  }

  private static List<String> submit(TestCluster testCluster, int count) {
    List<String> ids = IntStream.range(0, count).mapToObj(i -> "w" + i).toList();
    ids.forEach(id -> testCluster.submit("w", id, "\"\""));
    testCluster.advance(100);
    return ids;
  }

  private void recover(TestCluster testCluster) {
    isUp = true;
    testCluster.runtime.wakeAll();
    testCluster.advance(10_000);
    assertThat(testCluster.engine(testCluster.leader()).status().openRuns()).isZero();
    assertThat(testCluster.engine(testCluster.leader()).status().memory().usedBytes()).isZero();
  }

  private static List<String> activities(TestCluster testCluster, String id) {
    return testCluster.describe(testCluster.leader(), id).activities().stream()
        .map(RunActivity::kind)
        .toList();
  }

  @Test
  void attemptsBeyondTheLimitWaitVisiblyWithoutThreadsAndDelayNoOtherStep() {
    TestCluster testCluster =
        cluster(
            1,
            SMALL_BUDGET_BYTES,
            (context, input) ->
                input.isEmpty() ? hanging(context).call() : lasting(context, "other", 1).call());
    List<String> ids = submit(testCluster, 600);
    testCluster.advance(90_000);

    assertThat(begun).hasSize(LIMIT);
    assertThat(activities(testCluster, "w500")).containsExactly("throttled");
    assertThat(testCluster.engine(1).status().memory().loadedRuns()).isLessThan(300);
    testCluster.submit("w", "other", "\"other\"");
    testCluster.advance(50);
    assertThat(status(testCluster, "other")).isEqualTo(RunStatus.COMPLETED);

    begun.remove("other");
    recover(testCluster);
    assertThat(begun).containsExactlyInAnyOrderElementsOf(ids);
  }

  @ParameterizedTest(name = "terminated: {0}")
  @ValueSource(booleans = {false, true})
  void aWaitingAttemptEndsWithoutAnIntentAndGivesUpItsPosition(boolean terminate) {
    TestCluster testCluster =
        cluster(
            1,
            SMALL_BUDGET_BYTES,
            (context, _) -> hanging(context).withDelivery(Delivery.AT_MOST_ONCE).call());
    List<String> ids = submit(testCluster, 600);
    ids.subList(LIMIT, 599).forEach(id -> end(testCluster, id, terminate));
    testCluster.advance(100);

    assertThat(ids.subList(LIMIT, 599))
        .allMatch(id ->
            status(testCluster, id) == (terminate ? RunStatus.TERMINATED : RunStatus.CANCELLED));
    isUp = true;
    testCluster.runtime.wakeAll();
    testCluster.advance(100);
    assertThat(begun).hasSize(LIMIT + 1).endsWith("w599");
  }

  @Test
  void aWaitingAtMostOnceAttemptRunsAfterAFailover() {
    TestCluster testCluster =
        cluster(
            3,
            SMALL_BUDGET_BYTES,
            (context, _) -> hanging(context).withDelivery(Delivery.AT_MOST_ONCE).call());
    List<String> ids = submit(testCluster, 300);
    testCluster.elect(2);
    testCluster.settle();
    recover(testCluster);

    assertThat(begun).containsExactlyInAnyOrderElementsOf(ids);
    assertThat(status(testCluster, "w299")).isEqualTo(RunStatus.COMPLETED);
  }

  @Test
  void waitingCountsTowardNoTimeoutOfThisOrALaterAttempt() {
    TestCluster testCluster =
        cluster(
            3,
            SMALL_BUDGET_BYTES,
            (context, input) ->
                input.isEmpty()
                    ? hanging(context).call()
                    : context
                        .sideEffect(
                            "call",
                            String.class,
                            effect -> {
                              if (effect.attempt() < 3) {
                                throw new ConnectException("refused");
                              }
                              return "third";
                            })
                        .withTimeout(Duration.ofSeconds(1))
                        .withTotalTimeout(Duration.ofSeconds(10))
                        .call());
    var _ = submit(testCluster, LIMIT);
    testCluster.submit("w", "late", "\"late\"");
    testCluster.advance(30_000);
    isUp = true;
    testCluster.runtime.wakeAll();
    testCluster.advance(100);
    testCluster.elect(2);
    recover(testCluster);

    assertThat(testCluster.describe(2, "late").result()).isEqualTo("\"third\"");
    assertThat(testCluster.engine(3).status().toleratedDifferences()).isZero();
    assertReplicasAgree(testCluster);
  }

  @ParameterizedTest(name = "branches of one run: {0}")
  @ValueSource(booleans = {false, true})
  void aThousandStepsThatWaitForEachOtherFinish(boolean inOneRun) {
    TestCluster testCluster =
        cluster(
            1,
            64 << 20,
            (context, _) -> {
              Callable<String> step =
                  () -> hanging(context).withTimeout(Duration.ofSeconds(5)).call();
              return inOneRun
                  ? context.all(Stream.generate(() -> step).limit(1_000).toList()).getFirst()
                  : step.call();
            });
    var _ = submit(testCluster, inOneRun ? 1 : 1_000);
    assertThat(begun).hasSize(LIMIT);
    testCluster.advance(2_500);
    assertThat(begun).hasSize(1_000);
    assertThat(testCluster.engine(1).status().memory().usedBytes())
        .as("the calls in flight count")
        .isGreaterThan(1_000 * 28_000);

    recover(testCluster);
    assertThat(begun).hasSize(1_000);
  }

  @Test
  void aQueueReplacesTheLimit() {
    TestCluster testCluster =
        cluster(1, 64 << 20, (context, _) -> hanging(context).withLimit("q").call());
    putQueue(testCluster, "q", QueueLimits.atMost(300));
    var _ = submit(testCluster, 310);
    testCluster.advance(500);

    assertThat(begun).hasSize(300);
    recover(testCluster);
  }

  @ParameterizedTest(name = "loaded and waiting before: {0}")
  @ValueSource(booleans = {false, true})
  @Tag("long")
  void runsWhoseStepsAllFailAtOnceStayWithinTheBudget(boolean wakeTogether) {
    long budgetBytes = 2_000_000;
    long[] mostUsed = {0};
    TestCluster testCluster =
        cluster(
            1,
            budgetBytes,
            (context, _) -> {
              if (wakeTogether) {
                context.sleep(Duration.ofSeconds(2));
              }
              return context
                  .sideEffect(
                      "call",
                      String.class,
                      _ -> {
                        long used = cluster.get().engine(1).status().memory().usedBytes();
                        mostUsed[0] = Math.max(mostUsed[0], used);
                        if (!isUp) {
                          throw new ConnectException("refused");
                        }
                        return "";
                      })
                  .withTimeout(HOUR)
                  .call();
            });
    var _ = submit(testCluster, 250);
    testCluster.advance(4_000);

    assertThat(mostUsed[0]).isBetween(budgetBytes / 2, budgetBytes + 100_000);
    recover(testCluster);
  }

  /** Inputs are the durations of a step, which each run repeats twenty times. */
  private TestCluster stepsOfGivenLength() {
    return cluster(
        3,
        64 << 20,
        (context, ms) -> {
          for (int i = 0; i < 20; i++) {
            var _ = lasting(context, "call", Long.parseLong(ms)).call();
          }
          return "";
        });
  }

  /** Polls as a closing node does, and returns how long that took. */
  private static long drain(TestCluster testCluster, long graceMs, Runnable everyPoll) {
    long elapsedMs = 0;
    while (elapsedMs < graceMs && !testCluster.engine(1).tryDrain(graceMs - elapsedMs)) {
      everyPoll.run();
      testCluster.advance(50);
      elapsedMs += 50;
    }
    testCluster.engine(1).stopEffects();
    testCluster.settle();
    return elapsedMs;
  }

  @ParameterizedTest
  @ValueSource(longs = {10, 1_000, 4_000, 19_000})
  void aLeaderUnderConstantLoadDrainsWithoutRepeatingAStep(long stepMs) {
    TestCluster testCluster = stepsOfGivenLength();
    for (int run = 0; run < 10; run++) {
      testCluster.submit("w", "w" + run, "\"" + stepMs + "\"");
      testCluster.advance(stepMs / 7);
    }

    assertThat(drain(testCluster, 20_000, () -> {})).isLessThanOrEqualTo(stepMs + 50);
    testCluster.elect(2);
    testCluster.advance(20 * stepMs + 1_000);
    assertThat(interrupted).isZero();
    assertThat(begun).hasSize(10 * 20);
  }

  @ParameterizedTest
  @CsvSource({"12000, 0", "600000, 1"})
  void shortStepsKeepStartingWhileADrainWaitsForALongOne(long longMs, int interruptions) {
    TestCluster testCluster = stepsOfGivenLength();
    testCluster.submit("w", "measured", "\"20\"");
    testCluster.advance(500);
    testCluster.submit("w", "long", "\"" + longMs + "\"");
    testCluster.advance(100);

    int[] polls = {0};
    long tookMs =
        drain(
            testCluster,
            20_000,
            () -> {
              if (polls[0]++ % 10 == 0) {
                testCluster.submit("w", "w" + polls[0] / 10, "\"20\"");
              }
            });

    assertThat(tookMs).isBetween(Math.min(20_000, longMs - 100), Math.min(20_000, longMs + 200));
    assertThat(status(testCluster, "w20")).isEqualTo(RunStatus.COMPLETED);
    assertThat(interrupted).isEqualTo(interruptions);
  }

  /** The input "order" calls the given step, and a number is the duration of another one. */
  private TestCluster ordersWith(Function<WorkflowContext, Effect<String>> step) {
    return cluster(
        3,
        64 << 20,
        (context, input) ->
            input.equals("order")
                ? step.apply(context).call()
                : lasting(context, "long", Long.parseLong(input)).call());
  }

  /** Drains for 20 s during a step of 15 s. The run "late" starts after the given time. */
  private static void drainWithAnOrderAfter(TestCluster testCluster, long arrivalMs) {
    testCluster.submit("w", "long", "\"15000\"");
    testCluster.advance(100);
    int[] polls = {0};
    var _ =
        drain(
            testCluster,
            20_000,
            () -> {
              if (polls[0]++ == arrivalMs / 50) {
                testCluster.submit("w", "late", "\"order\"");
              }
            });
  }

  @ParameterizedTest
  @EnumSource
  void aDrainUsesUpNoTotalTimeout(Delivery delivery) {
    TestCluster testCluster =
        ordersWith(context ->
            lasting(context, "call", 4_000)
                .withDelivery(delivery)
                .withTotalTimeout(Duration.ofSeconds(10)));
    testCluster.submit("w", "measured", "\"order\"");
    testCluster.advance(5_000);
    drainWithAnOrderAfter(testCluster, 1_000);
    assertThat(begun).doesNotContain("late");

    testCluster.elect(2);
    testCluster.advance(5_000);
    assertThat(status(testCluster, "late")).isEqualTo(RunStatus.COMPLETED);
    assertThat(begun).containsOnlyOnce("late");
    assertReplicasAgree(testCluster);
  }

  @ParameterizedTest(name = "sent before the failover: {0}, in a branch: {1}")
  @CsvSource({"false, false", "false, true", "true, false", "true, true"})
  @Tag("long")
  void theTotalTimeoutOfAThrottledStepStartsWhenAnyOwnerSendsIt(boolean isSent, boolean forks) {
    TestCluster testCluster =
        cluster(
            3,
            SMALL_BUDGET_BYTES,
            (context, input) -> {
              if (input.isEmpty()) {
                return hanging(context).call();
              }
              Callable<String> step =
                  lasting(context, "call", 8_000).withTotalTimeout(Duration.ofSeconds(10))::call;
              return forks ? context.all(List.of(step)).getFirst() : step.call();
            });
    List<String> ids = submit(testCluster, LIMIT);
    testCluster.submit("w", "late", "\"late\"");
    testCluster.advance(15_000);
    assertThat(activities(testCluster, "late")).contains("throttled");
    // The next leader has nothing to throttle.
    ids.subList(isSent ? 0 : LIMIT, LIMIT).forEach(id -> end(testCluster, id, true));
    testCluster.advance(500);
    assertThat(begun.contains("late")).isEqualTo(isSent);
    testCluster.crash(1);
    isUp = true;
    testCluster.elect(2);
    testCluster.advance(12_000);

    assertThat(begun).containsOnlyOnce("late");
    assertThat(status(testCluster, "late"))
        .isEqualTo(isSent ? RunStatus.FAILED : RunStatus.COMPLETED);
  }

  @ParameterizedTest
  @EnumSource
  void aDrainStartsStepsThatAreKnownToBeShort(Delivery delivery) {
    TestCluster testCluster =
        ordersWith(context -> lasting(context, "call", 200).withDelivery(delivery));
    testCluster.submit("w", "measured", "\"order\"");
    testCluster.advance(1_000);
    drainWithAnOrderAfter(testCluster, 0);

    assertThat(status(testCluster, "late")).isEqualTo(RunStatus.COMPLETED);
    assertThat(interrupted).isZero();
  }

  @ParameterizedTest
  @CsvSource({"8000, 3600, false", "8000, 15, false", "1000, 3600, false", "1000, 15, true"})
  void aDrainStartsAnUnmeasuredStepOnlyIfItsTimeoutFits(
      long arrivalMs, long timeoutSeconds, boolean starts) {
    TestCluster testCluster =
        ordersWith(context ->
            lasting(context, "call", 14_000).withTimeout(Duration.ofSeconds(timeoutSeconds)));
    drainWithAnOrderAfter(testCluster, arrivalMs);
    assertThat(begun.contains("late")).isEqualTo(starts);

    testCluster.elect(2);
    testCluster.advance(15_000);
    assertThat(status(testCluster, "late")).isEqualTo(RunStatus.COMPLETED);
    assertThat(begun).containsOnlyOnce("late");
  }

  @Test
  @Tag("long")
  void aBacklogBehindHangingCallsLeavesMemoryForOtherSteps() {
    TestCluster testCluster =
        cluster(
            1,
            24 << 20,
            (context, input) ->
                input.isEmpty() ? hanging(context).call() : lasting(context, "other", 1).call());
    var _ = submit(testCluster, 450);
    testCluster.advance(5_000);
    assertThat(begun).hasSizeBetween(390, 410);
    IntStream.range(0, 3_000).forEach(i -> testCluster.submit("w", "more" + i, "\"\""));
    testCluster.advance(5_000);

    testCluster.submit("w", "other", "\"other\"");
    testCluster.advance(100);
    assertThat(status(testCluster, "other")).isEqualTo(RunStatus.COMPLETED);
    assertThat(testCluster.engine(1).status().memory().usedBytes()).isLessThan(27 << 20);
  }

  static Stream<Arguments> failures() {
    return Stream.of(
        Arguments.of(new SocketTimeoutException("Read timed out"), true),
        Arguments.of(new HttpTimeoutException("request timed out"), true),
        Arguments.of(new UncheckedIOException(new SocketException("Connection reset")), true),
        Arguments.of(new IOException("no bytes", new EOFException()), true),
        Arguments.of(new IOException("Connection reset by peer"), true),
        Arguments.of(new IllegalStateException(new ClosedChannelException()), true),
        Arguments.of(new IllegalStateException("DEADLINE_EXCEEDED: after 1s"), true),
        Arguments.of(
            new ConnectException("refused").initCause(new ClosedChannelException()), false),
        Arguments.of(new HttpConnectTimeoutException("connect timed out"), false),
        Arguments.of(new IOException("503"), false));
  }

  @ParameterizedTest
  @MethodSource("failures")
  void aQueuePermitIsKeptWhileTheServiceMayStillBeWorking(Exception thrown, boolean isKept) {
    TestCluster testCluster =
        cluster(
            1,
            64 << 20,
            (context, _) ->
                context
                    .sideEffect(
                        "call",
                        String.class,
                        effect -> {
                          begun.add(effect.workflowId());
                          throw thrown;
                        })
                    .withTimeout(HOUR)
                    .withRetry(RetryPolicy.NONE)
                    .withLimit("q")
                    .call());
    putQueue(testCluster, "q", QueueLimits.atMost(1).withKeptFor(Duration.ofSeconds(8)));
    var _ = submit(testCluster, 2);

    testCluster.advance(7_500);
    assertThat(begun).hasSize(isKept ? 1 : 2);
    testCluster.advance(1_000);
    assertThat(begun).hasSize(2);
  }
}
