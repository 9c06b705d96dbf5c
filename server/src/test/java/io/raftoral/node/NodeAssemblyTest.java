package io.raftoral.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.raft.driver.DriverConfig;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class NodeAssemblyTest {

  @Test
  void ticksAddUpToTheElectionTimeout() {
    Duration timeout = Duration.ofMillis(1500);
    assertThat(NodeAssembly.driverConfig(1, timeout).tickNanos() * NodeAssembly.ELECTION_TICKS)
        .isEqualTo(timeout.toNanos());
    assertThat(NodeAssembly.ELECTION_TICKS).isEqualTo(10 * NodeAssembly.HEARTBEAT_TICKS);
  }

  @Test
  void transferRateDoesNotDependOnTheElectionTimeout() {
    for (long timeoutMs : new long[] {100, 1_000, 10_000, 60_000}) {
      DriverConfig config = NodeAssembly.driverConfig(1, Duration.ofMillis(timeoutMs), 5_000_000);
      assertThat(config.transfer().bytesPerTick() * 1_000_000_000 / config.tickNanos())
          .isEqualTo(5_000_000);
    }
  }
}
