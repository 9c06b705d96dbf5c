package io.raftoral.examples.samples;

import io.raftoral.examples.load.Counter;
import io.raftoral.examples.load.Errand;
import io.raftoral.examples.orders.FakeShop;
import io.raftoral.examples.orders.OrderFulfilment;
import io.raftoral.examples.service.Ledger;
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
    FakeServices services = new FakeServices(ledger);
    return List.of(
        withStepDefaults(WorkflowType.of(OrderFulfilment.class, new FakeShop(ledger, latency))),
        withStepDefaults(WorkflowType.of(Checkout.class, services)),
        withStepDefaults(WorkflowType.of(TripBooking.class, services)),
        withStepDefaults(WorkflowType.of(Approval.class, services)),
        withStepDefaults(WorkflowType.of(Subscription.class, services)),
        withStepDefaults(WorkflowType.of(SalesReport.class, services)),
        withStepDefaults(WorkflowType.of(MoneyTransfer.class, services)),
        withStepDefaults(WorkflowType.of(ParcelWatch.class, services)),
        WorkflowType.of(Newsletter.class),
        WorkflowType.of(Letter.class, services),
        withStepDefaults(WorkflowType.of(Cleanup.class, services)),
        withStepDefaults(WorkflowType.of(SaleOrder.class, services)),
        RetryLoop.type((call, request, retry) -> unreliableApi(ledger, call, request, retry)),
        withStepDefaults(Counter.type(ledger)),
        withStepDefaults(WorkflowType.of(FirstVersions.Transfers.class, services)),
        withStepDefaults(WorkflowType.of(FirstVersions.Subscriptions.class, services)),
        Sleeper.type(),
        Purchase.type().withDefaultRetriesAccepted(),
        withStepDefaults(Errand.type(ledger)));
  }

  /**
   * Keeps the default retries and keys that releases 0.9.0 and 0.10.0 gave to a sample's older
   * stored runs, whose steps may be retrying. New runs do not need it.
   */
  private static WorkflowType<?, ?> withStepDefaults(WorkflowType<?, ?> sample) {
    return sample.withEdition(3);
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
