package io.raftoral.examples.samples;

import static io.raftoral.workflow.RunStatus.CANCELLED;
import static io.raftoral.workflow.RunStatus.COMPLETED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.examples.samples.Approval.Decision;
import io.raftoral.examples.samples.MoneyTransfer.Transfer;
import io.raftoral.examples.samples.SalesReport.Region;
import io.raftoral.examples.samples.Subscription.Plan;
import io.raftoral.examples.samples.TripBooking.Itinerary;
import io.raftoral.examples.samples.TripBooking.Trip;
import io.raftoral.examples.service.RemoteService;
import io.raftoral.examples.service.Runs;
import io.raftoral.simulation.junit.EffectMoment;
import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.workflow.OverlapPolicy;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunSummary;
import io.raftoral.workflow.UpdateFailedException;
import io.raftoral.workflow.WorkflowFailedException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the annotated samples with particular faults. {@link SampleProperties} generates others.
 */
@Order(1)
class AnnotatedSamplesTest {
  private static final Plan PLAN = new Plan("Ann", 500, 0, null);

  private final RemoteService remote = RemoteService.lenient();
  private final SimulatedServices services = new SimulatedServices(remote);

  @RegisterExtension
  final SimulatedCluster cluster =
      SimulatedCluster.of(3)
          .register(Checkout.class, services)
          .register(TripBooking.class, services)
          .register(MoneyTransfer.class, services)
          .register(Approval.class, services)
          .register(Subscription.class, services)
          .register(SalesReport.class, services)
          .register(Newsletter.class)
          .register(Letter.class, services)
          .register(Cleanup.class, services)
          .reset(remote::clear)
          .build();

  @Test
  void checkoutResumesWhenTheCustomerProvidesAnotherCard() {
    var run = cluster.start(Checkout::run, "order-1", new Checkout.Order("book", 1200, "bad card"));
    cluster.advance(Duration.ofMinutes(15));
    assertThat(run.query(Checkout::status)).isEqualTo("bad card was declined");

    cluster.killLeader();
    run.signal(Checkout::useCard, "visa");
    cluster.advance(Duration.ofSeconds(30));

    assertThat(remote.effects()).containsExactly("1200 from visa", "ship book");
    assertThat(run.result()).isEqualTo(new Checkout.Receipt("#1200 from visa", "#ship book", 3));
    assertThat(run.query(Checkout::status)).isEqualTo("paid");
  }

  @Test
  void checkoutFailsAfterFiveDeclines() {
    var run = cluster.start(Checkout::run, "order-1", new Checkout.Order("book", 1200, "bad card"));

    assertThatThrownBy(run::result)
        .isInstanceOf(WorkflowFailedException.class)
        .hasMessageContaining("bad card was declined");
    assertThat(run.query("attempts", Integer.class)).isEqualTo(5);
    assertThat(run.query(Checkout::status)).isEqualTo("bad card was declined");
  }

  @Test
  void checkoutShipsAfterAnOutageOfTheCarrier() {
    remote.down.add("ship");
    var run = cluster.start(Checkout::run, "order-1", new Checkout.Order("book", 1200, "visa"));
    cluster.advance(Duration.ofSeconds(20));
    remote.down.clear();

    assertThat(run.result().parcel()).isEqualTo("#ship book");
    assertThat(remote.effects()).containsExactly("1200 from visa", "ship book");
  }

  @Test
  void checkoutCompletesAnOrderThatIsCancelledWhileItShips() {
    var run = cluster.start(Checkout::run, "order-1", new Checkout.Order("book", 1200, "visa"));
    cluster.advance(Duration.ofSeconds(3));
    run.cancel("not needed");

    assertThat(run.result().parcel()).isEqualTo("#ship book");
    assertThat(remote.effects()).containsExactly("1200 from visa", "ship book");
  }

  @Test
  void checkoutRefundsAnOrderThatIsCancelledDuringItsCharge() {
    var run = cluster.start(Checkout::run, "order-1", new Checkout.Order("book", 1200, "visa"));
    cluster.advance(Duration.ofSeconds(1));
    run.cancel("not needed");

    assertThat(Runs.end(run::result)).isEqualTo(CANCELLED);
    assertThat(remote.effects()).isEmpty();
    assertThat(run.query(Checkout::status)).isEqualTo("refunded");
  }

  @Test
  void tripIsBookedCompletelyOrNotAtAll() {
    var booked = cluster.start(TripBooking::run, "t1", new Trip("Rome", "nothing"));
    assertThat(booked.result().bookings())
        .containsExactly("#hotel in Rome", "#flight in Rome", "#car in Rome");

    var soldOut = cluster.start(TripBooking::run, "t2", new Trip("Oslo", "car"));
    assertThat(soldOut.result()).isEqualTo(new Itinerary(List.of(), "no car"));
    assertThat(remote.effects()).containsExactly("hotel in Rome", "flight in Rome", "car in Rome");
  }

  @Test
  void tripThatIsCancelledDuringACallKeepsNoBooking() {
    var run = cluster.start(TripBooking::run, "t", new Trip("Rome", "nothing"));
    cluster.advance(Duration.ofSeconds(3));
    run.cancel("not needed");

    assertThat(Runs.end(run::result)).isEqualTo(CANCELLED);
    assertThat(remote.effects()).isEmpty();
  }

  @Test
  void moneyIsTransferredOrRefunded() {
    var moved = cluster.start(MoneyTransfer::run, "t1", new Transfer("ann", "bob", 500));
    assertThat(moved.result()).isEqualTo(new MoneyTransfer.Receipt("#ann -500", "#bob +500"));

    var refused = cluster.start(MoneyTransfer::run, "t2", new Transfer("ann", "closed-1", 300));
    assertThatThrownBy(refused::result)
        .isInstanceOf(WorkflowFailedException.class)
        .hasMessageContaining("closed-1 takes no money");
    assertThat(remote.effects()).containsExactly("ann -500", "bob +500");
  }

  @Test
  void transferFailsAtOnceIfTheWithdrawalIsRejected() {
    var run = cluster.start(MoneyTransfer::run, "t", new Transfer("ann", "bob", 20_000));

    assertThatThrownBy(() -> run.result(Duration.ofMinutes(1)))
        .isInstanceOf(WorkflowFailedException.class)
        .hasMessageContaining("insufficient funds");
    assertThat(remote.effects()).isEmpty();
  }

  @Test
  void transferOfANegativeAmountTakesNothingFromTheRecipient() {
    var run = cluster.start(MoneyTransfer::run, "t", new Transfer("ann", "bob", -500));

    assertThatThrownBy(run::result).hasMessageContaining("the amount must be positive");
    assertThat(remote.effects()).isEmpty();
  }

  @Test
  void transferThatIsCancelledDuringTheDepositCompletes() {
    var run = cluster.start(MoneyTransfer::run, "t", new Transfer("ann", "bob", 500));
    cluster.advance(Duration.ofSeconds(3));
    run.cancel("wrong account");

    assertThat(run.result()).isEqualTo(new MoneyTransfer.Receipt("#ann -500", "#bob +500"));
    assertThat(remote.effects()).containsExactly("ann -500", "bob +500");
  }

  @Test
  void transferThatIsCancelledDuringTheWithdrawalLosesNoMoney() {
    var run = cluster.start(MoneyTransfer::run, "t", new Transfer("ann", "bob", 500));
    cluster.advance(Duration.ofSeconds(1));
    run.cancel("wrong account");

    assertThat(Runs.end(run::result)).isEqualTo(CANCELLED);
    assertThat(remote.effects()).isEmpty();
  }

  @Test
  void approvalEscalatesWhenNobodyResponds() {
    var run =
        cluster.start(
            Approval::run, "a", new Approval.Request("a desk", List.of("Ann", "Bob"), 24));
    cluster.advance(Duration.ofMinutes(1));
    assertThat(run.query(Approval::waitsFor)).isEqualTo("Ann");

    cluster.advance(Duration.ofHours(25));
    cluster.restartAll();
    assertThat(run.query(Approval::waitsFor)).isEqualTo("Bob");
    run.signal(Approval::decide, new Decision("Bob", true));

    assertThat(run.result()).isEqualTo(new Decision("Bob", true));
    assertThat(remote.effects()).containsExactly("Ann: a desk", "Bob: a desk");
  }

  @Test
  void approvalIsRejectedWhenAllApproversTimeOut() {
    var run =
        cluster.start(
            Approval::run, "a", new Approval.Request("a yacht", List.of("Ann", "Bob"), 24));

    assertThat(run.result()).isEqualTo(new Decision("nobody", false));
  }

  @Test
  void subscriptionChargesAChangedPriceFromTheNextPeriodOn() {
    var run = cluster.start(Subscription::run, "s", PLAN);
    cluster.advance(Duration.ofDays(31));
    int old = run.update(Subscription::changePrice, 600);
    assertThat(old).isEqualTo(500);
    assertThatThrownBy(() -> run.update(Subscription::changePrice, 0))
        .isInstanceOf(UpdateFailedException.class)
        .hasMessageContaining("a subscription costs something");
    cluster.advance(Duration.ofDays(60));
    assertThat(run.query(Subscription::charged)).isEqualTo(4);

    cluster.killLeader();
    run.signal(Subscription::cancel);

    assertThat(run.result()).isEqualTo(4);
    assertThat(remote.effects())
        .containsExactly("500 from Ann", "500 from Ann", "600 from Ann", "600 from Ann");
  }

  @Test
  void subscriptionChargesAnUpgradeAndKeepsThePrice() {
    var run = cluster.start(Subscription::run, "s", PLAN);
    cluster.advance(Duration.ofDays(1));
    cluster.killLeader(EffectMoment.DURING, "charge");
    int difference = run.update(Subscription::upgrade, 800);
    cluster.advance(Duration.ofDays(60));

    assertThat(difference).isEqualTo(300);
    assertThat(remote.effects())
        .containsExactly("500 from Ann", "300 from Ann", "800 from Ann", "800 from Ann");
  }

  @ParameterizedTest
  @ValueSource(ints = {100, 700, 1_000})
  void subscriptionChargesAnUpgradeFromThePriceOfTheCurrentPeriod(int nextPrice) {
    var run = cluster.start(Subscription::run, "s", PLAN);
    cluster.advance(Duration.ofDays(1));
    run.update(Subscription::changePrice, nextPrice);
    run.update(Subscription::upgrade, 800);
    run.update(Subscription::upgrade, 900);
    cluster.advance(Duration.ofDays(30));

    assertThat(remote.effects())
        .containsExactly("500 from Ann", "300 from Ann", "100 from Ann", "900 from Ann");
  }

  @Test
  void subscriptionRejectsAnUpgradeToLessThanWasPaid() {
    var run = cluster.start(Subscription::run, "s", PLAN);
    cluster.advance(Duration.ofDays(1));
    run.update(Subscription::changePrice, 100);

    assertThatThrownBy(() -> run.update(Subscription::upgrade, 300))
        .hasMessageContaining("must cost more than 500");
    assertThat(remote.effects()).containsExactly("500 from Ann");
  }

  @Test
  void subscriptionRefundsAnUpgradeWhoseRepliesAreLostUntilAnOperatorGivesUp() {
    var run = cluster.start(Subscription::run, "s", PLAN);
    cluster.advance(Duration.ofDays(1));
    remote.losingReplies.add("charge");

    assertThatThrownBy(() -> run.update(Subscription::upgrade, 800))
        .hasMessageContaining("did not occur in time");
    assertThat(remote.effects()).containsExactly("500 from Ann", "300 from Ann");
    cluster.client().failStep("s", "charge");
    cluster.advance(Duration.ofMinutes(1));

    assertThat(remote.effects()).containsOnly("500 from Ann");
    assertThat(run.query("cents", Integer.class)).isEqualTo(500);
  }

  @Test
  void subscriptionThatIsCancelledDuringAChargeCountsItAndChargesNoUpgrade() {
    remote.losingReplies.add("charge");
    var run = cluster.start(Subscription::run, "s", PLAN);
    cluster.advance(Duration.ofMillis(500));
    remote.losingReplies.clear();
    run.signal("upgrade", 800);
    cluster.advance(Duration.ofMillis(3_500));
    run.cancel("moved");

    assertThat(Runs.end(run::result)).isEqualTo(CANCELLED);
    assertThat(remote.effects()).containsExactly("500 from Ann");
    assertThat(run.query(Subscription::charged)).isEqualTo(1);
  }

  @Test
  void subscriptionChargesNoUpgradeOfAPeriodThatIsRefunded() {
    remote.losingReplies.add("charge");
    var run = cluster.start(Subscription::run, "s", PLAN);
    cluster.advance(Duration.ofMillis(500));
    run.signal("upgrade", 800);
    cluster.advance(Duration.ofSeconds(30));
    cluster.client().failStep("s", "charge");

    assertThatThrownBy(run::result).isInstanceOf(WorkflowFailedException.class);
    assertThat(remote.effects()).isEmpty();
  }

  @Test
  void subscriptionFailsIfTheCardIsDeclined() {
    var run = cluster.start(Subscription::run, "s", new Plan("Ann", 20_000, 0, null));

    assertThatThrownBy(run::result)
        .isInstanceOf(WorkflowFailedException.class)
        .hasMessageContaining("over the limit");
  }

  @Test
  void subscriptionChargesOnceThoughAReplyIsLost() {
    remote.losingReplies.add("charge");
    var run = cluster.start(Subscription::run, "s", PLAN);
    cluster.advance(Duration.ofSeconds(1));
    remote.losingReplies.clear();
    cluster.advance(Duration.ofDays(1));
    run.signal(Subscription::cancel);

    assertThat(run.result()).isEqualTo(1);
    assertThat(remote.effects()).containsExactly("500 from Ann");
  }

  @Test
  void subscriptionKeepsItsBillingDateAfterAnOutage() {
    remote.down.add("charge");
    var run = cluster.start(Subscription::run, "s", PLAN);
    cluster.advance(Duration.ofHours(2));
    remote.down.clear();

    cluster.advance(Duration.ofDays(60).minusHours(2).minusMinutes(1));
    assertThat(run.query(Subscription::charged)).isEqualTo(2);
    cluster.advance(Duration.ofMinutes(2));
    assertThat(run.query(Subscription::charged)).isEqualTo(3);
  }

  @Test
  void reportQueriesAllRegionsConcurrently() {
    var run = cluster.start(SalesReport::run, "r", List.of("north", "south-east", "west"));
    cluster.advance(Duration.ofSeconds(3));
    assertThat(run.query(SalesReport::state)).isEqualTo("printing");

    assertThat(run.result().regions())
        .containsExactly(
            new Region("south-east", 1000), new Region("north", 500), new Region("west", 400));
    assertThat(run.query(SalesReport::state)).isEqualTo("done");
    assertThat(remote.effects())
        .containsExactlyInAnyOrder(
            "sales of north", "sales of south-east", "sales of west", "print 1900");
  }

  @ParameterizedTest
  @ValueSource(strings = {"bad address", "full mailbox"})
  void newsletterReachesTheOthersThoughOneLetterFails(String title) {
    var run = cluster.start(Newsletter::run, "n", new Newsletter.Issue(title, 3));

    assertThat(run.result()).isEqualTo(2);
    assertThat(remote.effects())
        .containsExactlyInAnyOrder(title + " for subscriber-0", title + " for subscriber-2");
  }

  @Test
  void cleanupThatIsStuckDoesNotBlockTheNextNight() {
    remote.down.add("tidy");
    Cleanup.everyNight(cluster.client().schedules(), OverlapPolicy.SKIP, 1);
    cluster.advance(Duration.ofDays(1));
    remote.down.clear();
    cluster.advance(Duration.ofDays(1));

    assertThat(cluster.client().stream(RunFilter.ALL).map(RunSummary::status))
        .containsExactlyInAnyOrder(RunStatus.TIMED_OUT, COMPLETED);
  }
}
