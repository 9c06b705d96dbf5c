package io.raftoral.examples.fulfilment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.examples.fulfilment.Fulfilment.Order;
import io.raftoral.examples.samples.CardDeclinedException;
import io.raftoral.simulation.junit.Disaster;
import io.raftoral.simulation.junit.EffectMoment;
import io.raftoral.simulation.junit.FaultPlan;
import io.raftoral.simulation.junit.SimulatedCall;
import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.simulation.junit.SimulatedRun;
import io.raftoral.simulation.junit.VirtualCluster;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowFailedException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;
import net.jqwik.api.Tag;
import net.jqwik.api.constraints.IntRange;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Runs {@link Fulfilment} through crashes, outages and cancellations. */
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
    assertThat(shop.refunded).isTrue();
    assertThat(run.query(Fulfilment::paid)).isFalse();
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

  @Test
  void aPaidOrderCannotBeRedirected() {
    shop.latency = Duration.ofSeconds(4);
    var run = cluster.start(Fulfilment::run, "order-42", order);
    cluster.advance(Duration.ofSeconds(6));
    assertThatThrownBy(() -> run.update(Fulfilment::redirect, "office"))
        .hasMessageContaining("too late");
    assertThat(run.result()).isEqualTo("parcel to home");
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
  @org.junit.jupiter.api.Tag("long")
  void chargesAndShipsOnceDespiteAPowerFailureAtEveryStep() {
    cluster
        .everyStepOf(Fulfilment::run, "order-42", order)
        .withCheck(run -> {
          assertThat(shop.balance()).isEqualTo(1999);
          assertThat(shop.parcels.values()).containsExactly("home");
        })
        .survives(Disaster.COLD_RESTART);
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
        .withCheck(run -> {
          boolean completed = run.summary().status() == RunStatus.COMPLETED;
          assertThat(shop.balance()).isEqualTo(completed ? 1999 : 0);
          assertThat(shop.parcels).hasSize(completed ? 1 : 0);
        })
        .survivesCancellation();
  }

  @Property(tries = 25, seed = "1", shrinking = ShrinkingMode.FULL)
  @Tag("long")
  void anOrderIsPaidAndShippedOnceOrNotAtAll(
      @ForAll FaultPlan faults,
      @ForAll boolean changesOrder,
      @ForAll boolean cancels,
      @ForAll @IntRange(max = 10) int cancelAfterSeconds) {
    FakeShop shop = new FakeShop();
    shop.latency = Duration.ofMillis(1_500);
    VirtualCluster.of(3)
        .register(Fulfilment.class, shop)
        .register(Shipment.class, shop)
        .faults(faults)
        .run(cluster -> {
          Order order =
              changesOrder
                  ? new Order("42", 1999, "expired", "home")
                  : new Order("42", 1999, "visa", "office");
          var run = cluster.start(Fulfilment::run, "order-42", order);
          if (changesOrder) {
            run.update(Fulfilment::redirect, "office");
            run.signal(Fulfilment::useCard, "visa");
          }
          cluster.advance(Duration.ofSeconds(cancelAfterSeconds));
          if (cancels) cancel(run);
          boolean completed = completes(run);

          assertThat(shop.balance()).isEqualTo(completed ? 1999 : 0);
          assertThat(List.copyOf(shop.parcels.values()))
              .isEqualTo(completed ? List.of("office") : List.of());
          assertThat(run.query(Fulfilment::paid)).isEqualTo(completed);
        });
  }

  private static void cancel(SimulatedRun<?> run) {
    try {
      run.cancel("changed my mind");
    } catch (RefusedException tooLate) {
      assertThat(tooLate.code()).isEqualTo(RefusedException.Code.RUN_ENDED);
    }
  }

  private static boolean completes(SimulatedRun<?> run) {
    try {
      run.result();
      return true;
    } catch (WorkflowFailedException ended) {
      assertThat(ended.status()).isEqualTo(RunStatus.CANCELLED);
      return false;
    }
  }

  /** Serves order 42. It executes each key once, and rejects a step after its compensation. */
  static final class FakeShop implements Fulfilment.Shop {
    final Map<String, Integer> charges = new HashMap<>();
    final Map<String, String> parcels = new HashMap<>();
    Duration latency = Duration.ZERO;
    boolean losesReplies;
    private boolean refunded;
    private boolean recalled;

    @Override
    public void charge(String orderId, int cents, String card, String key) {
      SimulatedCall call = SimulatedCall.taking(latency);
      request(
          losesReplies ? call.withLostReply() : call,
          orderId,
          () -> {
            if (card.equals("expired")) throw new CardDeclinedException("the card has expired");
            if (refunded) throw new CardDeclinedException("the order was refunded");
            charges.putIfAbsent(key, cents);
          });
    }

    @Override
    public void refundIfCharged(String orderId, String key) {
      request(
          SimulatedCall.taking(Duration.ZERO),
          orderId,
          () -> {
            charges.clear();
            refunded = true;
          });
    }

    @Override
    public String ship(String orderId, String address, String key) {
      request(
          SimulatedCall.taking(latency),
          orderId,
          () -> {
            if (address.isEmpty()) throw new IllegalArgumentException("no address");
            if (recalled) throw new IllegalArgumentException("the order was recalled");
            parcels.putIfAbsent(key, address);
          });
      return "parcel to " + address;
    }

    @Override
    public void recallIfShipped(String orderId, String key) {
      request(
          SimulatedCall.taking(Duration.ZERO),
          orderId,
          () -> {
            parcels.clear();
            recalled = true;
          });
    }

    private static void request(SimulatedCall call, String orderId, Runnable work) {
      assertThat(orderId).isEqualTo("42");
      call.run(work);
    }

    int balance() {
      return charges.values().stream().mapToInt(Integer::intValue).sum();
    }

    void clear() {
      charges.clear();
      parcels.clear();
      refunded = false;
      recalled = false;
    }
  }
}
