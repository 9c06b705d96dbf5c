package io.raftoral.simulation.workload;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.simulation.workload.ProgramCheck.Origin;
import org.junit.jupiter.api.Test;

class IdGenerationsTest {
  private final IdGenerations lives = new IdGenerations();

  @Test
  void aLateResponseFromAnEarlierGenerationIsStale() {
    assertThat(lives.isPast(13)).isFalse();
    lives.next(13);
    assertThat(lives.isPast(13)).isTrue();
    assertThat(lives.isPast(21)).isFalse();
  }

  @Test
  void anUnacknowledgedRestartCountsEvenIfItsOriginIsRemoved() {
    lives.restart(5, 3);
    assertThat(lives.wasRestarted(8)).isTrue();
    assertThat(lives.origin()).isEqualTo(new Origin(5, 3));
  }

  @Test
  void aRemovedRunIsNoLongerRestarted() {
    lives.restart(5, 3);
    assertThat(lives.wasRestarted(5)).isFalse();
    assertThat(lives.origin()).isEqualTo(Origin.NONE);
  }
}
