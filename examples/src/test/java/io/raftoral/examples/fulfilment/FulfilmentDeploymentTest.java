package io.raftoral.examples.fulfilment;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.examples.fulfilment.Fulfilment.Order;
import io.raftoral.examples.fulfilment.Fulfilment.Shop;
import io.raftoral.examples.fulfilment.FulfilmentTest.FakeShop;
import io.raftoral.examples.samples.CardDeclinedException;
import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.Signal;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Deploys {@link Fulfilment} while a run of its previous release is open. */
class FulfilmentDeploymentTest {
  /** The previous release, which accepted only one other card and did not ship. */
  @DistributedWorkflow(name = "Fulfilment")
  static class FulfilmentBefore {
    private final Shop shop;
    @Replicated private String card = "";
    @Replicated private String address = "";

    FulfilmentBefore(Shop shop) {
      this.shop = shop;
    }

    public String run(Order order) {
      card = order.card();
      address = order.address();
      try {
        charge(order, card);
      } catch (CardDeclinedException e) {
        if (!Workflow.await(() -> !card.equals(order.card()), Duration.ofDays(3))) throw e;
        charge(order, card);
      }
      return "pick up at " + address;
    }

    @SideEffect(timeout = "10s", notOn = CardDeclinedException.class)
    private void charge(Order order, String from) {
      shop.charge(order.id(), order.cents(), from, Workflow.idempotencyKey());
    }

    @Signal
    public void useCard(String other) {
      card = other;
    }
  }

  final FakeShop shop = new FakeShop();
  final Order declinedOrder = new Order("42", 1999, "expired", "home");

  @RegisterExtension
  final SimulatedCluster cluster =
      SimulatedCluster.of(3)
          .register(FulfilmentBefore.class, shop)
          .register(Shipment.class, shop)
          .build();

  @Test
  void anOpenRunContinuesWithTheNewCode() {
    var run = cluster.start(FulfilmentBefore::run, "order-42", declinedOrder);
    cluster.advance(Duration.ofDays(1));
    cluster.deploy(Fulfilment.class, shop);
    run.signal(FulfilmentBefore::useCard, "visa");
    assertThat(run.result()).isEqualTo("parcel to home");
    assertThat(shop.balance()).isEqualTo(1999);
  }
}
