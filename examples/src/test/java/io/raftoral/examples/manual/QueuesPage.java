package io.raftoral.examples.manual;

import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import java.time.Duration;

/** The examples of docs/queues.md. */
interface QueuesPage {
  record Order(String customer, String account) {}

  interface Bank {
    String charge(Order order, String key);
  }

  default void startInQueue(RaftoralClient client, Order order) {
    client
        .queues()
        .put(
            "payments",
            QueueLimits.atMost(50).withRate(200, Duration.ofSeconds(1)).withRunningPerKey(1));

    StartOptions options =
        StartOptions.DEFAULT.withQueue(QueueEntry.in("payments").withKey(order.customer()));
    client.with(options).start(Checkout::run, "order-42", order);
  }

  @DistributedWorkflow(name = "QueuedCheckout", edition = 3)
  class Checkout {
    private final Bank bank;

    Checkout(Bank bank) {
      this.bank = bank;
    }

    public String run(Order order) {
      return charge(order);
    }

    @SideEffect(timeout = "10s", limit = "bank")
    private String charge(Order order) {
      return bank.charge(order, Workflow.idempotencyKey());
    }
  }
}
