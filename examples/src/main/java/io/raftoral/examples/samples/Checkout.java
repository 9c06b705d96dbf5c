package io.raftoral.examples.samples;

import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Query;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.SideEffectDefaults;
import io.raftoral.workflow.annotation.Signal;
import java.time.Duration;

/**
 * Charges a card and ships the order. A declined payment is retried every ten minutes, or as soon
 * as the customer supplies another card. If the run fails, or is cancelled before it ships, the
 * order is refunded.
 */
@DistributedWorkflow(name = "checkout")
@SideEffectDefaults(timeout = "10s", notOn = CardDeclinedException.class)
public class Checkout {
  /**
   * The workflow's input.
   *
   * @param card the fake shop declines one that begins with "bad"
   */
  public record Order(String item, int cents, String card) {}

  /** The workflow's result. */
  public record Receipt(String payment, String parcel, int attempts) {}

  /** The services, which execute each idempotency key once. */
  public interface Shop {
    /** Returns the payment's reference, or throws {@link CardDeclinedException}. */
    String charge(String orderId, int cents, String card, String key);

    /** Refunds the order if it was charged, and rejects a charge that arrives later. */
    void refundIfCharged(String orderId, String key);

    String ship(String orderId, String item, String key);

    /** Recalls the parcel if it was sent, and rejects a shipment that arrives later. */
    void recallIfShipped(String orderId, String key);
  }

  private final Shop shop;
  @Replicated private int attempts;
  @Replicated private String card = "";
  @Replicated private String status = "new";

  Checkout(Shop shop) {
    this.shop = shop;
  }

  public Receipt run(Order order) {
    card = order.card();
    return Workflow.saga(saga -> {
      saga.compensateWith(() -> {
        refund();
        if (status.equals("paid")) status = "refunded";
      });
      String payment = pay(order);
      status = "paid";
      saga.compensateWith(this::recall);
      return new Receipt(payment, ship(order.item()), attempts);
    });
  }

  private String pay(Order order) {
    while (true) {
      attempts++;
      String tried = card;
      try {
        return charge(order.cents(), tried);
      } catch (CardDeclinedException e) {
        status = tried + " was declined";
        if (attempts == 5) throw e;
        Workflow.await(() -> !card.equals(tried), Duration.ofMinutes(10));
      }
    }
  }

  @SideEffect
  private String charge(int cents, String from) {
    return shop.charge(Workflow.id(), cents, from, Workflow.idempotencyKey());
  }

  @SideEffect
  private String ship(String item) {
    return shop.ship(Workflow.id(), item, Workflow.idempotencyKey());
  }

  @SideEffect
  private void refund() {
    shop.refundIfCharged(Workflow.id(), Workflow.idempotencyKey());
  }

  @SideEffect
  private void recall() {
    shop.recallIfShipped(Workflow.id(), Workflow.idempotencyKey());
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
