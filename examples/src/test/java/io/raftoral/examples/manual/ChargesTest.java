package io.raftoral.examples.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.examples.manual.Bank.Order;
import io.raftoral.examples.manual.Bank.Receipt;
import io.raftoral.simulation.junit.FaultPlan;
import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.simulation.junit.VirtualCluster;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowFailedException;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;
import java.util.List;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;
import net.jqwik.api.constraints.IntRange;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Runs the manual's examples that charge or transfer money in one step. */
class ChargesTest {
  private static final Order ORDER = new Order("ann", "visa");

  enum Example {
    SERVICE,
    LIMITED,
    LIMITED_PER_KEY,
    SHORT_KEY;

    WorkflowType<Order, Receipt> type(Bank bank) {
      return switch (this) {
        case SERVICE -> typeOf(AnnotationsPage.Sale.class, new AnnotationsPage.Payments(bank));
        case LIMITED -> typeOf(QueuesPage.Checkout.class, bank);
        case LIMITED_PER_KEY -> typeOf(AnnotationsPage.Payment.class, bank);
        case SHORT_KEY -> typeOf(PatientCharge.class, bank);
      };
    }

    @SuppressWarnings("unchecked") // All examples have these types.
    private static WorkflowType<Order, Receipt> typeOf(Class<?> workflow, Object dependency) {
      return (WorkflowType<Order, Receipt>) WorkflowType.of(workflow, dependency);
    }
  }

  private static SimulatedCluster.Builder clusterOf(WorkflowType<Order, Receipt> type) {
    return VirtualCluster.of(3)
        .queue("bank", QueueLimits.atMost(10).withRunningPerKey(1))
        .register(type);
  }

  @Property(tries = 20, seed = "1", shrinking = ShrinkingMode.FULL)
  void aCompletedRunIsChargedOnceAndACancelledRunIsNot(
      @ForAll Example example,
      @ForAll FaultPlan faults,
      @ForAll @IntRange(max = 5) int cancelAfterSeconds) {
    Bank bank = new Bank();
    var type = example.type(bank);
    clusterOf(type)
        .faults(faults)
        .run(cluster -> {
          var run = cluster.start(type, "order-42", ORDER);
          cluster.advance(Duration.ofSeconds(cancelAfterSeconds));
          RunStatus status = Cancellations.cancelAndAwait(run);

          assertThat(status).isIn(RunStatus.COMPLETED, RunStatus.CANCELLED);
          assertThat(bank.bookedAccounts())
              .isEqualTo(status == RunStatus.COMPLETED ? List.of("ann") : List.of());
        });
  }

  @ParameterizedTest
  @EnumSource
  void aCancellationAfterALostReplyDoesNotHideTheCharge(Example example) {
    Bank bank = new Bank();
    bank.repliesToLose = 4;
    var type = example.type(bank);
    clusterOf(type)
        .run(cluster -> {
          var run = cluster.start(type, "order-42", ORDER);
          cluster.advance(Duration.ofSeconds(5));

          assertThat(Cancellations.cancelAndAwait(run)).isEqualTo(RunStatus.COMPLETED);
          assertThat(bank.bookedAccounts()).containsExactly("ann");
        });
  }

  @ParameterizedTest
  @EnumSource
  void aDeclinedCardFailsTheRun(Example example) {
    var type = example.type(new Bank());
    clusterOf(type)
        .run(cluster ->
            assertThatThrownBy(cluster.start(type, "order-42", new Order("ann", "expired"))::result)
                .isInstanceOf(WorkflowFailedException.class));
  }

  @Property(tries = 10, seed = "1", shrinking = ShrinkingMode.FULL)
  void aTransferHappensAtMostOnceAndIsNeverOverlooked(
      @ForAll FaultPlan faults,
      @ForAll boolean losesReply,
      @ForAll @IntRange(max = 3) int cancelAfterSeconds) {
    Bank bank = new Bank();
    bank.repliesToLose = losesReply ? 1 : 0;
    VirtualCluster.of(3)
        .register(AnnotationsPage.Transfer.class, bank)
        .faults(faults.without("client"))
        .run(cluster -> {
          var run = cluster.start(AnnotationsPage.Transfer::run, "transfer-42", ORDER);
          cluster.advance(Duration.ofSeconds(cancelAfterSeconds));
          RunStatus status = Cancellations.cancelAndAwait(run);

          assertThat(bank.transfers()).isBetween(status == RunStatus.COMPLETED ? 1 : 0, 1);
          if (status != RunStatus.COMPLETED && bank.transfers() == 1) {
            assertThat(
                    run.describe().toString()
                        + cluster.client().warnings("transfer-42", run.describe().summary().run()))
                .as("the report of an unknown outcome")
                .containsAnyOf("OutcomeUnknownException", "outcome-unknown");
          }
        });
  }

  @Test
  void theVerifierFindsATransferWhoseReplyWasLost() {
    Bank bank = new Bank();
    bank.repliesToLose = 1;
    VirtualCluster.of(3)
        .register(AnnotationsPage.Transfer.class, bank)
        .run(cluster -> {
          cluster.start(AnnotationsPage.Transfer::run, "transfer-42", ORDER).result();
          assertThat(bank.transfers()).isOne();
        });
  }
}
