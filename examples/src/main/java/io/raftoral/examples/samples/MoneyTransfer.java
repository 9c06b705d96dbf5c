package io.raftoral.examples.samples;

import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.SideEffectDefaults;

/** Moves money from one account to another, or leaves both as they were. */
@DistributedWorkflow(name = "money-transfer", version = 2)
@SideEffectDefaults(timeout = "10s")
public class MoneyTransfer {
  /**
   * The workflow's input.
   *
   * @param to the target account; the fake bank rejects one that begins with "closed"
   */
  public record Transfer(String from, String to, int cents) {}

  /** The bank's references. */
  public record Receipt(String withdrawal, String deposit) {}

  /** The bank, which executes each idempotency key once. */
  public interface Bank {
    /** Throws {@link IllegalStateException} if the account has insufficient funds. */
    String withdraw(String transferId, String account, int cents, String key);

    /** Throws {@link IllegalStateException} if the account is closed. */
    String deposit(String transferId, String account, int cents, String key);

    /** Undoes the transfer's entry in this account, if any, and rejects one that arrives later. */
    void reverse(String transferId, String account, String key);
  }

  private final Bank bank;

  MoneyTransfer(Bank bank) {
    this.bank = bank;
  }

  public Receipt run(Transfer transfer) {
    if (transfer.cents() <= 0) throw new IllegalArgumentException("the amount must be positive");
    return Workflow.saga(saga -> {
      // Each compensation comes first, because a step that fails may still have happened.
      saga.compensateWith(() -> giveBack(transfer));
      String withdrawal = withdraw(transfer);
      // The last step needs one too, in case an operator gives up on it.
      saga.compensateWith(() -> takeBack(transfer));
      return new Receipt(withdrawal, deposit(transfer));
    });
  }

  @SideEffect(notOn = IllegalStateException.class)
  private String withdraw(Transfer transfer) {
    return bank.withdraw(
        Workflow.id(), transfer.from(), transfer.cents(), Workflow.idempotencyKey());
  }

  @SideEffect(notOn = IllegalStateException.class)
  private String deposit(Transfer transfer) {
    return bank.deposit(Workflow.id(), transfer.to(), transfer.cents(), Workflow.idempotencyKey());
  }

  @SideEffect
  private void takeBack(Transfer transfer) {
    bank.reverse(Workflow.id(), transfer.to(), Workflow.idempotencyKey());
  }

  @SideEffect
  private void giveBack(Transfer transfer) {
    bank.reverse(Workflow.id(), transfer.from(), Workflow.idempotencyKey());
  }
}
