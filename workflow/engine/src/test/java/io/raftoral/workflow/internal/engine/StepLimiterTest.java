package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.internal.engine.limiter.StepLimiter;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** How the limit of a step adapts to models of the called service, in virtual time. */
class StepLimiterTest {
  private static final int MAX_CALLS = 3_000;
  private static final long NEVER = 1_000_000_000;

  private final SteppedRuntime runtime = new SteppedRuntime();
  private final StepLimiter limiter = new StepLimiter(runtime, () -> MAX_CALLS, _ -> {});
  private final SplittableRandom random = new SplittableRandom(1);
  private int running;
  private int mostRunning;
  private int finished;
  private int timeouts;

  /** Starts a call that is retried until it finishes. */
  private void call(long timeoutMs, LongSupplier durationMs) {
    List<Runnable> body = new ArrayList<>();
    StepLimiter.Permit permit = limiter.request("step", () -> body.getFirst().run());
    body.add(() -> {
      mostRunning = Math.max(mostRunning, ++running);
      long tookMs = durationMs.getAsLong();
      runtime.schedule(
          Math.min(tookMs, timeoutMs),
          () -> {
            running--;
            if (tookMs < timeoutMs) {
              finished++;
              permit.release(StepLimiter.Signal.FINISHED);
            } else {
              timeouts++;
              permit.release(StepLimiter.Signal.TIMED_OUT);
              call(timeoutMs, durationMs);
            }
          });
    });
    if (permit.isGranted()) {
      body.getFirst().run();
    }
  }

  private void calls(int count, long timeoutMs, LongSupplier durationMs) {
    IntStream.range(0, count).forEach(_ -> call(timeoutMs, durationMs));
  }

  private void advance(long ms) {
    for (long step = 0; step < ms; step++) {
      runtime.pass(1);
      var _ = runtime.runUntilIdle();
    }
  }

  /** A pool that serves its callers in order. One that times out while waiting costs nothing. */
  private LongSupplier pool(int connections, long queryMs, long timeoutMs) {
    Queue<Long> freeAtMs = new ArrayDeque<>();
    IntStream.range(0, connections).forEach(_ -> freeAtMs.add(0L));
    return () -> {
      long endMs = Math.max(runtime.nowMs(), freeAtMs.element()) + queryMs;
      if (endMs - runtime.nowMs() < timeoutMs) {
        freeAtMs.remove();
        freeAtMs.add(endMs);
      }
      return endMs - runtime.nowMs();
    };
  }

  @ParameterizedTest
  @CsvSource({"8, 24, 2000", "8, 24, 30000", "10, 100, 10000", "50, 200, 5000"})
  void aBacklogBehindAPoolDoesNotTimeOut(int connections, long queryMs, long timeoutMs) {
    calls(5_000, timeoutMs, pool(connections, queryMs, timeoutMs));
    advance(5_000 * queryMs / connections + 100);

    assertThat(finished).isEqualTo(5_000);
    assertThat(timeouts).isZero();
    assertThat(mostRunning).isLessThanOrEqualTo(600);
  }

  @Test
  void theLimitFallsToWhatASmallPoolCanServeInTime() {
    calls(5_000, 2_000, pool(4, 50, 2_000));
    advance(70_000);

    assertThat(finished).isEqualTo(5_000);
    assertThat(timeouts).isLessThan(1_000);
  }

  @ParameterizedTest
  @CsvSource({"20000, 0", "2000, 40000", "100, 20000"})
  void longCallsKeepTheirConcurrency(long minMs, long spreadMs) {
    calls(20_000, 120_000, () -> minMs + random.nextLong(spreadMs + 1));
    advance(10_000);

    assertThat(running).isGreaterThanOrEqualTo(2_000);
    assertThat(mostRunning).isLessThanOrEqualTo(MAX_CALLS);
  }

  @Test
  void aHangingServiceLowersTheLimitAndItsRecoveryRaisesIt() {
    long[] durationMs = {NEVER};
    calls(10_000, 10_000, () -> durationMs[0]);
    advance(20_000);
    assertThat(mostRunning).isEqualTo(MAX_CALLS);
    assertThat(running).isEqualTo(16);

    durationMs[0] = 100;
    advance(20_000);
    assertThat(finished).isEqualTo(10_000);
  }

  @Test
  void aLoweredLimitIsTestedAgainAlthoughNoCallFinishes() {
    calls(1_000, 5_000, () -> NEVER);
    advance(10_000);
    assertThat(running).isEqualTo(16);

    mostRunning = 0;
    advance(10_000);
    assertThat(mostRunning).as("calls that wait for each other can meet").isEqualTo(1_000);
  }

  @Test
  void aFewCallsThatHangDoNotThrottleTheRest() {
    calls(20_000, 10_000, () -> random.nextInt(10) == 0 ? NEVER : 50);
    advance(60_000);

    assertThat(finished).isGreaterThan(19_000);
  }

  @Test
  void aStepThatHasTakenAllMemoryLeavesOthersTheirInitialLimit() {
    calls(10_000, NEVER, () -> NEVER);
    advance(10_000);

    assertThat(IntStream.range(0, 300).filter(_ -> limiter.request("other", () -> {}).isGranted()))
        .hasSize(256);
  }
}
