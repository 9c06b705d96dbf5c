package io.raftoral.cli.demo;

import io.raftoral.examples.orders.Order;
import io.raftoral.examples.orders.OrderReceipt;
import io.raftoral.examples.orders.OrderStatus;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RequestOutcomeUnknownException;
import io.raftoral.workflow.WorkflowFailedException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;

/**
 * Starts one workflow per order and collects the outcomes. It retries requests that are rejected
 * temporarily or time out, which is safe because starts are idempotent.
 */
final class OrderSubmitter implements AutoCloseable {
  /** Limits the requests in flight, but not the number of running workflows. */
  private static final int MAX_REQUESTS = 128;

  private static final Duration RETRY_DELAY = Duration.ofMillis(20);

  private final RaftoralClient client;
  private final String prefix;
  private final long deadline;
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private final Semaphore requests = new Semaphore(MAX_REQUESTS);
  private final Map<String, OrderOutcome> outcomes = new ConcurrentHashMap<>();

  /**
   * Creates a submitter.
   *
   * @param timeout how long all orders together may take
   */
  OrderSubmitter(RaftoralClient client, String prefix, Duration timeout) {
    this.client = client;
    this.prefix = prefix;
    this.deadline = System.nanoTime() + timeout.toNanos();
  }

  /** Submits the orders in the background. */
  List<Future<?>> submit(List<Order> orders) {
    List<Future<?>> tasks = new ArrayList<>();
    List<Future<?>> starts = new ArrayList<>();
    for (Order order : orders) {
      starts.add(threads.submit(() -> start(order)));
    }
    for (int i = 0; i < orders.size(); i++) {
      Order order = orders.get(i);
      Future<?> start = starts.get(i);
      tasks.add(
          threads.submit(() -> {
            start.get();
            awaitEnd(order);
            return null;
          }));
    }
    return tasks;
  }

  /** Returns the outcomes of the finished orders, by order ID. */
  Map<String, OrderOutcome> ends() {
    return Map.copyOf(outcomes);
  }

  int ended() {
    return outcomes.size();
  }

  private void start(Order order) {
    String error = withRetries(() -> client.start(DemoOrder::run, prefix + order.id(), order));
    if (!error.isEmpty()) {
      outcomes.put(order.id(), new OrderOutcome.Problem("could not be started: " + error));
    }
  }

  private void awaitEnd(Order order) {
    if (outcomes.containsKey(order.id())) {
      return;
    }
    String error =
        withRetries(() -> outcomes.put(order.id(), new OrderOutcome.Receipt(awaitReceipt(order))));
    if (!error.isEmpty()) {
      outcomes.put(order.id(), new OrderOutcome.Problem(error));
    }
  }

  private OrderReceipt awaitReceipt(Order order) {
    try {
      return client.handle(prefix + order.id(), OrderReceipt.class).result();
    } catch (WorkflowFailedException e) {
      if (!e.is(DemoOrder.NotPaidException.class)
          || !e.failureMessage().endsWith(" for " + order.id())) {
        throw e;
      }
      return new OrderReceipt(order.id(), OrderStatus.CANCELLED, null, null, e.failureMessage());
    }
  }

  /** Retries {@code request}, and returns its final error, or an empty string on success. */
  private String withRetries(Runnable request) {
    String error = "";
    while (System.nanoTime() - deadline < 0) {
      try {
        requests.acquire();
        try {
          request.run();
          return "";
        } finally {
          requests.release();
        }
      } catch (RefusedException e) {
        error = String.valueOf(e.getMessage());
        if (!e.retryable()) {
          return error;
        }
      } catch (RequestOutcomeUnknownException e) {
        error = "did not finish in time: " + e.getMessage();
      } catch (RaftoralException e) {
        return String.valueOf(e.getMessage());
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return "interrupted";
      }
      try {
        Thread.sleep(RETRY_DELAY);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return "interrupted";
      }
    }
    return error.isEmpty() ? "the deadline had passed" : error;
  }

  /** Stops waiting for unfinished orders. */
  @Override
  public void close() {
    threads.shutdownNow();
  }
}
