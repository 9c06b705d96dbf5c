package io.raftoral.simulation.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.simulation.world.World;
import org.junit.jupiter.api.Test;

class NodeClockTest {
  private final World world = new World(1);
  private final NodeClock clock = new NodeClock(world, 0);
  private final long bootedMs = clock.nowMs();

  private void advance(long ms) {
    world.step(world.nowNanos() + ms * 1_000_000);
  }

  private long monotonicMs() {
    return clock.nanoTime() / 1_000_000;
  }

  private long wallMs() {
    return clock.nowMs() - bootedMs;
  }

  @Test
  void onlyTheWallClockAdvancesWhileTheMachineIsSuspended() {
    advance(100);
    clock.suspend(1_000_000_000);
    advance(400);
    assertThat(monotonicMs()).isEqualTo(100);
    assertThat(wallMs()).isEqualTo(500);
    advance(800);
    assertThat(monotonicMs()).isEqualTo(300);
    assertThat(wallMs()).isEqualTo(1_300);
  }

  @Test
  void overlappingSuspensionsAreMerged() {
    clock.suspend(1_000_000_000);
    advance(500);
    clock.suspend(100_000_000);
    advance(1_000);
    assertThat(monotonicMs()).isEqualTo(500);
    clock.suspend(50_000_000);
    advance(10);
    clock.resume();
    advance(90);
    assertThat(monotonicMs()).isEqualTo(590);
    assertThat(wallMs()).isEqualTo(1_600);
  }

  @Test
  void clockDriftAppliesOnlyWhileTheMachineIsAwake() {
    clock.runAt(0.5);
    clock.suspend(1_000_000_000);
    advance(1_200);
    assertThat(monotonicMs()).isEqualTo(100);
  }
}
