package io.raftoral.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.raft.RawNode;
import org.junit.jupiter.api.Test;

class LeaseClockTest {
  private static final long TICK = 10;
  private static final long MS = 1_000_000;
  private final LeaseClock clock = new LeaseClock(TICK * MS, 7, 1000 * MS);

  @Test
  void leaseStartsAtTheRecordedTickTime() {
    clock.prepare(10);
    clock.tick(0, 1010 * MS);
    clock.tick(0, 1027 * MS);
    clock.tick(0, 1030 * MS);
    assertThat(clock.now()).isEqualTo(3);
    assertThat(clock.leaseUntilNanos(2, 7)).isEqualTo((1027 + 7 * TICK) * MS);
    assertThat(clock.leaseUntilNanos(0, 7))
        .as("before the first tick")
        .isEqualTo((1000 + 7 * TICK) * MS);
  }

  @Test
  void lateTicksDoNotExtendTheLease() {
    clock.prepare(10);
    clock.tick(0, 1010 * MS);
    clock.tick(0, 9000 * MS);
    assertThat(clock.leaseUntilNanos(1, 7)).isEqualTo((1010 + 7 * TICK) * MS).isLessThan(9000 * MS);
  }

  @Test
  void reportsNoExpiryForAMissingOrExpiredLease() {
    clock.prepare(10);
    for (int tick = 1; tick <= 30; tick++) {
      clock.tick(0, (1000 + tick * TICK) * MS);
    }
    assertThat(clock.leaseUntilNanos(RawNode.NO_LEASE, 7)).isEqualTo(Long.MIN_VALUE);
    assertThat(clock.leaseUntilNanos(22, 7)).isEqualTo(Long.MIN_VALUE);
    assertThat(clock.leaseUntilNanos(23, 7)).isEqualTo((1000 + 23 * TICK + 7 * TICK) * MS);
  }

  @Test
  void leaseAlsoExpiresOnTheWallClock() {
    clock.prepare(10);
    clock.tick(500, 1010 * MS);
    clock.tick(4000, 1020 * MS);
    assertThat(clock.leaseUntilMs(0, 7)).isEqualTo(7 + 7 * TICK);
    assertThat(clock.leaseUntilMs(1, 7)).isEqualTo(500 + 7 * TICK);
    assertThat(clock.leaseUntilMs(RawNode.NO_LEASE, 7)).isEqualTo(Long.MIN_VALUE);
  }
}
