package io.raftoral.benchmarks.compare;

import static org.assertj.core.api.Assertions.assertThat;

import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class SteadyStateTest {
  private static boolean isReached(double jitCores, double... rates) {
    SteadyState state = new SteadyState();
    for (double rate : rates) {
      state.add(rate, jitCores);
    }
    return state.isReached();
  }

  @Test
  void levelThroughputIsSteadyDespiteNoise() {
    assertThat(isReached(0.02, 100, 400, 800, 730, 850, 790, 860, 760)).isTrue();
  }

  @Test
  void aPlateauIsNotSteadyWhileTheCompilerIsBusy() {
    assertThat(isReached(0.5, 250, 250, 250, 250, 250, 250)).isFalse();
  }

  @Test
  void risingFallingStalledAndShortSeriesAreNotSteady() {
    assertThat(isReached(0, 100, 103, 106, 109, 112, 115)).isFalse();
    assertThat(isReached(0, 115, 112, 109, 106, 103, 100)).isFalse();
    assertThat(isReached(0, 0, 0, 0, 0, 0, 0)).isFalse();
    assertThat(isReached(0, 100, 100, 100, 100, 100)).isFalse();
  }
}
