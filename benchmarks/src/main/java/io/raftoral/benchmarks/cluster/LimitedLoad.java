package io.raftoral.benchmarks.cluster;

import io.raftoral.benchmarks.load.EchoService;
import io.raftoral.benchmarks.load.SampleOrder;
import io.raftoral.benchmarks.load.SampleOrders;
import io.raftoral.benchmarks.load.Usage;
import io.raftoral.workflow.Effect;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * Runs sequential side effects under a queue limit that changes while they run, which is possible
 * because limits are not journaled. All limits are thus measured in quick succession, on the same
 * cluster and the same compiled code.
 */
public final class LimitedLoad implements AutoCloseable {
  private static final int STEPS = 100;

  private static final int MAX_RUNNING = 100;

  /** About four times the throughput of two cores. */
  private static final int RATE_PER_SECOND = 200_000;

  private static final double FOREVER_SECONDS = 1e7;

  /** The limit on the side effects' queue. */
  public enum Limit {
    /** No queue. */
    NONE,
    /** A concurrency limit. */
    RUNNING,
    /** A rate that is not reached. */
    RATE,
    /** A concurrency of one per key, with a distinct key for each side effect. */
    KEY,
    /** Both the per-key limit and the concurrency limit. */
    BOTH;

    private final String label = name().toLowerCase(Locale.ROOT);

    /** Returns the name in reports, which is also the queue's name. */
    public String label() {
      return label;
    }

    private QueueLimits limits() {
      return switch (this) {
        case NONE -> QueueLimits.NONE;
        case RUNNING -> QueueLimits.atMost(MAX_RUNNING);
        case RATE -> QueueLimits.NONE.withRate(RATE_PER_SECOND, Duration.ofSeconds(1));
        case KEY -> QueueLimits.NONE.withRunningPerKey(1);
        case BOTH -> QueueLimits.atMost(MAX_RUNNING).withRunningPerKey(1);
      };
    }
  }

  /** The number of side effects in a measurement window, and this process's resource usage. */
  public record Sample(long effects, Usage usage) {}

  private final SampleOrders values;
  private final @Nullable EchoService service;
  private final LongAdder effects = new LongAdder();
  private final WorkflowLoad load;
  private final FutureTask<?> loadTask;
  private volatile Limit limit = Limit.NONE;

  /**
   * Starts the nodes and the concurrent workflows.
   *
   * @param valueBytes the JSON size of a side effect's result
   * @param service the service to which each side effect sends its value, or null
   */
  public LimitedLoad(
      int nodes, Path directory, int concurrent, int valueBytes, @Nullable EchoService service) {
    values = new SampleOrders(valueBytes);
    this.service = service;
    load =
        new WorkflowLoad(
            nodes,
            directory,
            WorkflowType.of("limited", 1, Integer.class, Integer.class, this::run),
            STEPS,
            true);
    for (Limit each : Limit.values()) {
      load.putQueue(each.label(), each.limits());
    }
    loadTask = new FutureTask<>(() -> load.runLast(concurrent, FOREVER_SECONDS, 0));
    Thread.ofPlatform().name("load").daemon().start(loadTask);
  }

  private int run(WorkflowContext context, int steps) {
    Effect<SampleOrder> unlimited =
        context.sideEffect("e", SampleOrder.class, _ -> body()).withTimeout(Duration.ofMinutes(1));
    for (int step = 0; step < steps; step++) {
      Limit currentLimit = limit;
      Effect<SampleOrder> effect =
          switch (currentLimit) {
            case NONE -> unlimited;
            case RUNNING, RATE -> unlimited.withLimit(QueueEntry.in(currentLimit.label()));
            case KEY, BOTH ->
                unlimited.withLimit(
                    QueueEntry.in(currentLimit.label()).withKey(context.workflowId() + "/" + step));
          };
      effect.call();
    }
    return steps;
  }

  private SampleOrder body() throws IOException, InterruptedException {
    SampleOrder result = values.next();
    if (service != null) {
      service.call(result.json());
    }
    effects.increment();
    return result;
  }

  /** Switches to a limit, and measures after a warm-up. */
  public Sample measure(Limit newLimit, Duration warmUp, Duration window)
      throws InterruptedException {
    limit = newLimit;
    runFor(warmUp);
    Usage before = Usage.now();
    long effectsBefore = effects.sum();
    runFor(window);
    return new Sample(effects.sum() - effectsBefore, Usage.now().since(before).own());
  }

  private void runFor(Duration time) throws InterruptedException {
    try {
      loadTask.get(time.toNanos(), TimeUnit.NANOSECONDS);
    } catch (TimeoutException stillRuns) {
      return;
    } catch (ExecutionException failed) {
      throw new IllegalStateException(failed.getCause());
    }
    throw new IllegalStateException("the workflows have ended");
  }

  @Override
  public void close() {
    loadTask.cancel(true);
    load.close();
  }
}
