package com.example.values;

import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.SideEffect;
import javax.money.MonetaryAmount;

/** Takes a Lombok class, passes money to a worker, and returns a protobuf message. */
@DistributedWorkflow(edition = 2)
public class Shipping {
  public record Shipment(Parcel parcel, MonetaryAmount charged) {}

  static final TaskType<MonetaryAmount, MonetaryAmount> CHARGE =
      TaskType.of("charge", MonetaryAmount.class, MonetaryAmount.class).withRetry(RetryPolicy.NONE);

  @Replicated private Parcel parcel;

  public Shipment run(Order order) {
    parcel =
        weigh(Parcel.newBuilder().setOrderId(order.getId()).addAllItems(order.getItems()).build());
    return new Shipment(parcel, Workflow.task(CHARGE, order.getTotal()).call());
  }

  @SideEffect
  private Parcel weigh(Parcel packed) {
    return packed.toBuilder().putGrams("gross", 250).build();
  }
}
