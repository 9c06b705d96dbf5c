package io.raftoral.examples.fulfilment;

import io.raftoral.examples.samples.CardDeclinedException;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Query;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.SideEffectDefaults;
import io.raftoral.workflow.annotation.Signal;
import io.raftoral.workflow.annotation.Update;
import java.time.Duration;

/**
 * Charges a card, waits three days for another card if it is declined, and ships the order in a
 * child workflow. A failure or a cancellation undoes both.
 */
@DistributedWorkflow
@SideEffectDefaults(timeout = "10s", notOn = CardDeclinedException.class)
public class Fulfilment {
  public record Order(String id, int cents, String card, String address) {}

  private final Shop shop;
  @Replicated private String card = "";
  @Replicated private String address = "";
  @Replicated private boolean paid;

  public Fulfilment(Shop shop) {
    this.shop = shop;
  }

  public String run(Order order) {
    card = order.card();
    address = order.address();
    return Workflow.saga(saga -> {
      saga.compensateWith(() -> {
        refund(order.id());
        paid = false;
      });
      pay(order);
      paid = true;
      saga.compensateWith(() -> recall(order.id()));
      return Workflow.startChild(Shipment::run, "shipment-" + order.id(), order.id(), address)
          .result();
    });
  }

  private void pay(Order order) {
    while (true) {
      String tried = card;
      try {
        charge(order, tried);
        return;
      } catch (CardDeclinedException e) {
        if (!Workflow.await(() -> !card.equals(tried), Duration.ofDays(3))) throw e;
      }
    }
  }

  @SideEffect
  private void charge(Order order, String from) {
    shop.charge(order.id(), order.cents(), from, Workflow.idempotencyKey());
  }

  @SideEffect
  private void refund(String orderId) {
    shop.refundIfCharged(orderId, Workflow.idempotencyKey());
  }

  @SideEffect
  private void recall(String orderId) {
    shop.recallIfShipped(orderId, Workflow.idempotencyKey());
  }

  @Signal
  public void useCard(String other) {
    card = other;
  }

  @Update(validator = "checkUnpaid")
  public String redirect(String other) {
    String previous = address;
    address = other;
    return previous;
  }

  void checkUnpaid(String other) {
    if (paid) throw new IllegalStateException("too late to ship to " + other);
  }

  @Query
  public boolean paid() {
    return paid;
  }

  /**
   * The external services. They execute each key once. A request that timed out can arrive after
   * its compensation, so they must also reject an order that was refunded or recalled.
   */
  public interface Shop {
    void charge(String orderId, int cents, String card, String key);

    void refundIfCharged(String orderId, String key);

    String ship(String orderId, String address, String key);

    void recallIfShipped(String orderId, String key);
  }
}
