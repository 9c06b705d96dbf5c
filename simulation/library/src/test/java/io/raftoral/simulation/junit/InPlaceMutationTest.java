package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.ReplicatedList;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Replicated;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Simulated clusters notice replicated values that are changed in place. */
class InPlaceMutationTest {
  record Cart(List<String> items) {}

  @DistributedWorkflow
  static class Shop {
    @Replicated private Cart cart = new Cart(new ArrayList<>());
    private final ReplicatedList<String> log = new ReplicatedList<>("log");

    public int run(boolean assigns) {
      log.add("started");
      cart.items().add("tea");
      if (assigns) {
        cart = new Cart(cart.items());
      }
      Workflow.sleep(Duration.ofSeconds(1));
      return cart.items().size();
    }
  }

  @Test
  void anInPlaceMutationFailsTheTestOnlyIfConfigured() {
    assertThat(run(SimulatedCluster.of(1), false)).isEqualTo(1);
    assertThatThrownBy(() -> run(SimulatedCluster.of(1).failOnInPlaceMutation(), false))
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining("Shop changed the value of replicated variable cart in place");
  }

  @Test
  void aMutationThatIsAssignedBeforeTheNextWaitIsAccepted() {
    assertThat(run(SimulatedCluster.of(1).failOnInPlaceMutation(), true)).isEqualTo(1);
  }

  private static int run(SimulatedCluster.Builder builder, boolean assigns) {
    try (VirtualCluster cluster = builder.register(Shop.class).open()) {
      return cluster.start(Shop::run, "s", assigns).result();
    }
  }
}
