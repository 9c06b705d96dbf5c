package io.raftoral.examples.samples;

import static io.raftoral.workflow.RunStatus.CANCELLED;
import static io.raftoral.workflow.RunStatus.COMPLETED;
import static io.raftoral.workflow.RunStatus.FAILED;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.examples.samples.MoneyTransfer.Transfer;
import io.raftoral.examples.samples.Subscription.Plan;
import io.raftoral.examples.samples.TripBooking.Trip;
import io.raftoral.examples.service.RemoteService;
import io.raftoral.examples.service.Runs;
import io.raftoral.simulation.junit.FaultPlan;
import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.simulation.junit.VirtualCluster;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.RunStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.PropertyDefaults;
import net.jqwik.api.ShrinkingMode;
import net.jqwik.api.constraints.IntRange;

/**
 * Checks the samples' business results under fault plans. Each run is cancelled after a generated
 * time, which may be after its end.
 */
@PropertyDefaults(tries = 15, shrinking = ShrinkingMode.FULL)
class SampleProperties {
  private static final FaultPlan LOST_REPLIES =
      FaultPlan.parse("seed 1; lose-reply at call 1.1; lose-reply at call 2.1");
  private static final int AFTER_THE_END = 100;

  @Property(seed = "1")
  void anOrderIsChargedOnceAndShippedOrNeither(
      @ForAll FaultPlan faults, @ForAll @IntRange(max = 12) int cancelAfter) {
    RemoteService shop = RemoteService.strict();
    cluster(Checkout.class, shop, faults)
        .run(cluster -> {
          var run = cluster.start(Checkout::run, "o", new Checkout.Order("book", 1200, "visa"));
          Runs.sendAfter(cluster, cancelAfter, () -> run.cancel("not needed"));

          assertAllOrNothing(Runs.end(run::result), shop, "1200 from visa", "ship book");
        });
  }

  @Property(seed = "1")
  void moneyIsConserved(
      @ForAll FaultPlan faults,
      @ForAll @IntRange(max = 12) int cancelAfter,
      @ForAll boolean closed) {
    RemoteService bank = RemoteService.strict();
    cluster(MoneyTransfer.class, bank, faults)
        .run(cluster -> {
          var run =
              cluster.start(
                  MoneyTransfer::run, "t", new Transfer("ann", closed ? "closed" : "bob", 500));
          Runs.sendAfter(cluster, cancelAfter, () -> run.cancel("not needed"));
          RunStatus end = Runs.end(run::result);

          if (closed) {
            assertThat(end).isIn(FAILED, CANCELLED);
            assertThat(bank.effects()).isEmpty();
          } else {
            assertAllOrNothing(end, bank, "ann -500", "bob +500");
          }
        });
  }

  @Property(seed = "1")
  void aTripIsBookedCompletelyOrNotAtAll(
      @ForAll FaultPlan faults,
      @ForAll @IntRange(max = 18) int cancelAfter,
      @ForAll boolean soldOut) {
    RemoteService agency = RemoteService.strict();
    cluster(TripBooking.class, agency, faults)
        .run(cluster -> {
          var run = cluster.start(TripBooking::run, "t", new Trip("Rome", soldOut ? "car" : ""));
          Runs.sendAfter(cluster, cancelAfter, () -> run.cancel("not needed"));
          RunStatus end = Runs.end(run::result);

          if (soldOut) {
            assertThat(end).isIn(COMPLETED, CANCELLED);
            assertThat(agency.effects()).isEmpty();
          } else {
            assertAllOrNothing(end, agency, "hotel in Rome", "flight in Rome", "car in Rome");
          }
          if (end == COMPLETED) {
            assertThat(run.result().bookings()).hasSameSizeAs(agency.effects());
          }
        });
  }

  @Property(seed = "1")
  void aSaleOrderIsPaidOnceOrNotAtAll(
      @ForAll FaultPlan faults, @ForAll @IntRange(max = 6) int cancelAfter) {
    RemoteService payments = RemoteService.strict();
    cluster(SaleOrder.class, payments, faults)
        .queue(SaleOrder.PAYMENTS, QueueLimits.atMost(1))
        .run(cluster -> {
          var run = cluster.start(SaleOrder::run, "o", "book");
          Runs.sendAfter(cluster, cancelAfter, () -> run.cancel("not needed"));

          assertAllOrNothing(Runs.end(run::result), payments, "payment of book");
        });
  }

  @Property(seed = "1")
  void aSubscriberPaysForTheCountedPeriodsAndTheUpgrade(
      @ForAll FaultPlan faults,
      @ForAll @IntRange(max = 8) int cancelAfter,
      @ForAll boolean bySignal) {
    RemoteService billing = RemoteService.strict();
    cluster(Subscription.class, billing, faults)
        .run(cluster -> {
          Instant start = cluster.now();
          var run = cluster.start(Subscription::run, "s", new Plan("Ann", 500, 0, start));
          cluster.advance(Duration.ofDays(1));
          // Sent as a signal, because a delayed call can outlast an update's timeout.
          run.signal("upgrade", 800);
          // The cancellation arrives at about the time of the second period's charge.
          cluster.advance(
              Duration.between(cluster.now(), start.plus(Duration.ofDays(30))).minusSeconds(1));
          Runs.sendAfter(
              cluster,
              cancelAfter,
              bySignal ? () -> run.signal(Subscription::cancel) : () -> run.cancel("moved"));

          assertThat(Runs.end(run::result)).isEqualTo(bySignal ? COMPLETED : CANCELLED);
          List<String> paid = new ArrayList<>(List.of("500 from Ann", "300 from Ann"));
          paid.addAll(Collections.nCopies(run.query(Subscription::charged) - 1, "800 from Ann"));
          assertThat(billing.effects()).isEqualTo(paid).hasSizeLessThanOrEqualTo(3);
        });
  }

  @Property(seed = "1")
  void onlyTheAmountThatTheApproverSawIsApproved(
      @ForAll FaultPlan faults, @ForAll boolean changesFirst, @ForAll boolean cancels) {
    VirtualCluster.of(3)
        .register(Purchase.type())
        .faults(faults)
        .run(cluster -> {
          var run = cluster.start(Purchase.type(), "p", new Purchase.Request("laptop", 2_000, 3));
          Runnable change = () -> run.signal("change-amount", 999_900);
          if (changesFirst) change.run();
          run.signal("decision", new Purchase.Decision(true, "Mia", changesFirst ? 2_000 : null));
          Runs.sendAfter(cluster, 0, change);
          if (cancels) Runs.sendAfter(cluster, 0, () -> run.cancel("not needed"));

          if (Runs.end(run::result) == CANCELLED && cancels) return;
          assertThat(run.result())
              .isEqualTo(new Purchase.Answer(!changesFirst, changesFirst ? 999_900 : 2_000, "Mia"));
        });
  }

  @Example
  void lostRepliesRepeatNoCharge() {
    anOrderIsChargedOnceAndShippedOrNeither(LOST_REPLIES, AFTER_THE_END);
  }

  @Example
  void lostRepliesRepeatNoTransfer() {
    moneyIsConserved(LOST_REPLIES, AFTER_THE_END, false);
  }

  @Example
  void lostRepliesRepeatNoSale() {
    aSaleOrderIsPaidOnceOrNotAtAll(LOST_REPLIES, AFTER_THE_END);
  }

  private static SimulatedCluster.Builder cluster(
      Class<?> workflow, RemoteService remote, FaultPlan faults) {
    return VirtualCluster.of(3).register(workflow, new SimulatedServices(remote)).faults(faults);
  }

  private static void assertAllOrNothing(RunStatus end, RemoteService remote, String... all) {
    assertThat(end).isIn(COMPLETED, CANCELLED);
    assertThat(remote.effects()).isEqualTo(end == COMPLETED ? List.of(all) : List.of());
  }
}
