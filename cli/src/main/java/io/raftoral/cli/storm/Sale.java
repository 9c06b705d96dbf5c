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
  private static final Duration FIRST_PAYMENT = Duration.ofMinutes(1);

  private final Plan plan;
  private final Path directory;
  private final EventLog timeline;
  private final RequestRetries insistence = new RequestRetries();
  private volatile boolean over;

  /**
   * The parameters of a sale.
   *
   * @param each the orders per customer
   * @param payments the payment service's limits
   * @param lowered the temporarily lowered concurrency limit
   * @param latency the duration of a payment
   * @param pause the interval between kills
   * @param seed the random seed
   */
  record Plan(
      int customers,
      int each,
      QueueLimits payments,
      int lowered,
      Duration latency,
      Duration pause,
      long seed) {
    int orders() {
      return customers * each;
    }
  }

  /**
   * The result of a sale.
   *
   * @param acceptedMs from the first order until all were accepted
   */
  record Outcome(long acceptedMs, SaleKills kills, @JsonUnwrapped SaleAudit audit) {}

  Sale(Plan plan, Path directory, EventLog timeline) {
    this.plan = plan;
    this.directory = directory;
    this.timeline = timeline;
  }

  /** A concurrent task. */
  @FunctionalInterface
  private interface Part<T> {
    T run() throws IOException, InterruptedException;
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
      timeline.event("three nodes are running, with data and logs in " + directory);
      try (RaftoralClient client =
              RaftoralClient.connect(
                  ClientOptions.of(nodes.addresses()).withTimeout(REQUEST_TIMEOUT));
          ExecutorService threads =
              Executors.newThreadPerTaskExecutor(Thread.ofPlatform().daemon().factory())) {
        put(client, ORDERS, QueueLimits.atMost(OPEN_ORDERS).withRunningPerKey(1));
        put(client, SaleOrder.PAYMENTS, plan.payments());
        Future<SaleKills> killer = begin(threads, () -> kill(nodes));
        Future<SaleAudit.Lowered> operator = begin(threads, () -> lower(client, service));
        try {
          long beganNanos = System.nanoTime();
          order(client, killer);
          long acceptedMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - beganNanos);
          timeline.event("all " + plan.orders() + " orders are accepted");
          awaitEnd(client, service, killer);
          over = true;
          timeline.event("all orders have finished");
          SaleKills kills = end(killer);
          return new Outcome(
              acceptedMs,
              kills,
              SaleAudit.of(
                  plan.customers(),
                  plan.each(),
                  plan.payments(),
                  end(operator),
                  service.payments()));
        } finally {
          over = true;
          threads.shutdownNow();
        }
      }
    } finally {
      timeline.done();
    }
  }

  private static <T> Future<T> begin(ExecutorService threads, Part<T> part) {
    return threads.submit(part::run);
  }

  private static <T> T end(Future<T> part) throws InterruptedException {
    try {
      return part.get();
    } catch (ExecutionException e) {
      throw new IllegalStateException(String.valueOf(e.getCause()), e);
    }
  }

  private void put(RaftoralClient client, String queue, QueueLimits limits)
      throws InterruptedException {
    insistence.ask(
        () -> {
          client.queues().put(queue, limits);
          return true;
        });
  }

  private QueueDescription queue(RaftoralClient client, String name) throws InterruptedException {
    return insistence.ask(() -> client.queues().describe(name));
  }

  /** Submits each customer's orders sequentially. */
  private void order(RaftoralClient client, Future<SaleKills> killer) throws InterruptedException {
    try (ExecutorService clients =
        Executors.newFixedThreadPool(CLIENTS, Thread.ofVirtual().factory())) {
      List<Future<Integer>> customers = new ArrayList<>();
      for (int i = 0; i < plan.customers(); i++) {
        int customer = i;
        customers.add(
            begin(
                clients,
                () -> {
                  StartOptions options =
                      StartOptions.DEFAULT.withQueue(
                          QueueEntry.in(ORDERS).withKey("customer-" + customer));
                  for (int number = 0; number < plan.each(); number++) {
                    String id = SaleAudit.id(customer, number);
                    insistence.ask(() -> client.start(SaleOrder.TYPE, id, "\"a lamp\"", options));
                  }
                  return plan.each();
                }));
      }
      try {
        for (Future<Integer> customer : customers) {
          while (!customer.isDone()) {
            checkKillerRunning(killer);
            Thread.sleep(POLL_MS);
          }
          end(customer);
        }
      } finally {
        clients.shutdownNow();
      }
    }
  }

  /** Fails if the killer has stopped, because the sale would then prove nothing. */
  private static void checkKillerRunning(Future<SaleKills> killer) throws InterruptedException {
    if (killer.isDone()) {
      end(killer);
    }
  }

  private void awaitEnd(RaftoralClient client, PaymentService service, Future<SaleKills> killer)
      throws InterruptedException {
    while (true) {
      checkKillerRunning(killer);
      QueueDescription orders = queue(client, ORDERS);
      if (orders.waiting() + orders.running() == 0) {
        return;
      }
      timeline.progress(
          () ->
              orders.waiting()
                  + " orders queued, "
                  + orders.running()
                  + " running, "
                  + service.count()
                  + " payments, "
                  + insistence.repeats()
                  + " requests retried");
      Thread.sleep(POLL_MS);
    }
  }

  private SaleKills kill(NodeProcesses nodes) throws IOException, InterruptedException {
    Random random = new Random(plan.seed());
    return SaleKills.onABeat(
        plan.pause(),
        new SaleKills.Scene() {
          @Override
          public long nowNanos() {
            return System.nanoTime();
          }

          @Override
          public boolean lastsUntil(long nanos) throws InterruptedException {
            while (!over && System.nanoTime() < nanos) {
              TimeUnit.NANOSECONDS.sleep(
                  Math.min(nanos - System.nanoTime(), TimeUnit.MILLISECONDS.toNanos(POLL_MS)));
            }
            return !over;
          }

          @Override
          public void killAndRestart() throws IOException, InterruptedException {
            String victim = NodeProcesses.NAMES.get(random.nextInt(NodeProcesses.NAMES.size()));
            nodes.kill(List.of(victim));
            timeline.event("kill -9 " + victim, Tone.STRONG);
            nodes.start(List.of(victim));
          }
        });
  }

  /**
   * Lowers the limit when a third of the orders are paid. Restores it after a pause, or at the
   * latest when a third remain.
   */
  private SaleAudit.Lowered lower(RaftoralClient client, PaymentService service)
      throws InterruptedException {
    while (service.count() < plan.orders() / 3) {
      Thread.sleep(POLL_MS);
    }
    put(client, SaleOrder.PAYMENTS, plan.payments().withRunning(plan.lowered()));
    timeline.event("payment concurrency is limited to " + plan.lowered());
    QueueDescription payments;
    do {
      Thread.sleep(POLL_MS);
      payments = queue(client, SaleOrder.PAYMENTS);
      // A node that has just come back may not know of the lower limit yet.
    } while (payments.limits().running() != plan.lowered() || payments.running() > plan.lowered());
    long fromNanos = System.nanoTime();
    timeline.event(
        "payments started under the previous limit have finished, or their permits have expired");
    while (System.nanoTime() - fromNanos < plan.pause().toNanos()
        && service.count() < plan.orders() * 2 / 3) {
      Thread.sleep(POLL_MS);
    }
    awaitPayment(service, fromNanos);
    long toNanos = System.nanoTime();
    put(client, SaleOrder.PAYMENTS, plan.payments());
    timeline.event("payment concurrency is limited to " + plan.payments().running());
    return new SaleAudit.Lowered(plan.lowered(), fromNanos, toNanos);
  }

  /**
   * Waits for a payment that tests the lowered limit. A dead node may hold all its permits for a
   * while.
   */
  private void awaitPayment(PaymentService service, long fromNanos) throws InterruptedException {
    long endNanos =
        System.nanoTime() + plan.payments().keptFor().multipliedBy(2).plus(FIRST_PAYMENT).toNanos();
    while (!over
        && System.nanoTime() < endNanos
        && service.payments().stream().noneMatch(paid -> paid.beganNanos() >= fromNanos)) {
      Thread.sleep(POLL_MS);
    }
  }
}
