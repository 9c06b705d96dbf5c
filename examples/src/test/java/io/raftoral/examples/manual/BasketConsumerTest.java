package io.raftoral.examples.manual;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.examples.manual.WorkflowsPage.Basket;
import io.raftoral.examples.manual.WorkflowsPage.ConsumerRecord;
import io.raftoral.simulation.junit.VirtualCluster;
import io.raftoral.workflow.RaftoralClient;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Runs the signal-with-start consumer of docs/client.md. */
class BasketConsumerTest {
  record Message(String topic, int partition, long offset, String key, String value)
      implements ConsumerRecord<String, String> {}

  private static void deliver(RaftoralClient client, long... offsets) {
    for (long offset : offsets) {
      WorkflowsPage.signalWithStart(client, new Message("items", 0, offset, "ann", "tea"));
    }
  }

  @Test
  void eachMessageIsAddedOnceAlsoAfterItsBasketHasEnded() {
    try (VirtualCluster cluster = VirtualCluster.of(1).register(Basket.class).open()) {
      RaftoralClient client = cluster.client();
      deliver(client, 1, 2, 2);
      cluster.advance(Duration.ofDays(2));
      assertThat(client.handle("basket-ann", Integer.class).result()).isEqualTo(2);

      deliver(client, 1, 2, 3, 2);
      cluster.advance(Duration.ofDays(2));
      assertThat(client.handle("basket-ann", Integer.class).result()).isOne();
    }
  }
}
