package io.raftoral.examples.orders;

import io.raftoral.examples.service.PaymentDeclinedException;
import io.raftoral.examples.service.PaymentRefusedException;
import io.raftoral.workflow.Saga;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Query;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.SideEffectDefaults;
import java.util.List;

/**
 * Fulfils an order: reserves stock, optionally waits, charges the customer, and ships. A declined
 * payment is retried. If it fails permanently, the stock is released and the order is cancelled. If
 * the run is cancelled, all its steps are undone.
 */
@DistributedWorkflow(
    name = OrderFulfilment.TYPE,
    searchable = {"customer", "amountCents"})
@SideEffectDefaults(timeout = "10s")
public class OrderFulfilment {
  /** The name under which the workflow is registered. */
  public static final String TYPE = "order-fulfilment";

  /** The attempt from which a declined payment is final. */
  public static final int MAX_CHARGES = 3;

  /** The side effect that reserves stock. */
  public static final String RESERVE = "reserve-stock";

  /** The side effect that charges the customer. */
  public static final String CHARGE = "charge-payment";

  /** The effect that undoes {@link #RESERVE}. */
  public static final String RELEASE = "release-stock";

  /** The effect that sends the parcel. */
  public static final String SHIP = "ship-parcel";

  /** The effects of a run that is not cancelled, in the order in which they can happen. */
  public static final List<String> EFFECTS = List.of(RESERVE, CHARGE, RELEASE, SHIP);

  private final Shop shop;
  @Replicated private OrderStatus status = OrderStatus.NEW;

  /** Creates the workflow object with the services that it calls. */
  public OrderFulfilment(Shop shop) {
    this.shop = shop;
  }

  public OrderReceipt run(Order order) {
    return Workflow.saga(saga -> fulfil(order, saga));
  }

  private OrderReceipt fulfil(Order order, Saga saga) {
    saga.compensateWith(() -> cancel(order));
    reserve(order);
    status = OrderStatus.RESERVED;

    if (order.waitMs() > 0) {
      Workflow.sleep(order.waitTime());
    }

    saga.compensateWith(() -> refund(order));
    String payment;
    try {
      payment = charge(order);
    } catch (PaymentDeclinedException e) {
      cancel(order);
      return new OrderReceipt(
          order.id(), OrderStatus.CANCELLED, null, null, String.valueOf(e.getMessage()));
    }
    status = OrderStatus.PAID;

    saga.compensateWith(() -> recall(order));
    String parcel = ship(order);
    status = OrderStatus.SHIPPED;
    return new OrderReceipt(order.id(), OrderStatus.SHIPPED, payment, parcel, "");
  }

  private void cancel(Order order) {
    release(order);
    status = OrderStatus.CANCELLED;
  }

  @SideEffect(name = RESERVE)
  private String reserve(Order order) {
    return shop.reserveStock(order, Workflow.idempotencyKey());
  }

  // Only a response ends the retries. After a lost reply, the customer may have been charged.
  @SideEffect(
      name = CHARGE,
      recordInput = true,
      notOn = PaymentRefusedException.class,
      retry = @Retry(attempts = 30, backoff = "50ms", maxBackoff = "10m", thenWait = true))
  private String charge(Order order) throws PaymentDeclinedException {
    try {
      return shop.chargePayment(order, Workflow.idempotencyKey());
    } catch (PaymentDeclinedException e) {
      if (Workflow.effect().attempt() < MAX_CHARGES) throw e;
      throw new PaymentRefusedException(String.valueOf(e.getMessage()));
    }
  }

  @SideEffect(name = RELEASE)
  private String release(Order order) {
    return shop.releaseStock(order, Workflow.idempotencyKey());
  }

  @SideEffect(name = SHIP)
  private String ship(Order order) {
    return shop.shipParcel(order, Workflow.idempotencyKey());
  }

  @SideEffect(name = "refund-payment")
  private void refund(Order order) {
    shop.refundPayment(order, Workflow.idempotencyKey());
  }

  @SideEffect(name = "recall-parcel")
  private void recall(Order order) {
    shop.recallParcel(order, Workflow.idempotencyKey());
  }

  /** Returns the order's current status. */
  @Query
  public OrderStatus status() {
    return status;
  }
}
