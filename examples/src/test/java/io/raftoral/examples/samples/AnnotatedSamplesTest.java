package io.raftoral.examples.samples;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.examples.samples.Approval.Decision;
import io.raftoral.examples.samples.SalesReport.Region;
import io.raftoral.examples.service.Ledger;
import io.raftoral.examples.service.Outside;
import io.raftoral.examples.service.ServiceCall;
import io.raftoral.simulation.junit.EffectMoment;
import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.workflow.TypedRun;
import io.raftoral.workflow.UpdateFailedException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests the annotated samples on a simulated cluster with leader failures. */
@Order(1)
class AnnotatedSamplesTest {
  /** Names of the side effects that were executed. */
  private final List<String> effects = new ArrayList<>();

  private final Outside outside =
      new Outside(
          new Ledger() {
            @Override
            public void record(ServiceCall call) {
              effects.add(call.step());
            }

            @Override
            public void close() {}
          });

  @RegisterExtension
  final SimulatedCluster cluster =
      SimulatedCluster.of(3)
          .register(Checkout.class, outside)
          .register(TripBooking.class, outside)
          .register(Approval.class, outside)
          .register(Subscription.class, outside)
          .register(SalesReport.class, outside)
          .reset(effects::clear)
          .build();

  @Test
  void checkoutResumesWhenTheCustomerProvidesAnotherCard() {
    TypedRun<Checkout, Checkout.Receipt> run =
        cluster
            .client()
            .start(Checkout::run, "order-1", new Checkout.Order("book", 1200, "bad card"));
    cluster.advance(Duration.ofMinutes(15));
    assertThat(run.query(Checkout::status)).isEqualTo("bad card was declined");

    cluster.killLeader();
    run.signal(Checkout::useCard, "good card");

    assertThat(run.result().attempts()).isEqualTo(3);
    assertThat(run.result().payment()).startsWith("1200 cents from good card");
    assertThat(run.query(Checkout::status)).isEqualTo("paid");
    assertThat(effects).containsExactly("charge", "ship");
  }

  @Test
  void checkoutSurvivesACrashAtEveryStep() {
    cluster.assertSurvivesCrashAtEveryStep(Checkout::run, new Checkout.Order("book", 1200, "card"));
  }

  @Test
  void tripIsBookedCompletelyOrNotAtAll() {
    var booked =
        cluster.client().start(TripBooking::run, "t1", new TripBooking.Trip("Rome", "nothing"));
    assertThat(booked.result().bookings()).hasSize(3);
    assertThat(effects).containsExactly("book", "book", "book");

    var cancelled =
        cluster.client().start(TripBooking::run, "t2", new TripBooking.Trip("Oslo", "car"));
    assertThat(cancelled.result())
        .isEqualTo(new TripBooking.Itinerary(List.of(), "no car in Oslo"));
    assertThat(effects.subList(3, effects.size()))
        .containsExactly("book", "book", "undo", "undo", "undo");
  }

  @Test
  void tripSurvivesACrashAtEveryStep() {
    cluster.assertSurvivesCrashAtEveryStep(
        TripBooking::run, new TripBooking.Trip("Oslo", "flight"));
  }

  @Test
  void approvalEscalatesWhenNobodyResponds() {
    TypedRun<Approval, Decision> run =
        cluster
            .client()
            .start(
                Approval::run, "a", new Approval.Request("a new desk", List.of("Ann", "Bob"), 24));
    cluster.advance(Duration.ofMinutes(1));
    assertThat(run.query(Approval::waitsFor)).isEqualTo("Ann");

    cluster.advance(Duration.ofHours(25));
    cluster.restartAll();
    assertThat(run.query(Approval::waitsFor)).isEqualTo("Bob");
    run.signal(Approval::decide, new Decision("Bob", true));

    assertThat(run.result()).isEqualTo(new Decision("Bob", true));
    assertThat(effects).containsExactly("mail", "mail");
  }

  @Test
  void approvalIsRejectedWhenAllApproversTimeOut() {
    var run =
        cluster
            .client()
            .start(Approval::run, "a", new Approval.Request("a yacht", List.of("Ann", "Bob"), 24));

    assertThat(run.result()).isEqualTo(new Decision("nobody", false));
  }

  @Test
  void subscriptionRunsForYearsAndCanBeChanged() {
    TypedRun<Subscription, Integer> run =
        cluster.client().start(Subscription::run, "s", new Subscription.Plan("Ann", 500, 0));
    cluster.advance(Duration.ofDays(30 * 13 + 1));
    assertThat(run.query(Subscription::charged)).isEqualTo(14);
    int old = run.update(Subscription::changePrice, 600);
    assertThat(old).isEqualTo(500);
    assertThatThrownBy(() -> run.update(Subscription::changePrice, 0))
        .isInstanceOf(UpdateFailedException.class)
        .hasMessageContaining("a subscription costs something");

    cluster.killLeader();
    run.signal(Subscription::cancel);

    assertThat(run.result()).isEqualTo(14);
    assertThat(effects).hasSize(14);
  }

  @Test
  void subscriptionChargesAnUpgradeAndKeepsThePriceForYears() {
    TypedRun<Subscription, Integer> run =
        cluster.client().start(Subscription::run, "s", new Subscription.Plan("Ann", 500, 0));
    cluster.advance(Duration.ofDays(30 * 13 + 1));
    cluster.killLeader(EffectMoment.AFTER, "charge");
    int first = run.update(Subscription::upgrade, 800);
    cluster.advance(Duration.ofDays(30 * 24));
    int second = run.update(Subscription::upgrade, 900);
    run.signal(Subscription::cancel);

    assertThat(List.of(first, second)).containsExactly(300, 100);
    assertThat(run.result()).isEqualTo(38);
    assertThat(effects).hasSize(40);
  }

  @Test
  void reportQueriesAllRegionsConcurrently() {
    var run = cluster.client().start(SalesReport::run, "r", List.of("north", "south-east", "west"));

    assertThat(run.result().total()).isEqualTo(1900);
    assertThat(run.result().regions())
        .extracting(Region::name)
        .containsExactly("south-east", "north", "west");
    assertThat(run.query(SalesReport::state)).isEqualTo("done");
    assertThat(effects).containsExactly("ask", "ask", "ask", "print");
  }
}
