package io.raftoral.examples.samples;

import io.raftoral.examples.orders.OrderFulfilment;
import io.raftoral.examples.orders.Shop;
import io.raftoral.examples.service.Ledger;
import io.raftoral.examples.service.Outside;
import io.raftoral.examples.service.ServiceCall;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.WorkflowType;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** All sample workflows, wired to fake services that write to one ledger. */
public final class SampleWorkflows {
  private SampleWorkflows() {}

  /**
   * Returns all sample workflow types.
   *
   * @param latency the duration of each call to the fake shop
   */
  public static List<WorkflowType<?, ?>> all(Ledger ledger, Duration latency) {
    Outside outside = new Outside(ledger);
    return List.of(
        WorkflowType.of(OrderFulfilment.class, new Shop(ledger, latency)),
        WorkflowType.of(Checkout.class, outside),
        WorkflowType.of(TripBooking.class, outside),
        WorkflowType.of(Approval.class, outside),
        WorkflowType.of(Subscription.class, outside),
        WorkflowType.of(SalesReport.class, outside),
        WorkflowType.of(MoneyTransfer.class, outside),
        WorkflowType.of(ParcelWatch.class, outside),
        WorkflowType.of(Newsletter.class),
        WorkflowType.of(Letter.class, outside),
        WorkflowType.of(Cleanup.class, outside),
        WorkflowType.of(SaleOrder.class, outside),
        RetryLoop.type((call, request, retry) -> unreliableApi(ledger, call, request, retry)),
        Counter.type(ledger),
        Sleeper.type(),
        Purchase.type(),
        Errand.type(ledger));
  }

  /** Fails the requested number of times, and then succeeds. */
  private static String unreliableApi(
      Ledger ledger, EffectContext call, RetryLoop.Request request, int retry)
      throws IOException, InterruptedException {
    ledger.record(ServiceCall.of(call));
    if (retry < request.failures()) {
      throw new IOException(request.url() + " answered with status 503");
    }
    return "answer of " + request.url() + " after " + retry + " failures";
  }
}
