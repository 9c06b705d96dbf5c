package io.raftoral.examples.manual.checkout;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.examples.manual.checkout.Checkout.Order;
import io.raftoral.examples.manual.checkout.Checkout.Shop;
import io.raftoral.examples.samples.CardDeclinedException;
import io.raftoral.simulation.junit.Disaster;
import io.raftoral.simulation.junit.SimulatedCall;
import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowFailedException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Runs the examples of docs/workflows.md and docs/testing.md. */
class ManualCheckoutTest {
  final FakeShop shop = new FakeShop();
  final Order order = new Order("42", 1999, "visa", "home");
  final Order declinedOrder = new Order("42", 1999, "expired", "home");

  @RegisterExtension
  final SimulatedCluster cluster =
      SimulatedCluster.of(3).register(Checkout.class, shop).reset(shop::clear).build();

  @Test
  void waitsForAnotherCardThroughARestart() {
    var run = cluster.start(Checkout::run, "order-42", declinedOrder);
    cluster.advance(Duration.ofDays(2));
    cluster.restartAll();
    run.signal(Checkout::useCard, "visa");
    assertThat(run.result()).isEqualTo("parcel to home");
    assertThat(shop.balance()).isEqualTo(1999);
  }

  @Test
  void failsWithoutAnotherCard() {
    var run = cluster.start(Checkout::run, "order-42", declinedOrder);

    assertThatThrownBy(run::result)
        .isInstanceOf(WorkflowFailedException.class)
        .hasMessageContaining("expired");
    assertThat(shop.balance()).isZero();
  }

  @Test
  void aClientRedirectsAnOrder() {
    RaftoralClient client = cluster.client();
    Order order = declinedOrder;

    var run = client.start(Checkout::run, "order-42", order);
    run.update(Checkout::redirect, "office");
    String address = run.query(Checkout::address);
    client.find(Checkout.class, "order-42").signal(Checkout::useCard, "event-17", "visa");
    String parcel = run.result();

    assertThat(address).isEqualTo("office");
    assertThat(parcel).isEqualTo("parcel to office");
  }

  @Test
  void anOrderThatIsBeingShippedCannotBeRedirected() {
    var run = cluster.start(Checkout::run, "order-42", order);
    cluster.advance(Duration.ofSeconds(23));

    assertThatThrownBy(() -> run.update(Checkout::redirect, "office"))
        .hasMessageContaining("too late");
    assertThat(run.result()).isEqualTo("parcel to home");
  }

  @Test
  @Tag("long")
  void chargesOnceDespiteACrashAtEveryStep() {
    cluster
        .everyStepOf(Checkout::run, "order-42", order)
        .withCheck(run -> assertThat(shop.balance()).isEqualTo(1999))
        .survives(Disaster.LEADER_CRASH);
  }

  @Test
  @Tag("long")
  void aCancellationAtAnyStepLeavesNeitherChargeNorParcel() {
    cluster
        .everyStepOf(Checkout::run, "order-42", order)
        .withCheck(run -> {
          boolean completed = run.summary().status() == RunStatus.COMPLETED;
          assertThat(shop.balance()).isEqualTo(completed ? 1999 : 0);
          assertThat(shop.parcels).hasSize(completed ? 1 : 0);
        })
        .survivesCancellation();
  }

  /** Executes each key once. A charge and a shipment take two seconds. */
  static final class FakeShop implements Shop {
    final Map<String, Integer> charges = new HashMap<>();
    final Map<String, String> parcels = new HashMap<>();
    private final Map<String, Integer> refunds = new HashMap<>();

    @Override
    public String charge(int cents, String card, String key) {
      if (card.equals("expired")) throw new CardDeclinedException("the card has expired");
      SimulatedCall.taking(Duration.ofSeconds(2)).run(() -> charges.putIfAbsent(key, cents));
      return key;
    }

    @Override
    public void refund(String payment, String key) {
      refunds.putIfAbsent(key, charges.getOrDefault(payment, 0));
    }

    @Override
    public String ship(String orderId, String address, String key) {
      SimulatedCall.taking(Duration.ofSeconds(2)).run(() -> parcels.putIfAbsent(key, address));
      return "parcel to " + address;
    }

    int balance() {
      return sum(charges) - sum(refunds);
    }

    private static int sum(Map<String, Integer> centsByKey) {
      return centsByKey.values().stream().mapToInt(Integer::intValue).sum();
    }

    void clear() {
      charges.clear();
      parcels.clear();
      refunds.clear();
    }
  }
}
