package com.example.shop;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.simulation.junit.FaultPlan;
import io.raftoral.simulation.junit.SimulatedCall;
import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.simulation.junit.VirtualCluster;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowFailedException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;
import net.jqwik.api.constraints.IntRange;

/** Checks the business result under crashes, lost replies, late calls and cancellations. */
class CheckoutTest {
  /** Charges once for each key, and rejects a charge that arrives after its refund. */
  static final class FakeBank extends Bank {
    private final Map<String, Integer> chargesByKey = new HashMap<>();
    private final Set<String> refundedOrders = new HashSet<>();

    @Override
    String charge(String order, int cents, String key) {
      return SimulatedCall.taking(Duration.ofSeconds(2))
          .call(() -> {
            if (refundedOrders.contains(order)) {
              throw new CardDeclinedException(order + " was refunded");
            }
            chargesByKey.putIfAbsent(key, cents);
            return "R-" + order;
          });
    }

    @Override
    void refundIfCharged(String order, String key) {
      SimulatedCall.taking(Duration.ofSeconds(1)).run(() -> refundedOrders.add(order));
    }

    List<Integer> payments() {
      return refundedOrders.contains("o-1") ? List.of() : List.copyOf(chargesByKey.values());
    }
  }

  private static SimulatedCluster.Builder shop(Bank bank, Duration printTime, List<String> labels) {
    return VirtualCluster.of(3)
        .owners(Owners.EVERY_NODE)
        .register(Checkout.class, bank)
        .worker(worker ->
            worker.handle(
                Checkout.LABEL,
                (order, effect) -> {
                  SimulatedCall.taking(printTime).run(() -> labels.add(order));
                  return "L-" + order;
                }));
  }

  @Property(tries = 30, seed = "1", shrinking = ShrinkingMode.FULL)
  void anOrderIsPaidOnceOrRefundedAndHasAtMostOneLabel(
      @ForAll FaultPlan faults, @ForAll @IntRange(max = 10) int cancelAfterSeconds) {
    FakeBank bank = new FakeBank();
    List<String> labels = new ArrayList<>();
    shop(bank, Duration.ofSeconds(2), labels)
        .faults(faults)
        .run(cluster -> {
          var run = cluster.start(Checkout::run, "o-1", "o-1", 4200);
          cluster.advance(Duration.ofSeconds(cancelAfterSeconds));
          try {
            run.cancel("the customer has changed their mind");
          } catch (RefusedException tooLate) {
            assertThat(tooLate.code()).isEqualTo(RefusedException.Code.RUN_ENDED);
          }
          try {
            run.result();
            assertThat(bank.payments()).containsExactly(4200);
            if (!run.query(Checkout::status).equals("PAID, LOOK FOR A LABEL")) {
              assertThat(run.query(Checkout::status)).isEqualTo("SHIPPED");
              assertThat(labels).contains("o-1");
            }
            assertThat(labels).hasSizeLessThan(2);
          } catch (WorkflowFailedException ended) {
            assertThat(ended.status()).isEqualTo(RunStatus.CANCELLED);
            assertThat(bank.payments()).isEmpty();
            assertThat(labels).isEmpty();
            assertThat(run.query(Checkout::status)).isIn("NEW", "CANCELLED");
          }
        });
  }

  @Example
  void aLostReplyOfTheBankDoesNotChargeTwice() {
    checkWithLateCancellation("seed 1; lose-reply at call 1.1");
  }

  @Example
  void aCarrierOutageDoesNotFailAPaidOrder() {
    checkWithLateCancellation("seed 1; fail at call 2.1");
  }

  private void checkWithLateCancellation(String plan) {
    anOrderIsPaidOnceOrRefundedAndHasAtMostOneLabel(FaultPlan.parse(plan), 600);
  }

  @Example
  void aRestartDuringPrintingDoesNotPrintASecondLabel() {
    List<String> labels = new ArrayList<>();
    shop(new FakeBank(), Duration.ofSeconds(20), labels)
        .run(cluster -> {
          var run = cluster.start(Checkout::run, "o-1", "o-1", 4200);
          cluster.advance(Duration.ofSeconds(5));
          cluster.killWorkers();
          cluster.restartAll();
          run.result();
          assertThat(labels).hasSizeLessThan(2);
          assertThat(run.query(Checkout::status)).isEqualTo("PAID, LOOK FOR A LABEL");
        });
  }

  @Example
  void aLabelThatTimesOutIsLeftToAPerson() {
    shop(new FakeBank(), Duration.ofSeconds(70), new ArrayList<>())
        .run(cluster -> {
          var run = cluster.start(Checkout::run, "o-1", "o-1", 4200);
          assertThat(run.result()).isEqualTo("R-o-1");
          assertThat(run.query(Checkout::status)).isEqualTo("PAID, LOOK FOR A LABEL");
        });
  }
}
