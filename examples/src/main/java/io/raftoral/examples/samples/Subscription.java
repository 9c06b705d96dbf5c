package io.raftoral.examples.samples;

import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Query;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.SideEffectDefaults;
import io.raftoral.workflow.annotation.Signal;
import io.raftoral.workflow.annotation.Update;
import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * Charges a customer every thirty days until the subscription is cancelled or the card is declined.
 * Each period is a run of its own.
 */
@DistributedWorkflow(name = "subscription", version = 2)
@SideEffectDefaults(timeout = "10s", notOn = CardDeclinedException.class)
public class Subscription {
  /**
   * The workflow's input.
   *
   * @param charged the number of charges so far; 0 for a new subscription
   * @param due the start of the period to charge; null for now
   */
  public record Plan(String customer, int cents, int charged, @Nullable Instant due) {}

  /** The payment provider, which executes each idempotency key once. */
  public interface Billing {
    /** Throws {@link CardDeclinedException} if the customer's card is declined. */
    void collect(String invoice, String customer, int cents, String key);

    /** Refunds the invoice if it was paid, and rejects a payment that arrives later. */
    void refundIfCharged(String invoice, String key);
  }

  private static final Duration PERIOD = Duration.ofDays(30);

  private final Billing billing;
  private String customer = "";
  @Replicated private int cents; // the price of the next period
  @Replicated private int currentCents; // the price of this period
  @Replicated private int charged;
  @Replicated private @Nullable Instant paidUntil;
  @Replicated private boolean cancelled;

  Subscription(Billing billing) {
    this.billing = billing;
  }

  /** The workflow; returns the number of charges. */
  public int run(Plan plan) {
    customer = plan.customer();
    cents = plan.cents();
    currentCents = plan.cents();
    charged = plan.charged();
    Instant due = plan.due() == null ? Workflow.now() : plan.due();
    pay(Workflow.id() + "/" + due, plan.cents());
    charged++;
    // Counted from the previous date, so that a slow charge does not move the billing date.
    paidUntil = due.plus(PERIOD);
    Workflow.await(() -> cancelled, paidUntil);
    Workflow.await(Workflow::handlersFinished);
    if (cancelled) return charged;
    return Workflow.continueAsNew(new Plan(customer, cents, charged, paidUntil));
  }

  /** Either charges the invoice, or throws and leaves it unpaid. */
  private void pay(String invoice, int amount) {
    Workflow.saga(saga -> {
      saga.compensateWith(() -> refund(invoice));
      charge(invoice, customer, amount);
      return invoice;
    });
  }

  @SideEffect
  private void charge(String invoice, String payer, int amount) {
    billing.collect(invoice, payer, amount, Workflow.idempotencyKey());
  }

  @SideEffect
  private void refund(String invoice) {
    billing.refundIfCharged(invoice, Workflow.idempotencyKey());
  }

  /** Cancels the subscription, so that no further period is charged. */
  @Signal
  public void cancel() {
    cancelled = true;
  }

  /** Changes the price from the next period on, and returns the old one. */
  @Update(validator = "checkPrice")
  public int changePrice(int newCents) {
    int old = cents;
    cents = newCents;
    return old;
  }

  /** Switches to a more expensive plan now, and returns the difference that was charged. */
  @Update(validator = "checkUpgrade")
  public int upgrade(int newCents) {
    // The period's own charge may still fail, and other handlers can run during this wait.
    Workflow.await(() -> paidUntil != null);
    checkUpgrade(newCents);
    int difference = newCents - currentCents;
    pay(Workflow.id() + "/upgrade/" + Workflow.randomUuid(), difference);
    currentCents = newCents;
    cents = newCents;
    return difference;
  }

  void checkUpgrade(int newCents) {
    if (cancelled) throw new IllegalStateException("the subscription is cancelled");
    if (newCents <= currentCents) {
      throw new IllegalArgumentException("an upgrade must cost more than " + currentCents);
    }
  }

  void checkPrice(int newCents) {
    if (newCents <= 0) {
      throw new IllegalArgumentException("a subscription costs something, and not " + newCents);
    }
  }

  /** Returns the number of charges so far. */
  @Query
  public int charged() {
    return charged;
  }
}
