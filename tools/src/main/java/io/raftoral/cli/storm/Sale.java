package io.raftoral.cli.storm;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.raftoral.cli.process.NodeProcesses;
import io.raftoral.cli.text.EventLog;
import io.raftoral.cli.text.Tone;
import io.raftoral.examples.samples.SaleOrder;
import io.raftoral.workflow.ClientOptions;
import io.raftoral.workflow.QueueDescription;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.StartOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/**
 * Runs a flash sale on three node processes while killing them, to test that queues protect a
 * payment service from overload.
 */
final class Sale {
  /** The queue in which orders wait. */
  private static final String ORDERS = "orders";

  /** Exceeds the payment concurrency limit, so that some orders are always waiting. */
  private static final int OPEN_ORDERS = 200;

  private static final int NODE_HEAP_MB = 768;

  /** The number of concurrent customers: half of a node's request limit per connection. */
  private static final int CLIENTS = 512;

  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(20);
  private static final long POLL_MS = 100;

  /**
   * The timeout for the first payment under the lowered limit, in addition to the time for which
   * dead nodes retain permits.
   */
  private static final Duration FIRST_PAYMENT_TIMEOUT = Duration.ofMinutes(1);

  private final Plan plan;
  private final Path directory;
  private final EventLog events;
  private final RequestRetries retries = new RequestRetries();
  private volatile boolean finished;

  /**
   * The parameters of a sale.
   *
   * @param ordersPerCustomer the orders per customer
   * @param payments the payment service's limits
   * @param lowered the temporarily lowered concurrency limit
   * @param latency the duration of a payment
   * @param pause the interval between kills
   * @param seed the random seed
   */
  record Plan(
      int customers,
      int ordersPerCustomer,
      QueueLimits payments,
      int lowered,
      Duration latency,
      Duration pause,
      long seed) {
    int orders() {
      return customers * ordersPerCustomer;
    }
  }

  /**
   * The result of a sale.
   *
   * @param acceptedMs from the first order until all were accepted
   */
  record Outcome(long acceptedMs, SaleKills kills, @JsonUnwrapped SaleAudit audit) {}

  Sale(Plan plan, Path directory, EventLog events) {
    this.plan = plan;
    this.directory = directory;
    this.events = events;
  }

  Outcome run() throws IOException, InterruptedException {
    try (PaymentService service = PaymentService.start(plan.latency());
        NodeProcesses nodes =
            new NodeProcesses(
                directory,
                NODE_HEAP_MB,
                "--effects-url",
                service.url(),
                "--owners",
                "every-node")) {
      nodes.start(NodeProcesses.NAMES);
      events.event("three nodes are running, with data and logs in " + directory);
      try (RaftoralClient client =
              RaftoralClient.connect(
                  ClientOptions.of(nodes.addresses()).withTimeout(REQUEST_TIMEOUT));
          ExecutorService threads =
              Executors.newThreadPerTaskExecutor(Thread.ofPlatform().daemon().factory())) {
        put(client, ORDERS, QueueLimits.atMost(OPEN_ORDERS).withRunningPerKey(1));
        put(client, SaleOrder.PAYMENTS, plan.payments());
        Future<SaleKills> killer = threads.submit(() -> kill(nodes));
        Future<SaleAudit.Lowered> operator =
            threads.submit(() -> lowerLimitTemporarily(client, service));
        try {
          long startedNanos = System.nanoTime();
          submitOrders(client, killer);
          long acceptedMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startedNanos);
          events.event("all " + plan.orders() + " orders are accepted");
          awaitAllOrders(client, service, killer);
          finished = true;
          events.event("all orders have finished");
          SaleKills kills = join(killer);
          return new Outcome(
              acceptedMs,
              kills,
              SaleAudit.of(
                  plan.customers(),
                  plan.ordersPerCustomer(),
                  plan.payments(),
                  join(operator),
                  service.payments()));
        } finally {
          finished = true;
          threads.shutdownNow();
        }
      }
    } finally {
      events.done();
    }
  }

  private static <T> T join(Future<T> task) throws InterruptedException {
    try {
      return task.get();
    } catch (ExecutionException e) {
      throw new IllegalStateException(String.valueOf(e.getCause()), e);
    }
  }

  private void put(RaftoralClient client, String queue, QueueLimits limits)
      throws InterruptedException {
    retries.call(() -> {
      client.queues().put(queue, limits);
      return true;
    });
  }

  private QueueDescription queue(RaftoralClient client, String name) throws InterruptedException {
    return retries.call(() -> client.queues().describe(name));
  }

  /** Submits each customer's orders sequentially. */
  private void submitOrders(RaftoralClient client, Future<SaleKills> killer)
      throws InterruptedException {
    try (ExecutorService clients =
        Executors.newFixedThreadPool(CLIENTS, Thread.ofVirtual().factory())) {
      List<Future<Integer>> customers = new ArrayList<>();
      for (int i = 0; i < plan.customers(); i++) {
        int customer = i;
        customers.add(
            clients.submit(() -> {
              StartOptions options =
                  StartOptions.DEFAULT.withQueue(
                      QueueEntry.in(ORDERS).withKey("customer-" + customer));
              for (int number = 0; number < plan.ordersPerCustomer(); number++) {
                String id = SaleAudit.id(customer, number);
                retries.call(() -> client.start(SaleOrder.TYPE, id, "\"a lamp\"", options));
              }
              return plan.ordersPerCustomer();
            }));
      }
      try {
        for (Future<Integer> customer : customers) {
          while (!customer.isDone()) {
            checkKillerRunning(killer);
            Thread.sleep(POLL_MS);
          }
          join(customer);
        }
      } finally {
        clients.shutdownNow();
      }
    }
  }

  /** Fails if the killer has stopped, because the sale would then prove nothing. */
  private static void checkKillerRunning(Future<SaleKills> killer) throws InterruptedException {
    if (killer.isDone()) {
      join(killer);
    }
  }

  private void awaitAllOrders(
      RaftoralClient client, PaymentService service, Future<SaleKills> killer)
      throws InterruptedException {
    while (true) {
      checkKillerRunning(killer);
      QueueDescription orders = queue(client, ORDERS);
      if (orders.waiting() + orders.running() == 0) {
        return;
      }
      events.progress(() ->
          orders.waiting()
              + " orders queued, "
              + orders.running()
              + " running, "
              + service.count()
              + " payments, "
              + retries.retryCount()
              + " requests retried");
      Thread.sleep(POLL_MS);
    }
  }

  private SaleKills kill(NodeProcesses nodes) throws IOException, InterruptedException {
    Random random = new Random(plan.seed());
    return SaleKills.killPeriodically(
        plan.pause(),
        new SaleKills.Environment() {
          @Override
          public long nowNanos() {
            return System.nanoTime();
          }

          @Override
          public boolean awaitWhileRunning(long nanos) throws InterruptedException {
            while (!finished && System.nanoTime() < nanos) {
              TimeUnit.NANOSECONDS.sleep(
                  Math.min(nanos - System.nanoTime(), TimeUnit.MILLISECONDS.toNanos(POLL_MS)));
            }
            return !finished;
          }

          @Override
          public void killAndRestart() throws IOException, InterruptedException {
            String victim = NodeProcesses.NAMES.get(random.nextInt(NodeProcesses.NAMES.size()));
            nodes.kill(List.of(victim));
            events.event("kill -9 " + victim, Tone.STRONG);
            nodes.start(List.of(victim));
          }
        });
  }

  /**
   * Lowers the limit when a third of the orders are paid. Restores it after a pause, or at the
   * latest when a third remain.
   */
  private SaleAudit.Lowered lowerLimitTemporarily(RaftoralClient client, PaymentService service)
      throws InterruptedException {
    while (service.count() < plan.orders() / 3) {
      Thread.sleep(POLL_MS);
    }
    put(client, SaleOrder.PAYMENTS, plan.payments().withRunning(plan.lowered()));
    events.event("payment concurrency is limited to " + plan.lowered());
    QueueDescription payments;
    do {
      Thread.sleep(POLL_MS);
      payments = queue(client, SaleOrder.PAYMENTS);
      // A node that has just come back may not know of the lower limit yet.
    } while (payments.limits().running() != plan.lowered() || payments.running() > plan.lowered());
    long fromNanos = System.nanoTime();
    events.event(
        "payments started under the previous limit have finished, or their permits have expired");
    while (System.nanoTime() - fromNanos < plan.pause().toNanos()
        && service.count() < plan.orders() * 2 / 3) {
      Thread.sleep(POLL_MS);
    }
    awaitPayment(service, fromNanos);
    long toNanos = System.nanoTime();
    put(client, SaleOrder.PAYMENTS, plan.payments());
    events.event("payment concurrency is limited to " + plan.payments().running());
    return new SaleAudit.Lowered(plan.lowered(), fromNanos, toNanos);
  }

  /**
   * Waits for a payment that tests the lowered limit. A dead node may hold all its permits for a
   * while.
   */
  private void awaitPayment(PaymentService service, long fromNanos) throws InterruptedException {
    long endNanos =
        System.nanoTime()
            + plan.payments().keptFor().multipliedBy(2).plus(FIRST_PAYMENT_TIMEOUT).toNanos();
    while (!finished
        && System.nanoTime() < endNanos
        && service.payments().stream().noneMatch(paid -> paid.startedNanos() >= fromNanos)) {
      Thread.sleep(POLL_MS);
    }
  }
}
