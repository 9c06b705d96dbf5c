package io.raftoral.cli.demo;

import io.raftoral.examples.orders.Order;
import io.raftoral.examples.samples.Approval;
import io.raftoral.workflow.QueueDescription;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.StartOptions;
import java.util.List;

/**
 * Keeps runs open for the console to show: slow orders in a queue, and an approval that waits for a
 * signal. The demo's verdict does not cover them.
 */
final class LiveWorkload {
  private static final String QUEUE = "warehouse";
  private static final int RUNNING = 3;
  private static final int WAITING = 3;

  /**
   * Bounds the memory and disk use of a demo that is left running. This many orders take about four
   * hours.
   */
  private static final int MAX_ORDERS = 3_000;

  /** The orders' durations, which differ so that the orders do not finish together. */
  private static final List<Long> WAITS_MS = List.of(8_000L, 14_000L, 20_000L);

  private final RaftoralClient client;
  private final List<Order> templates;
  private final String tag;
  private boolean initialized;
  private int startedOrders;

  /**
   * Creates a workload without starting it.
   *
   * @param templates the orders that are copied, round-robin
   * @param tag distinguishes the workflow IDs from those of earlier demos
   */
  LiveWorkload(RaftoralClient client, List<Order> templates, String tag) {
    this.client = client;
    this.templates = templates;
    this.tag = tag;
  }

  /** Starts orders until some have to wait in the queue. It can be retried after a failure. */
  void refill() {
    if (!initialized) {
      client.queues().put(QUEUE, QueueLimits.atMost(RUNNING));
      startApprovals();
      initialized = true;
    }
    RaftoralClient queueClient = client.with(StartOptions.DEFAULT.withQueue(QueueEntry.in(QUEUE)));
    // Bounded per call, because the queue never fills if the user raises its limit.
    int end = Math.min(MAX_ORDERS, startedOrders + RUNNING + WAITING);
    while (startedOrders < end && needsOrder(client.queues().describe(QUEUE))) {
      Order order = nextOrder();
      queueClient.start(DemoOrder::run, order.id(), order);
      startedOrders++;
    }
  }

  private static boolean needsOrder(QueueDescription queue) {
    return !queue.draining()
        && (queue.waiting() < WAITING || queue.running() + queue.waiting() < RUNNING + WAITING);
  }

  private void startApprovals() {
    List<String> approvers = List.of("support", "finance");
    String cancelledId = "refund-" + tag + 1;
    client.start(
        Approval::run, cancelledId, new Approval.Request("refund a teapot", approvers, 24));
    client.cancel(cancelledId, "the customer kept the teapot", cancelledId);
    client.start(
        Approval::run,
        "refund-" + tag + 2,
        new Approval.Request("refund a telescope", approvers, 24));
  }

  private Order nextOrder() {
    Order template = templates.get(startedOrders % templates.size());
    return new Order(
        "live-order-" + tag + (startedOrders + 1),
        template.customer(),
        template.item(),
        template.quantity(),
        template.amountCents(),
        template.declines(),
        template.refused(),
        WAITS_MS.get(startedOrders % WAITS_MS.size()),
        null);
  }
}
