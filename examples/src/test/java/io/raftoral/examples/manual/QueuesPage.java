package io.raftoral.examples.manual;

import io.raftoral.examples.manual.Bank.Order;
import io.raftoral.examples.manual.Bank.Receipt;
import io.raftoral.examples.samples.CardDeclinedException;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import java.time.Duration;

/** The examples of the queues of docs/schedules.md. */
interface QueuesPage {
  default void startInQueue(RaftoralClient client, Order order) {
    client
        .queues()
        .put(
            "payments",
            QueueLimits.atMost(50).withRate(200, Duration.ofSeconds(1)).withRunningPerKey(1));

    StartOptions options =
        StartOptions.DEFAULT.withQueue(QueueEntry.in("payments").withKey(order.account()));
    client.with(options).start(Checkout::run, "order-42", order);
  }

  @DistributedWorkflow(name = "QueuedCheckout")
  class Checkout {
    private final Bank bank;

    Checkout(Bank bank) {
      this.bank = bank;
    }

    public Receipt run(Order order) {
      return Workflow.shielded(() -> charge(order));
    }

    @SideEffect(timeout = "10s", notOn = CardDeclinedException.class, limit = "bank")
    private Receipt charge(Order order) {
      return bank.charge(order, Workflow.idempotencyKey());
    }
  }
}
