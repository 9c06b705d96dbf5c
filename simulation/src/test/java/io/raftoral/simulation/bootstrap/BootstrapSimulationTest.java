package io.raftoral.simulation.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.simulation.trace.Trace;
import io.raftoral.simulation.world.World;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class BootstrapSimulationTest {
  @Test
  @Tag("long")
  void noScenarioCreatesASecondClusterOrLosesAWrite() {
    SoftAssertions.assertSoftly(softly -> {
      for (long seed = 1; seed <= 20; seed++) {
        softly
            .assertThat(BootstrapRun.in(new World(seed), Trace.recent()).violation())
            .as("seed %d", seed)
            .isNull();
      }
    });
  }

  @Test
  void seedRepeatsExactly() {
    World first = new World(6);
    World second = new World(6);
    assertThat(BootstrapRun.in(first, Trace.recent()))
        .isEqualTo(BootstrapRun.in(second, Trace.recent()));
    assertThat(first.hash()).isEqualTo(second.hash());
  }
}
