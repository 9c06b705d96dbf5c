package io.raftoral.examples.embed;

import io.raftoral.workflow.EffectBody;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;

/** A workflow in the plain style, for docs/plain-api.md. */
public final class EmbeddingExample {
  private EmbeddingExample() {}

  record Order(String id, int cents) {}

  static final WorkflowType<Order, String> CHECKOUT =
      WorkflowType.of("checkout", 1, Order.class, String.class, EmbeddingExample::checkout)
          .withEdition(3);

  static String checkout(WorkflowContext ctx, Order order) {
    var status = ctx.replicated("status", String.class, "NEW");
    EffectBody<String> charge = call -> Bank.charge(order.cents(), call.idempotencyKey());
    String receipt =
        ctx.sideEffect("charge", String.class, charge)
            .withTimeout(Duration.ofSeconds(10)) // of each attempt
            .call(); // runs on one node only; the outcome is checkpointed
    status.set("PAID"); // a replicated checkpoint; does not wait
    ctx.sleep(Duration.ofSeconds(2)); // durable: survives the death of every node
    return receipt;
  }

  /** Stands for a payment service that knows idempotency keys. */
  static final class Bank {
    private Bank() {}

    static String charge(int cents, String idempotencyKey) {
      return "receipt for " + cents + " cents, key " + idempotencyKey;
    }
  }
}
