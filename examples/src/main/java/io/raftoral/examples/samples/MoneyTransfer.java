package io.raftoral.examples.samples;

import io.raftoral.examples.service.Outside;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;

/** Moves money from one account to another, or leaves both as they were. */
@DistributedWorkflow(name = "money-transfer", edition = 2)
public class MoneyTransfer {
  /**
   * The workflow's input.
   *
   * @param to the target account, which rejects deposits if it begins with "closed"
   */
  public record Transfer(String from, String to, int cents) {}

  /** The bank's references. */
  public record Receipt(String withdrawal, String deposit) {}

  private final Outside outside;

  MoneyTransfer(Outside outside) {
    this.outside = outside;
  }

  public Receipt run(Transfer transfer) {
    return Workflow.saga(
        saga -> {
          // Registered first, because an interrupted withdrawal may have happened. The bank refunds
          // only what it withdrew.
          saga.compensateWith(() -> giveBack(transfer));
          return new Receipt(withdraw(transfer), deposit(transfer));
        });
  }

  @SideEffect(retry = @Retry(attempts = 10, backoff = "1s"))
  private String withdraw(Transfer transfer) {
    return outside.ask(transfer.cents() + " cents from " + transfer.from());
  }

  @SideEffect(retry = @Retry(attempts = 10, backoff = "1s", notOn = IllegalStateException.class))
  private String deposit(Transfer transfer) {
    if (transfer.to().startsWith("closed")) {
      throw new IllegalStateException("account " + transfer.to() + " takes no money");
    }
    return outside.ask(transfer.cents() + " cents to " + transfer.to());
  }

  @SideEffect(retry = @Retry(attempts = 1000, backoff = "1s", maxBackoff = "1h"))
  private void giveBack(Transfer transfer) {
    outside.ask(transfer.cents() + " cents back to " + transfer.from());
  }
}
