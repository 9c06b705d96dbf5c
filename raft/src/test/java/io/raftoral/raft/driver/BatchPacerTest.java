package io.raftoral.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class BatchPacerTest {
  private final ManualClockHost clock = new ManualClockHost();
  private final BatchPacer pacer = new BatchPacer(clock);
  private long index;

  /** Runs 100 sequential rounds with the given durations. */
  private void rounds(long writeNanos, long roundNanos) {
    for (int i = 0; i < 100; i++) {
      round(writeNanos, roundNanos);
    }
  }

  private void round(long writeNanos, long roundNanos) {
    pacer.proposed(++index, 1);
    clock.nanos += writeNanos;
    pacer.written(index);
    clock.nanos += roundNanos - writeNanos;
    pacer.ended(index);
  }

  @Test
  void doesNotDelayCommandsBeforeTheFirstMeasurement() {
    pacer.proposed(1, 1);
    assertThat(pacer.shouldDelay(1)).isFalse();
  }

  @Test
  void delaysCommandsDuringARoundWhenDiskLatencyDominates() {
    rounds(200_000, 300_000);
    assertThat(pacer.shouldDelay(1)).isFalse();
    pacer.proposed(index + 2, 1);
    assertThat(pacer.shouldDelay(1)).isTrue();
    clock.nanos += 300_000;
    pacer.ended(index + 1);
    assertThat(pacer.shouldDelay(1)).isTrue();
    pacer.ended(index + 2);
    assertThat(pacer.shouldDelay(1)).isFalse();
  }

  @Test
  void roundsOverlapWhenALargeBatchIsAtLeastAsBigAsTheOneInFlight() {
    rounds(200_000, 300_000);
    pacer.proposed(++index, 3);
    assertThat(pacer.shouldDelay(BatchPacer.ENOUGH_COMMANDS - 1)).isTrue();
    assertThat(pacer.shouldDelay(BatchPacer.ENOUGH_COMMANDS)).isFalse();
    pacer.proposed(++index, 500);
    assertThat(pacer.shouldDelay(499)).isTrue();
    assertThat(pacer.shouldDelay(500)).isFalse();
  }

  @Test
  void doesNotDelayCommandsWhenNetworkLatencyDominates() {
    rounds(200_000, 1_000_000);
    pacer.proposed(index + 1, 1);
    assertThat(pacer.shouldDelay(1)).isFalse();
  }

  @Test
  void adjustsWhenTheDiskBecomesFaster() {
    rounds(5_000_000, 5_200_000);
    rounds(100_000, 300_000);
    pacer.proposed(index + 1, 1);
    assertThat(pacer.shouldDelay(1)).isFalse();
  }

  @Test
  void doesNotMistakeCpuContentionForNetworkLatency() {
    rounds(200_000, 300_000);
    rounds(200_000, 2_000_000);
    pacer.proposed(index + 1, 1);
    assertThat(pacer.shouldDelay(1)).isTrue();
  }

  @Test
  void latencyEstimateAdaptsWhenTheQuorumBecomesSlower() {
    rounds(200_000, 300_000);
    for (long end = index + 2 * BatchPacer.WINDOW_ROUNDS; index < end; ) {
      rounds(200_000, 1_000_000);
    }
    pacer.proposed(index + 1, 1);
    assertThat(pacer.shouldDelay(1)).isFalse();
  }

  @Test
  void latencyEstimateAdaptsWithinSecondsEvenWithFewRounds() {
    rounds(200_000, 300_000);
    for (long end = clock.nanos + 2 * BatchPacer.WINDOW_NANOS; clock.nanos < end; ) {
      round(200_000, 100_000_000);
    }
    pacer.proposed(index + 1, 1);
    assertThat(pacer.shouldDelay(1)).isFalse();
  }

  /** Completes a round under load: rounds take {@code roundNanos}, but the fastest took 0.3 ms. */
  private void endRoundUnderLoad(long roundNanos, int commands, int arrivalsDuringRound) {
    rounds(200_000, 300_000);
    rounds(200_000, roundNanos);
    pacer.proposed(++index, commands);
    if (arrivalsDuringRound > 0) {
      assertThat(pacer.shouldDelay(arrivalsDuringRound)).isTrue();
    }
    clock.nanos += roundNanos;
    pacer.ended(index);
  }

  @Test
  void underLoadTheNextRoundIsDelayedByTheQueueingTime() {
    endRoundUnderLoad(2_000_000, 10, 3);
    assertThat(pacer.shouldDelay(3)).isTrue();
    assertThat(clock.wakesWithinNanos).isBetween(1_690_000L, 1_700_000L);
    clock.nanos += clock.wakesWithinNanos;
    assertThat(pacer.shouldDelay(3)).isFalse();
  }

  @Test
  void thePauseHasABound() {
    endRoundUnderLoad(8_000_000, 10, 3);
    assertThat(pacer.shouldDelay(3)).isTrue();
    assertThat(clock.wakesWithinNanos).isEqualTo(BatchPacer.MAX_PAUSE_NANOS);
  }

  @Test
  void pauseEndsWhenAllActiveClientsHaveSubmitted() {
    endRoundUnderLoad(2_000_000, 10, 3);
    assertThat(pacer.shouldDelay(12)).isTrue();
    assertThat(pacer.shouldDelay(13)).isFalse();
  }

  @Test
  void pauseEndsWhenTheBatchIsLargeEnough() {
    endRoundUnderLoad(2_000_000, 500, 3);
    assertThat(pacer.shouldDelay(BatchPacer.ENOUGH_COMMANDS - 1)).isTrue();
    assertThat(pacer.shouldDelay(BatchPacer.ENOUGH_COMMANDS)).isFalse();
  }

  @Test
  void entriesOfAnEarlierTermDoNotDelayCommands() {
    rounds(200_000, 300_000);
    pacer.proposed(index + 1_000, 1);

    pacer.reset();

    assertThat(pacer.shouldDelay(1)).isFalse();
    pacer.proposed(++index, 1);
    assertThat(pacer.shouldDelay(1)).isTrue();
  }

  @Test
  void keepsMeasuringAfterTheLogWasTruncated() {
    rounds(200_000, 300_000);
    pacer.proposed(index + 1_000, 1);
    pacer.written(index + 1_000);
    pacer.reset();

    rounds(100_000, 300_000);

    pacer.proposed(++index, 1);
    assertThat(pacer.shouldDelay(1)).isFalse();
  }

  @Test
  void aLoneClientNeverPauses() {
    endRoundUnderLoad(2_000_000, 2, 0);
    assertThat(pacer.shouldDelay(1)).isFalse();
  }

  @Test
  void doesNotPauseWhileRoundsAreCloseToTheMinimumLatency() {
    endRoundUnderLoad(500_000, 10, 3);
    assertThat(pacer.shouldDelay(3)).isFalse();
  }

  @Test
  void batchesCommandsWhenRoundsEndBeforeTheLocalWrite() {
    for (int i = 0; i < 100; i++) {
      pacer.proposed(++index, 1);
      clock.nanos += 300_000;
      pacer.ended(index);
    }
    pacer.proposed(++index, 1);
    assertThat(pacer.shouldDelay(1)).isTrue();
  }
}
