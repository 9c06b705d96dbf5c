package io.raftoral.simulation.cluster;

import static io.raftoral.simulation.cluster.PlantedRecoveryBugsIT.failure;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.simulation.cluster.PatchingLoader.CallPatch;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Shows that {@link RetryElsewhereTest} can fail. */
class PlantedRetryBugsIT {
  @Test
  void rebalancingReturnsARetry() throws ReflectiveOperationException {
    CallPatch nothingPinned =
        new CallPatch("RetryMoves", "pinnedSlots", "forEach", (code, _) -> code.pop2());

    assertThat(failure("RetryElsewhereTest#rebalancingReturnsNoRetry", List.of(nothingPinned)))
        .contains("[returned retries]");
  }

  @Test
  void aSlotMovesWithAnEffectRunning() throws ReflectiveOperationException {
    List<CallPatch> allSlotsIdle =
        List.of(
            new CallPatch(
                "SlotHandoff", "handOffRetries", "blockIdleSlots", (code, _) -> code.swap().pop()),
            new CallPatch("SlotHandoff", "handOffRetries", "andNot", (code, _) -> code.pop2()));

    assertThat(failure("RetryElsewhereTest#noSlotMovesWhileAnotherEffectRunsInIt", allSlotsIdle))
        .contains("[repeated attempts]");
  }
}
