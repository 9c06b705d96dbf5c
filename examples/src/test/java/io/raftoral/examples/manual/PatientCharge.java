package io.raftoral.examples.manual;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.raftoral.examples.manual.Bank.Order;
import io.raftoral.examples.manual.Bank.Receipt;
import io.raftoral.examples.samples.CardDeclinedException;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;
import java.util.UUID;

/** The examples of a short key and a waiting step in docs/side-effects.md. */
@DistributedWorkflow
class PatientCharge {
  private final Bank bank;

  PatientCharge(Bank bank) {
    this.bank = bank;
  }

  public Receipt run(Order order) {
    return Workflow.shielded(() -> charge(order));
  }

  @SideEffect(
      timeout = "10s",
      notOn = CardDeclinedException.class,
      retry = @Retry(attempts = 100, maxBackoff = "15m", thenWait = true))
  private Receipt charge(Order order) {
    String key = UUID.nameUUIDFromBytes(Workflow.idempotencyKey().getBytes(UTF_8)).toString();
    return bank.charge(order, key);
  }
}
