package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A cancellation waits for an attempt with a timeout, unless the code objects. */
class DefaultFinishOnCancelTest {
  static final class Bank {
    final List<String> calls = new ArrayList<>();

    void charge() {
      SimulatedCall.taking(Duration.ofSeconds(5)).run(() -> calls.add("charge"));
    }
  }

  @DistributedWorkflow
  static class Payment {
    private final Bank bank;

    Payment(Bank bank) {
      this.bank = bank;
    }

    public String run(String options) {
      return Workflow.saga(saga -> {
        saga.compensateWith(this::refund);
        switch (options) {
          case "timeout" -> byDefault();
          case "finishOnCancel = false" -> interrupted();
          case "cancellationWait" -> awaited();
          default -> withoutAttemptTimeout();
        }
        Workflow.sleep(Duration.ofMinutes(1));
        return "paid";
      });
    }

    @SideEffect(timeout = "10s")
    private void byDefault() {
      bank.charge();
    }

    @SideEffect(timeout = "10s", finishOnCancel = false)
    private void interrupted() {
      bank.charge();
    }

    @SideEffect(timeout = "10s", cancellationWait = "1s")
    private void awaited() {
      bank.charge();
    }

    @SideEffect(totalTimeout = "10s")
    private void withoutAttemptTimeout() {
      bank.charge();
    }

    @SideEffect(timeout = "10s")
    private void refund() {
      bank.calls.add("refund");
    }
  }

  @ParameterizedTest
  @CsvSource({
    "timeout, charge, refund",
    "finishOnCancel = false, refund, charge",
    "cancellationWait, refund, charge",
    "totalTimeout, charge, refund"
  })
  void theOptionsDecideWhetherTheRefundFollowsTheCharge(
      String options, String first, String second) {
    Bank bank = new Bank();
    try (VirtualCluster cluster = VirtualCluster.of(1).register(Payment.class, bank).open()) {
      var run = cluster.start(Payment::run, "p", options);
      cluster.advance(Duration.ofSeconds(1));
      cluster.client().cancel("p", "stop");
      cluster.advance(Duration.ofSeconds(10));

      assertThat(run.describe().summary().status()).isEqualTo(RunStatus.CANCELLED);
      assertThat(bank.calls).containsExactly(first, second);
    }
  }
}
