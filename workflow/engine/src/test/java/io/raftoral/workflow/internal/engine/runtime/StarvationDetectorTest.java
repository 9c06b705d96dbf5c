package io.raftoral.workflow.internal.engine.runtime;

import static io.raftoral.workflow.internal.engine.runtime.StarvationDetector.SAMPLES_TO_RECOVER;
import static io.raftoral.workflow.internal.engine.runtime.StarvationDetector.SAMPLES_TO_STARVE;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class StarvationDetectorTest {
  private final StarvationDetector detector = new StarvationDetector();

  private boolean sample(int times, boolean probeRan, boolean allCarriersHeld) {
    boolean starved = false;
    for (int i = 0; i < times; i++) {
      starved = detector.sample(probeRan, allCarriersHeld);
    }
    return starved;
  }

  @Test
  void aLongQueueOfShortTasksIsNotStarvation() {
    assertThat(sample(1_000, false, false)).isFalse();
  }

  @Test
  void shortStallsDoNotAddUp() {
    for (int i = 0; i < 10; i++) {
      assertThat(sample(SAMPLES_TO_STARVE - 1, false, true)).isFalse();
      assertThat(sample(1, true, true)).isFalse();
    }
  }

  @Test
  void starvationEndsOnlyAfterProbesHaveRunPromptlyForAWhile() {
    assertThat(sample(SAMPLES_TO_STARVE, false, true)).isTrue();
    assertThat(sample(SAMPLES_TO_RECOVER - 1, true, false)).isTrue();
    assertThat(sample(10, false, true)).isTrue();
    assertThat(sample(SAMPLES_TO_RECOVER - 1, true, false)).isTrue();
    assertThat(sample(1, true, false)).isFalse();
  }
}
