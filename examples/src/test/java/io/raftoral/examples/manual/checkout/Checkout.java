package io.raftoral.examples.manual.checkout;

import io.raftoral.examples.samples.CardDeclinedException;
import io.raftoral.workflow.Saga;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Query;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.SideEffectDefaults;
import io.raftoral.workflow.annotation.Signal;
import io.raftoral.workflow.annotation.Update;
import java.time.Duration;

/** The tutorial's checkout, with a refund, another card after a decline, and a new address. */
@DistributedWorkflow
@SideEffectDefaults(timeout = "10s")
public class Checkout {
  public record Order(String id, int cents, String card, String address) {}

  private final Shop shop;
  @Replicated private String card = "";
  @Replicated private String address = "";
  @Replicated private boolean shipping;

  public Checkout(Shop shop) {
    this.shop = shop;
  }

  public String run(Order order) {
    card = order.card();
    address = order.address();
    return Workflow.saga(saga -> {
      pay(saga, order);
      Workflow.sleep(Duration.ofSeconds(20));
      shipping = true;
      return saga.step(() -> ship(order, address));
    });
  }

  private void pay(Saga saga, Order order) {
    while (true) {
      String tried = card;
      try {
        saga.step(() -> charge(order, tried), this::refund);
        return;
      } catch (CardDeclinedException e) {
        if (!Workflow.await(() -> !card.equals(tried), Duration.ofDays(3))) throw e;
      }
    }
  }

  @SideEffect(notOn = CardDeclinedException.class)
  private String charge(Order order, String from) {
    return shop.charge(order.cents(), from, Workflow.idempotencyKey());
  }

  @SideEffect
  private void refund(String payment) {
    shop.refund(payment, Workflow.idempotencyKey());
  }

  @SideEffect
  private String ship(Order order, String to) {
    return shop.ship(order.id(), to, Workflow.idempotencyKey());
  }

  @Signal
  public void useCard(String other) {
    card = other;
  }

  @Update(validator = "checkNotShipping")
  public void redirect(String other) {
    address = other;
  }

  void checkNotShipping(String other) {
    if (shipping) throw new IllegalStateException("too late to ship to " + other);
  }

  @Query
  public String address() {
    return address;
  }

  /** The external services, which execute each key once. */
  public interface Shop {
    /** Returns the payment's ID. */
    String charge(int cents, String card, String key);

    void refund(String payment, String key);

    String ship(String orderId, String address, String key);
  }
}
