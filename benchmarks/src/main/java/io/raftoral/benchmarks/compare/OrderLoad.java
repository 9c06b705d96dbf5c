package io.raftoral.benchmarks.compare;

import io.raftoral.benchmarks.load.ClosedLoop;
import io.raftoral.benchmarks.load.SampleOrder;
import io.raftoral.benchmarks.load.SampleOrders;
import io.raftoral.benchmarks.load.Workload;
import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;
import java.util.function.UnaryOperator;

/** Calls any system's equivalent of {@code OrderWorkflow}, and checks every result. */
public final class OrderLoad implements Workload {
  private final SampleOrders orders;
  private final BiFunction<String, SampleOrder, SampleOrder> workflow;
  private final UnaryOperator<String> status;
  private final Closeable system;
  private final AtomicLong runs = new AtomicLong();

  /**
   * Creates the load for a running system.
   *
   * @param workflow runs a workflow with the given ID and input, and returns its result
   * @param status reads the status of the workflow with the given ID
   */
  public OrderLoad(
      TrialPlan plan,
      BiFunction<String, SampleOrder, SampleOrder> workflow,
      UnaryOperator<String> status,
      Closeable system) {
    orders = new SampleOrders(plan.valueBytes());
    this.workflow = workflow;
    this.status = status;
    this.system = system;
  }

  /** The body of each step. Five reversals have the same result as one. */
  public static SampleOrder process(SampleOrder order) {
    return new SampleOrder(order.id(), List.copyOf(order.items().reversed()));
  }

  @Override
  public ClosedLoop.Outcome run(int outstanding, double warmSeconds, double seconds)
      throws InterruptedException {
    return ClosedLoop.blocking(outstanding, Thread::startVirtualThread, this::runOne)
        .run(warmSeconds, seconds);
  }

  private String runOne() {
    String id = "order-" + runs.incrementAndGet();
    SampleOrder order = orders.next();
    check(id, process(order), workflow.apply(id, order));
    return id;
  }

  private static void check(String id, Object expected, Object actual) {
    if (!expected.equals(actual)) {
      throw new IllegalStateException(id + " ended with " + actual + " instead of " + expected);
    }
  }

  /** Checks one run's status outside the measurement, and stops the system. */
  @Override
  public void close() throws IOException {
    try (system) {
      String id = runOne();
      check(id, "STEP_5", status.apply(id));
    }
  }
}
