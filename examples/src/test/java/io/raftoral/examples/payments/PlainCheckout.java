package io.raftoral.examples.payments;

import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;
import java.util.List;

/** {@link CardCheckout} in the plain API, for docs/annotations.md. */
final class PlainCheckout {
  private PlainCheckout() {}

  static WorkflowType<Order, String> type(Payments payments) {
    return WorkflowType.of(
        "checkout", 1, Order.class, String.class, (ctx, order) -> checkout(ctx, order, payments));
  }

  static String checkout(WorkflowContext ctx, Order order, Payments payments) {
    var status = ctx.replicated("status", String.class, "UNPAID");
    Duration timeout = Duration.ofSeconds(10);
    return ctx.saga(saga -> {
      String id =
          saga.step(
              ctx.sideEffect(
                          "create",
                          String.class,
                          call -> payments.create(order, call.idempotencyKey()))
                      .notOn(List.of(PaymentRejectedException.class))
                      .withTimeout(timeout)
                  ::call,
              created -> {
                ctx.sideEffect(
                        "cancelOrRefund",
                        Void.class,
                        call -> {
                          payments.cancelOrRefund(created, call.idempotencyKey());
                          return null;
                        })
                    .withTimeout(timeout)
                    .call();
                status.set("UNPAID");
              });
      saga.step(
          ctx.sideEffect(
                      "confirm",
                      Void.class,
                      call -> {
                        payments.confirm(id, call.idempotencyKey());
                        return null;
                      })
                  .notOn(List.of(PaymentRejectedException.class))
                  .withTimeout(timeout)
              ::call);
      status.set("PAID");
      ctx.sleep(Duration.ofSeconds(2));
      return id;
    });
  }
}
