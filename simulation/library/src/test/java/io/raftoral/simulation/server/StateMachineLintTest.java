package io.raftoral.simulation.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.simulation.junit.FaultPlan;
import io.raftoral.workflow.annotation.AllowNondeterminism;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

class StateMachineLintTest {
  private static final FaultPlan PLAN = FaultPlan.parse("seed 1; crash 100ms after step 1.1");
  private static final List<ServerStep> STEPS =
      List.of(ServerStep.submit(1, new byte[] {'a'}), ServerStep.read(2, new byte[] {'a'}));

  static class Timed extends Counters {
    long lastAppliedNanos;

    @Override
    public byte[] apply(byte[] command) {
      measure();
      return super.apply(command);
    }

    private void measure() {
      lastAppliedNanos = System.nanoTime();
    }
  }

  static final class Annotated extends Counters {
    long lastAppliedNanos;

    @Override
    @AllowNondeterminism(reason = "only for a metric")
    public synchronized byte[] apply(byte[] command) {
      lastAppliedNanos = System.nanoTime();
      return super.apply(command);
    }
  }

  static final class Lottery extends Counters {
    private static int draws;
    private final Random random = new Random();

    @Override
    public byte[] apply(byte[] command) {
      StringBuilder winners = new StringBuilder();
      for (String player : Set.of("ann", "bob")) {
        winners.append(player);
      }
      return (winners.toString() + draws++ + random.nextInt()).getBytes(UTF_8);
    }
  }

  @Test
  void aPlanChecksTheCodeThatApplyCalls() {
    assertThatThrownBy(() -> ServerSimulation.of(Timed::new).faults(PLAN).run(STEPS))
        .hasMessageContainingAll("[clock]", "allowNondeterminism(\"Timed.measure\")");
    assertThatThrownBy(() -> ServerSimulation.of(Lottery::new).faults(PLAN).run(STEPS))
        .hasMessageContainingAll("[random]", "[static-state]", "[unordered]");
  }

  @Test
  void aFindingCanBeSuppressedAndNeedsAPlan() {
    ServerSimulation timed = ServerSimulation.of(Timed::new);
    timed.run(STEPS).assertLinearizable();
    timed.allowNondeterminism("Timed.measure").faults(PLAN).run(STEPS).assertLinearizable();
    ServerSimulation.of(Annotated::new).faults(PLAN).run(STEPS).assertLinearizable();
  }
}
