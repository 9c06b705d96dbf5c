package com.example.values;

import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.SideEffect;
import java.time.Duration;
import javax.money.MonetaryAmount;

/** Takes a Lombok class, passes money to a worker, and returns a protobuf message. */
@DistributedWorkflow
public class Shipping {
  public record Shipment(Parcel parcel, MonetaryAmount customsValue) {}

  static final TaskType<MonetaryAmount, MonetaryAmount> APPRAISE =
      TaskType.of("appraise", MonetaryAmount.class, MonetaryAmount.class)
          .withRetry(RetryPolicy.exponential(5, Duration.ofSeconds(1)));

  @Replicated private Parcel parcel;

  public Shipment run(Order order) {
    parcel =
        weigh(Parcel.newBuilder().setOrderId(order.getId()).addAllItems(order.getItems()).build());
    return new Shipment(
        parcel,
        Workflow.task(APPRAISE, order.getTotal()).withTimeout(Duration.ofMinutes(1)).call());
  }

  @SideEffect(timeout = "10s")
  private Parcel weigh(Parcel packed) {
    return packed.toBuilder().putGrams("gross", 250).build();
  }
}
