package com.example.tutorial;

import io.raftoral.workflow.Saga;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.SideEffectDefaults;
import java.time.Duration;

@DistributedWorkflow(edition = 3)
@SideEffectDefaults(timeout = "10s")
public class Checkout {
  /** A remote service, which executes each key only once. */
  public interface Shop {
    void send(String request, String idempotencyKey);
  }

  private final Shop shop;

  public Checkout(Shop shop) {
    this.shop = shop;
  }

  public String run(String order) {
    String receipt = Workflow.saga(saga -> pay(order, saga));
    Workflow.shielded(() -> ship(order)); // too late to cancel
    return "shipped with " + receipt;
  }

  private String pay(String order, Saga saga) {
    saga.compensateWith(() -> refundIfCharged(order)); // on cancellation or failure
    String receipt = charge(order);
    Workflow.sleep(Duration.ofSeconds(20)); // the customer may still cancel
    return receipt;
  }

  @SideEffect
  private String charge(String order) {
    shop.send("charging " + order, Workflow.idempotencyKey());
    return "receipt-" + order;
  }

  @SideEffect
  private void refundIfCharged(String order) {
    shop.send("refunding " + order, Workflow.idempotencyKey());
  }

  @SideEffect
  private void ship(String order) {
    shop.send("shipping " + order, Workflow.idempotencyKey());
  }
}
