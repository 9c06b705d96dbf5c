package com.example.tutorial;

import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.SideEffectDefaults;
import java.time.Duration;

@DistributedWorkflow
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
    String payment = charge(order);
    Workflow.sleep(Duration.ofSeconds(20));
    ship(order);
    return "shipped with " + payment;
  }

  @SideEffect
  private String charge(String order) {
    shop.send("charging " + order, Workflow.idempotencyKey());
    return "payment-" + order;
  }

  @SideEffect
  private void ship(String order) {
    shop.send("shipping " + order, Workflow.idempotencyKey());
  }
}
