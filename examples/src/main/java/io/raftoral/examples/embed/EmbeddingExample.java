package io.raftoral.examples.embed;

import io.raftoral.examples.samples.CardDeclinedException;
import io.raftoral.workflow.Effect;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;
import java.util.List;

/** A workflow in the plain style, for docs/plain-api.md. */
public final class EmbeddingExample {
  private EmbeddingExample() {}

  record Order(String id, int cents) {}

  static WorkflowType<Order, String> type(Payments payments) {
    return WorkflowType.of(
            "checkout",
            1,
            Order.class,
            String.class,
            (ctx, order) -> checkout(ctx, order, payments))
        .withEdition(3);
  }

  static String checkout(WorkflowContext ctx, Order order, Payments payments) {
    var status = ctx.replicated("status", String.class, "NEW");
    Effect<String> charge =
        ctx.sideEffect(
                "charge", String.class, call -> payments.charge(order, call.idempotencyKey()))
            .notOn(List.of(CardDeclinedException.class))
            .withTimeout(Duration.ofSeconds(10)); // of each attempt
    Effect<?> refund =
        ctx.sideEffect(
                "refund",
                Void.class,
                call -> {
                  payments.refundIfCharged(order);
                  return null;
                })
            .withTimeout(Duration.ofSeconds(10));
    return ctx.saga(
        saga -> {
          saga.compensateWith(
              () -> {
                refund.call();
                status.set("CANCELLED");
              });
          String receipt = charge.call(); // runs on one node only; the outcome is checkpointed
          status.set("PAID"); // a replicated checkpoint; does not wait
          ctx.sleep(Duration.ofSeconds(2)); // durable: survives the death of every node
          return receipt;
        });
  }
}
