package io.raftoral.examples.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.examples.manual.Fulfilment.Order;
import io.raftoral.examples.manual.WorkflowsPage.Reminders;
import io.raftoral.examples.samples.CardDeclinedException;
import io.raftoral.simulation.junit.Disaster;
import io.raftoral.simulation.junit.EffectMoment;
import io.raftoral.simulation.junit.SimulatedCall;
import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowFailedException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Runs the examples of docs/workflows.md and docs/testing.md. */
class FulfilmentTest {
  final FakeShop shop = new FakeShop();
  final Order order = new Order("42", 1999, "visa", "home");

  @RegisterExtension
  final SimulatedCluster cluster =
      SimulatedCluster.of(3)
          .register(Fulfilment.class, shop)
          .register(Shipment.class, shop)
          .reset(shop::clear)
          .build();

  @Test
  void waitsForAnotherCardThroughARestart() {
    var run = cluster.start(Fulfilment::run, "order-42", new Order("42", 1999, "expired", "home"));
    cluster.advance(Duration.ofDays(2));
    cluster.restartAll();
    run.signal(Fulfilment::useCard, "visa");
    assertThat(run.result()).isEqualTo("parcel to home");
    assertThat(shop.balance()).isEqualTo(1999);
  }

  @Test
  void failsWithoutAnotherCard() {
    var run = cluster.start(Fulfilment::run, "order-42", new Order("42", 1999, "expired", "home"));
    assertThatThrownBy(run::result)
        .isInstanceOf(WorkflowFailedException.class)
        .hasMessageContaining("expired");
    assertThat(shop.balance()).isZero();
  }

  @Test
  void refundsIfTheChildFails() {
    var run = cluster.start(Fulfilment::run, "order-42", new Order("42", 1999, "visa", ""));
    assertThatThrownBy(run::result).isInstanceOf(WorkflowFailedException.class);
    assertThat(run.query(Fulfilment::paid)).isTrue();
    assertThat(shop.balance()).isZero();
  }

  @Test
  void aClientRedirectsAnUnpaidOrder() {
    RaftoralClient client = cluster.client();
    Order order = new Order("42", 1999, "expired", "home");

    var run = client.start(Fulfilment::run, "order-42", order);
    boolean paid = run.query(Fulfilment::paid);
    String previous = run.update(Fulfilment::redirect, "office");
    client.find(Fulfilment.class, "order-42").signal(Fulfilment::useCard, "event-17", "visa");
    String parcel = run.result();

    assertThat(paid).isFalse();
    assertThat(previous).isEqualTo("home");
    assertThat(parcel).isEqualTo("parcel to office");
  }

  @ParameterizedTest
  @EnumSource(EffectMoment.class)
  void chargesOnceDespiteACrashAroundTheCharge(EffectMoment moment) {
    cluster.killLeader(moment, "charge");
    cluster.start(Fulfilment::run, "order-42", order).result();
    assertThat(shop.balance()).isEqualTo(1999);
  }

  @Test
  void chargesOnceDespiteACrashAtEveryStep() {
    cluster
        .everyStepOf(Fulfilment::run, "order-42", order)
        .withCheck(run -> assertThat(shop.balance()).isEqualTo(1999))
        .survives(Disaster.LEADER_CRASH);
  }

  @Test
  void survivesAPowerFailureAtEveryStep() {
    cluster.everyStepOf(Fulfilment::run, "order-42", order).survives(Disaster.COLD_RESTART);
  }

  @Test
  void anOutageBeyondTheRetriesChargesOnce() {
    shop.losesReplies = true;
    var run = cluster.start(Fulfilment::run, "order-42", order);
    cluster.advance(Duration.ofHours(5));
    shop.losesReplies = false;
    cluster.advance(Duration.ofHours(1));
    assertThat(run.query(Fulfilment::paid)).isFalse();

    cluster.client().retryStep("order-42", "charge");

    assertThat(run.result()).isEqualTo("parcel to home");
    assertThat(shop.balance()).isEqualTo(1999);
  }

  @Test
  void aCancellationAtAnyStepLeavesNeitherChargeNorParcel() {
    shop.latency = Duration.ofMillis(1_500);
    cluster
        .everyStepOf(Fulfilment::run, "order-42", order)
        .withCheck(
            run -> {
              boolean completed = run.summary().status() == RunStatus.COMPLETED;
              assertThat(shop.balance()).isEqualTo(completed ? 1999 : 0);
              assertThat(shop.shipped).isEqualTo(completed);
            })
        .survivesCancellation();
  }

  @Test
  void theReminderLoopKeepsItsCountAndCadenceAcrossRuns() {
    cluster.deploy(Reminders.class);
    Instant now =
        cluster.start(Fulfilment::run, "order-42", order).describe().summary().startedAt();
    var run = cluster.start(Reminders::run, "reminders", 98, now);
    cluster.advance(Duration.ofDays(22));
    run.signal(Reminders::stop);
    assertThat(run.result()).isEqualTo(102);
  }

  /** Serves one order, and deduplicates charges by their key. */
  static final class FakeShop implements Fulfilment.Shop {
    private final Map<String, Integer> charges = new HashMap<>();
    boolean shipped;
    Duration latency = Duration.ZERO;
    boolean losesReplies;

    @Override
    public void charge(String orderId, int cents, String card, String key) {
      if (card.equals("expired")) throw new CardDeclinedException("the card has expired");
      SimulatedCall call = SimulatedCall.taking(latency);
      (losesReplies ? call.withLostReply() : call).run(() -> charges.putIfAbsent(key, cents));
    }

    @Override
    public void refundIfCharged(String orderId) {
      charges.clear();
    }

    @Override
    public String ship(String orderId, String address, String key) {
      if (address.isEmpty()) throw new IllegalArgumentException("no address");
      SimulatedCall.taking(latency).run(() -> shipped = true);
      return "parcel to " + address;
    }

    @Override
    public void recallIfShipped(String orderId) {
      shipped = false;
    }

    int balance() {
      return charges.values().stream().mapToInt(Integer::intValue).sum();
    }

    void clear() {
      charges.clear();
      shipped = false;
    }
  }
}
