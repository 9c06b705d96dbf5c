package io.raftoral.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class BatchPacerTest {
  private final ManualClockHost clock = new ManualClockHost();
  private final BatchPacer pace = new BatchPacer(clock);
  private long index;

  /** Runs 100 sequential rounds with the given durations. */
  private void rounds(long writeNanos, long roundNanos) {
    for (int i = 0; i < 100; i++) {
      round(writeNanos, roundNanos);
    }
  }

  private void round(long writeNanos, long roundNanos) {
    pace.proposed(++index, 1);
    clock.nanos += writeNanos;
    pace.written(index);
    clock.nanos += roundNanos - writeNanos;
    pace.ended(index);
  }

  @Test
  void doesNotDelayCommandsBeforeTheFirstMeasurement() {
    pace.proposed(1, 1);
    assertThat(pace.holds(1)).isFalse();
  }

  @Test
  void delaysCommandsDuringARoundWhenDiskLatencyDominates() {
    rounds(200_000, 300_000);
    assertThat(pace.holds(1)).isFalse();
    pace.proposed(index + 2, 1);
    assertThat(pace.holds(1)).isTrue();
    clock.nanos += 300_000;
    pace.ended(index + 1);
    assertThat(pace.holds(1)).isTrue();
    pace.ended(index + 2);
    assertThat(pace.holds(1)).isFalse();
  }

  @Test
  void roundsOverlapWhenALargeBatchIsAtLeastAsBigAsTheOneInFlight() {
    rounds(200_000, 300_000);
    pace.proposed(++index, 3);
    assertThat(pace.holds(BatchPacer.ENOUGH_COMMANDS - 1)).isTrue();
    assertThat(pace.holds(BatchPacer.ENOUGH_COMMANDS)).isFalse();
    pace.proposed(++index, 500);
    assertThat(pace.holds(499)).isTrue();
    assertThat(pace.holds(500)).isFalse();
  }

  @Test
  void doesNotDelayCommandsWhenNetworkLatencyDominates() {
    rounds(200_000, 1_000_000);
    pace.proposed(index + 1, 1);
    assertThat(pace.holds(1)).isFalse();
  }

  @Test
  void adjustsWhenTheDiskBecomesFaster() {
    rounds(5_000_000, 5_200_000);
    rounds(100_000, 300_000);
    pace.proposed(index + 1, 1);
    assertThat(pace.holds(1)).isFalse();
  }

  @Test
  void doesNotMistakeCpuContentionForNetworkLatency() {
    rounds(200_000, 300_000);
    rounds(200_000, 2_000_000);
    pace.proposed(index + 1, 1);
    assertThat(pace.holds(1)).isTrue();
  }

  @Test
  void latencyEstimateAdaptsWhenTheQuorumBecomesSlower() {
    rounds(200_000, 300_000);
    for (long end = index + 2 * BatchPacer.WINDOW_ROUNDS; index < end; ) {
      rounds(200_000, 1_000_000);
    }
    pace.proposed(index + 1, 1);
    assertThat(pace.holds(1)).isFalse();
  }

  @Test
  void latencyEstimateAdaptsWithinSecondsEvenWithFewRounds() {
    rounds(200_000, 300_000);
    for (long end = clock.nanos + 2 * BatchPacer.WINDOW_NANOS; clock.nanos < end; ) {
      round(200_000, 100_000_000);
    }
    pace.proposed(index + 1, 1);
    assertThat(pace.holds(1)).isFalse();
  }

  /** Completes a round under load: rounds take {@code roundNanos}, but the fastest took 0.3 ms. */
  private void endRoundUnderLoad(long roundNanos, int commands, int meanwhile) {
    rounds(200_000, 300_000);
    rounds(200_000, roundNanos);
    pace.proposed(++index, commands);
    if (meanwhile > 0) {
      assertThat(pace.holds(meanwhile)).isTrue();
    }
    clock.nanos += roundNanos;
    pace.ended(index);
  }

  @Test
  void underLoadTheNextRoundIsDelayedByTheQueueingTime() {
    endRoundUnderLoad(2_000_000, 10, 3);
    assertThat(pace.holds(3)).isTrue();
    assertThat(clock.wakesWithinNanos).isBetween(1_690_000L, 1_700_000L);
    clock.nanos += clock.wakesWithinNanos;
    assertThat(pace.holds(3)).isFalse();
  }

  @Test
  void thePauseHasABound() {
    endRoundUnderLoad(8_000_000, 10, 3);
    assertThat(pace.holds(3)).isTrue();
    assertThat(clock.wakesWithinNanos).isEqualTo(BatchPacer.MAX_PAUSE_NANOS);
  }

  @Test
  void pauseEndsWhenAllActiveClientsHaveSubmitted() {
    endRoundUnderLoad(2_000_000, 10, 3);
    assertThat(pace.holds(12)).isTrue();
    assertThat(pace.holds(13)).isFalse();
  }

  @Test
  void pauseEndsWhenTheBatchIsLargeEnough() {
    endRoundUnderLoad(2_000_000, 500, 3);
    assertThat(pace.holds(BatchPacer.ENOUGH_COMMANDS - 1)).isTrue();
    assertThat(pace.holds(BatchPacer.ENOUGH_COMMANDS)).isFalse();
  }

  @Test
  void aLoneClientNeverPauses() {
    endRoundUnderLoad(2_000_000, 2, 0);
    assertThat(pace.holds(1)).isFalse();
  }

  @Test
  void doesNotPauseWhileRoundsAreCloseToTheMinimumLatency() {
    endRoundUnderLoad(500_000, 10, 3);
    assertThat(pace.holds(3)).isFalse();
  }
}
