package io.raftoral.benchmarks.load;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class ClosedLoopTest {

  @Test
  void keepsTheConfiguredNumberOfOperationsInFlight() throws InterruptedException {
    Deque<Long> inFlight = new ArrayDeque<>();
    AtomicLong maxInFlight = new AtomicLong();
    ClosedLoop.Outcome outcome =
        new ClosedLoop(
                3,
                (number, loop) -> {
                  inFlight.add(number);
                  maxInFlight.accumulateAndGet(inFlight.size(), Math::max);
                  if (inFlight.size() == 3) {
                    loop.completed(
                        inFlight.removeFirst(), inFlight.removeFirst(), inFlight.removeFirst());
                  }
                })
            .withoutDraining()
            .run(0, 0.1);
    assertThat(maxInFlight).hasValue(3);
    assertThat(outcome.operations()).isPositive();
    assertThat(outcome.latencies().getTotalCount()).isEqualTo(outcome.operations());
  }

  @Test
  void anOperationThatManyOthersOvertakeKeepsItsStartTime() throws InterruptedException {
    long last = 10_000;
    AtomicLong firstBegan = new AtomicLong();
    AtomicLong firstTookAtLeast = new AtomicLong();
    ClosedLoop.Outcome outcome =
        new ClosedLoop(
                2,
                (number, loop) -> {
                  if (number == 0) {
                    firstBegan.set(System.nanoTime());
                  } else if (number < last) {
                    loop.completed(number);
                  } else if (number == last) {
                    firstTookAtLeast.set(System.nanoTime() - firstBegan.get());
                    loop.completed(0);
                  }
                })
            .withoutDraining()
            .run(0, 0.5);
    assertThat(outcome.latencies().getMaxValue()).isGreaterThanOrEqualTo(firstTookAtLeast.get());
  }

  @Test
  void pausesAreMeasuredBetweenStepsOfUnfinishedOperations() throws InterruptedException {
    AtomicLong steps = new AtomicLong();
    ClosedLoop.Outcome outcome =
        new ClosedLoop(1, (number, loop) -> {})
            .counting(steps::incrementAndGet)
            .withoutDraining()
            .run(0, 0.05);
    assertThat(outcome.operations()).isZero();
    assertThat(outcome.longestPauseNanos()).isPositive();
  }

  @Test
  void onlyPausesAboveTheThresholdCountAsStalls() {
    Pauses pauses = new Pauses();
    pauses.begin(1_000);
    pauses.ended(2_000);
    pauses.ended(2_000 + Pauses.STALL_NANOS);
    assertThat(pauses.stalls()).isZero();
    pauses.ended(3_001 + 2 * Pauses.STALL_NANOS);
    assertThat(pauses.stalls()).isEqualTo(1);
    assertThat(pauses.longestNanos()).isEqualTo(Pauses.STALL_NANOS + 1_001);
  }

  @Test
  void aFailedOperationFailsTheRun() {
    ClosedLoop loop =
        new ClosedLoop(
            2,
            (number, self) ->
                self.endsWith(
                    number,
                    number == 5
                        ? CompletableFuture.failedFuture(new IllegalStateException("lost"))
                        : CompletableFuture.completedFuture("done")));
    assertThatThrownBy(() -> loop.run(0, 10))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("lost");
  }

  @Test
  void stepsOfLongOperationsCountEvenIfNoneEnds() throws InterruptedException {
    AtomicLong steps = new AtomicLong();
    ClosedLoop.Outcome outcome =
        new ClosedLoop(1, (number, loop) -> steps.set(7))
            .counting(steps::get)
            .withoutDraining()
            .run(0, 0.05);
    assertThat(outcome.operations()).isZero();
    assertThat(outcome.steps()).isEqualTo(7);
  }
}
