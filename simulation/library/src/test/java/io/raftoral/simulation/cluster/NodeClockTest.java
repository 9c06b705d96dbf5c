package io.raftoral.simulation.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.simulation.world.World;
import org.junit.jupiter.api.Test;

class NodeClockTest {
  private final World world = new World(1);
  private final NodeClock clock = new NodeClock(world, 0);
  private final long bootedMs = clock.nowMs();

  private void passes(long ms) {
    world.step(world.nowNanos() + ms * 1_000_000);
  }

  private long steadyMs() {
    return clock.nanoTime() / 1_000_000;
  }

  private long wallMs() {
    return clock.nowMs() - bootedMs;
  }

  @Test
  void onlyTheWallClockAdvancesWhileTheMachineIsSuspended() {
    passes(100);
    clock.suspend(1_000_000_000);
    passes(400);
    assertThat(steadyMs()).isEqualTo(100);
    assertThat(wallMs()).isEqualTo(500);
    passes(800);
    assertThat(steadyMs()).isEqualTo(300);
    assertThat(wallMs()).isEqualTo(1_300);
  }

  @Test
  void overlappingSuspensionsAreMerged() {
    clock.suspend(1_000_000_000);
    passes(500);
    clock.suspend(100_000_000);
    passes(1_000);
    assertThat(steadyMs()).isEqualTo(500);
    clock.suspend(50_000_000);
    passes(10);
    clock.resume();
    passes(90);
    assertThat(steadyMs()).isEqualTo(590);
    assertThat(wallMs()).isEqualTo(1_600);
  }

  @Test
  void clockDriftAppliesOnlyWhileTheMachineIsAwake() {
    clock.runAt(0.5);
    clock.suspend(1_000_000_000);
    passes(1_200);
    assertThat(steadyMs()).isEqualTo(100);
  }
}
