package io.raftoral.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class NodeAssemblyTest {

  @Test
  void ticksAddUpToTheElectionTimeout() {
    Duration timeout = Duration.ofMillis(1500);
    assertThat(NodeAssembly.driverConfig(1, timeout).tickNanos() * NodeAssembly.ELECTION_TICKS).isEqualTo(timeout.toNanos());
    assertThat(NodeAssembly.ELECTION_TICKS).isEqualTo(10 * NodeAssembly.HEARTBEAT_TICKS);
  }
}
