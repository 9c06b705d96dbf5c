package io.raftoral.examples.samples;

import io.raftoral.examples.service.Outside;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Query;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.Signal;
import io.raftoral.workflow.annotation.Update;
import java.time.Duration;

/**
 * Charges a customer every thirty days until the subscription is cancelled, for years if need be.
 */
@DistributedWorkflow(name = "subscription", edition = 2)
public class Subscription {
  /**
   * The workflow's input.
   *
   * @param charged the number of charges so far; 0 for a new subscription
   */
  public record Plan(String customer, int cents, int charged) {}

  private static final Duration PERIOD = Duration.ofDays(30);

  private final Outside outside;
  private String customer = "";
  @Replicated private int cents;
  @Replicated private int charged;
  @Replicated private boolean cancelled;

  Subscription(Outside outside) {
    this.outside = outside;
  }

  /** The workflow; returns the number of charges. */
  public int run(Plan plan) {
    customer = plan.customer();
    cents = plan.cents();
    charged = plan.charged();
    while (!cancelled) {
      charge(customer, cents);
      charged++;
      if (!Workflow.await(() -> cancelled, PERIOD) && charged % 12 == 0) {
        // Continue with an empty journal once a year.
        return Workflow.continueAsNew(new Plan(customer, cents, charged));
      }
    }
    return charged;
  }

  @SideEffect(retry = @Retry(attempts = 30, backoff = "1m", maxBackoff = "1h"))
  private void charge(String customer, int amount) {
    outside.ask(amount + " cents from " + customer);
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
    int difference = newCents - cents;
    charge(customer, difference);
    cents = newCents;
    return difference;
  }

  void checkUpgrade(int newCents) {
    if (newCents <= cents) {
      throw new IllegalArgumentException("an upgrade must cost more than " + cents);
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
