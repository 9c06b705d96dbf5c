package io.raftoral.examples.samples;

import io.raftoral.examples.samples.MoneyTransfer.Transfer;
import io.raftoral.examples.samples.Subscription.Plan;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.AllowNondeterminism;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Query;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.Signal;
import io.raftoral.workflow.annotation.Update;
import java.time.Duration;

/** The steps with which runs of 0.8.0 and earlier continue. They are not examples to copy. */
final class FirstVersions {
  private FirstVersions() {}

  @DistributedWorkflow(name = "money-transfer")
  static class Transfers {
    private final MoneyTransfer.Bank bank;

    Transfers(MoneyTransfer.Bank bank) {
      this.bank = bank;
    }

    public MoneyTransfer.Receipt run(Transfer transfer) {
      return Workflow.saga(saga -> {
        saga.compensateWith(() -> giveBack(transfer));
        return new MoneyTransfer.Receipt(withdraw(transfer), deposit(transfer));
      });
    }

    @SideEffect(timeout = "10s")
    private String withdraw(Transfer transfer) {
      return bank.withdraw(
          Workflow.id(), transfer.from(), transfer.cents(), Workflow.idempotencyKey());
    }

    @SideEffect(timeout = "10s", notOn = IllegalStateException.class)
    private String deposit(Transfer transfer) {
      return bank.deposit(
          Workflow.id(), transfer.to(), transfer.cents(), Workflow.idempotencyKey());
    }

    @SideEffect(timeout = "10s")
    private void giveBack(Transfer transfer) {
      bank.reverse(Workflow.id(), transfer.to(), Workflow.idempotencyKey() + "/to");
      bank.reverse(Workflow.id(), transfer.from(), Workflow.idempotencyKey() + "/from");
    }
  }

  /** Moves to the current version when it continues as new. */
  @DistributedWorkflow(name = "subscription")
  static class Subscriptions {
    private final Subscription.Billing billing;
    private String customer = "";
    @Replicated private int cents;
    @Replicated private int charged;
    @Replicated private boolean cancelled;

    Subscriptions(Subscription.Billing billing) {
      this.billing = billing;
    }

    @AllowNondeterminism(reason = "open runs have not awaited their handlers", rules = "replicated")
    public int run(Plan plan) {
      customer = plan.customer();
      cents = plan.cents();
      charged = plan.charged();
      while (!cancelled) {
        charge(customer, cents);
        charged++;
        if (!Workflow.await(() -> cancelled, Duration.ofDays(30)) && charged % 12 == 0) {
          return Workflow.continueAsNew(new Plan(customer, cents, charged, null));
        }
      }
      return charged;
    }

    @SideEffect(timeout = "10s", notOn = CardDeclinedException.class)
    private void charge(String customer, int amount) {
      billing.collect(Workflow.operationKey(), customer, amount, Workflow.idempotencyKey());
    }

    @Signal
    public void cancel() {
      cancelled = true;
    }

    @Update(validator = "checkPrice")
    public int changePrice(int newCents) {
      int old = cents;
      cents = newCents;
      return old;
    }

    @Update(validator = "checkUpgrade")
    public int upgrade(int newCents) {
      int difference = newCents - cents;
      Workflow.shielded(() -> charge(customer, difference)); // for more than three attempts
      cents = newCents;
      return difference;
    }

    void checkUpgrade(int newCents) {
      if (newCents <= cents) throw new IllegalArgumentException("an upgrade must cost more");
    }

    void checkPrice(int newCents) {
      if (newCents <= 0) throw new IllegalArgumentException("the price must be positive");
    }

    @Query
    public int charged() {
      return charged;
    }
  }
}
