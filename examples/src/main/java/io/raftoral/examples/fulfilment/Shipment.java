package io.raftoral.examples.fulfilment;

import io.raftoral.examples.fulfilment.Fulfilment.Shop;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;

/** The child workflow of {@link Fulfilment}. */
@DistributedWorkflow
public class Shipment {
  private final Shop shop;

  public Shipment(Shop shop) {
    this.shop = shop;
  }

  public String run(String orderId, String address) {
    return ship(orderId, address);
  }

  @SideEffect(timeout = "10s", notOn = IllegalArgumentException.class)
  private String ship(String orderId, String address) {
    return shop.ship(orderId, address, Workflow.idempotencyKey());
  }
}
