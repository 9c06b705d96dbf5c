package io.raftoral.examples.samples;

import io.raftoral.examples.service.Outside;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Query;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.Signal;
import java.time.Duration;

/**
 * Charges a card and ships the order. A declined payment is retried every ten minutes, or as soon
 * as the customer supplies another card.
 */
@DistributedWorkflow(name = "checkout", edition = 2)
public class Checkout {
  /**
   * The workflow's input.
   *
   * @param card declined if it begins with "bad"
   */
  public record Order(String item, int cents, String card) {}

  /** The workflow's result. */
  public record Receipt(String payment, String parcel, int attempts) {}

  private final Outside outside;
  @Replicated private int attempts;
  @Replicated private String card = "";
  @Replicated private String status = "new";

  Checkout(Outside outside) {
    this.outside = outside;
  }

  public Receipt run(Order order) {
    card = order.card();
    while (true) {
      attempts++;
      String tried = card;
      try {
        String payment = charge(order.cents(), tried);
        status = "paid";
        return new Receipt(payment, ship(order.item()), attempts);
      } catch (CardDeclinedException e) {
        status = tried + " was declined";
        if (attempts == 5) {
          throw e;
        }
        Workflow.await(() -> !card.equals(tried), Duration.ofMinutes(10));
      }
    }
  }

  @SideEffect(timeout = "10s")
  private String charge(int cents, String from) {
    if (from.startsWith("bad")) {
      throw new CardDeclinedException(from + " was declined");
    }
    return outside.ask(cents + " cents from " + from);
  }

  @SideEffect(retry = @Retry(attempts = 5, backoff = "1s"))
  private String ship(String item) {
    return outside.ask(item);
  }

  /** Switches to another card. */
  @Signal
  public void useCard(String other) {
    card = other;
  }

  /** Returns the order's current status. */
  @Query
  public String status() {
    return status;
  }
}
