package io.raftoral.examples.orders;

import io.raftoral.examples.service.PaymentDeclinedException;
import io.raftoral.examples.service.PaymentRefusedException;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Query;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;
import java.io.IOException;
import java.util.List;

/**
 * Fulfils an order: reserves stock, optionally waits, charges the customer, and ships. A declined
 * payment is retried. If it fails permanently, the stock is released and the order is cancelled. If
 * a node fails, another resumes from the last checkpoint.
 */
@DistributedWorkflow(
    edition = 2,
    name = OrderFulfilment.TYPE,
    searchable = {"customer", "amountCents"})
public class OrderFulfilment {
  /** The name under which the workflow is registered. */
  public static final String TYPE = "order-fulfilment";

  /** The maximum number of payment attempts. */
  public static final int MAX_CHARGES = 3;

  /** The side effect that reserves stock. */
  public static final String RESERVE = "reserve-stock";

  /** The side effect that charges the customer. */
  public static final String CHARGE = "charge-payment";

  /** The effect that undoes {@link #RESERVE}. */
  public static final String RELEASE = "release-stock";

  /** The effect that sends the parcel. */
  public static final String SHIP = "ship-parcel";

  /** All effects, in the order in which they can happen. */
  public static final List<String> EFFECTS = List.of(RESERVE, CHARGE, RELEASE, SHIP);

  private final Shop shop;
  @Replicated private OrderStatus status = OrderStatus.NEW;

  /** Creates the workflow object with the services that it calls. */
  public OrderFulfilment(Shop shop) {
    this.shop = shop;
  }

  public OrderReceipt run(Order order) throws IOException, InterruptedException {
    reserve(order);
    status = OrderStatus.RESERVED;

    if (order.waitMs() > 0) {
      Workflow.sleep(order.waitTime());
    }

    String payment;
    try {
      payment = charge(order);
    } catch (PaymentDeclinedException | PaymentRefusedException e) {
      release(order);
      status = OrderStatus.CANCELLED;
      return new OrderReceipt(
          order.id(), OrderStatus.CANCELLED, null, null, String.valueOf(e.getMessage()));
    }
    status = OrderStatus.PAID;

    String parcel = ship(order);
    status = OrderStatus.SHIPPED;
    return new OrderReceipt(order.id(), OrderStatus.SHIPPED, payment, parcel, "");
  }

  @SideEffect(name = RESERVE)
  private String reserve(Order order) throws IOException, InterruptedException {
    return shop.reserveStock(Workflow.effect(), order);
  }

  @SideEffect(
      name = CHARGE,
      recordInput = true,
      retry =
          @Retry(attempts = MAX_CHARGES, backoff = "50ms", notOn = PaymentRefusedException.class))
  private String charge(Order order)
      throws IOException, InterruptedException, PaymentDeclinedException, PaymentRefusedException {
    return shop.chargePayment(Workflow.effect(), order);
  }

  @SideEffect(name = RELEASE)
  private String release(Order order) throws IOException, InterruptedException {
    return shop.releaseStock(Workflow.effect(), order);
  }

  @SideEffect(name = SHIP)
  private String ship(Order order) throws IOException, InterruptedException {
    return shop.shipParcel(Workflow.effect(), order);
  }

  /** Returns the order's current status. */
  @Query
  public OrderStatus status() {
    return status;
  }
}
