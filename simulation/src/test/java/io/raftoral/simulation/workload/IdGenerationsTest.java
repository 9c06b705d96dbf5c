package io.raftoral.simulation.workload;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.simulation.workload.ProgramCheck.Origin;
import org.junit.jupiter.api.Test;

/**
 * Tests how {@link IdGenerations} tracks the runs of a workflow ID that is reused or restarted. The
 * <i>origin</i> of a restart is its source run and journal position.
 */
class IdGenerationsTest {
  private final IdGenerations generations = new IdGenerations();

  @Test
  void aLateResponseFromAnEarlierGenerationIsStale() {
    assertThat(generations.isPast(13)).isFalse();
    generations.next(13);
    assertThat(generations.isPast(13)).isTrue();
    assertThat(generations.isPast(21)).isFalse();
  }

  @Test
  void anUnacknowledgedRestartCountsEvenIfItsOriginIsRemoved() {
    generations.restart(5, 3);
    assertThat(generations.wasRestarted(8)).isTrue();
    assertThat(generations.origin()).isEqualTo(new Origin(5, 3));
  }

  @Test
  void aRemovedRunIsNoLongerRestarted() {
    generations.restart(5, 3);
    assertThat(generations.wasRestarted(5)).isFalse();
    assertThat(generations.origin()).isEqualTo(Origin.NONE);
  }
}
