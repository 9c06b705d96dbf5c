package io.raftoral.simulation.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.simulation.faults.FaultList;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class ServerFaultsTest {
  /** Users keep such text in their tests. */
  @Test
  void theTextOfAFaultKeepsItsRequestAndServer() {
    ServerStep request = ServerStep.submit(1, new byte[] {1});
    Duration duration = Duration.ofMillis(100);
    FaultList plan =
        FaultList.parse(
            "seed 1; crash 100ms after step 2.1; isolate 100ms before step 1.2;"
                + " power-cut 100ms at call 3.2; fail at call 1.1");
    assertThat(ServerFaults.insert(plan, Collections.nCopies(4, request), 3))
        .hasToString(
            List.of(
                    request,
                    request,
                    ServerStep.crash(3, duration),
                    ServerStep.advance(Duration.ofMillis(850)),
                    request,
                    ServerStep.partition(Set.of(2), duration),
                    request,
                    ServerStep.powerCut(1, duration))
                .toString());
  }
}
