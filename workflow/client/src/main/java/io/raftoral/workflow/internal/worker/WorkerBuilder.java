package io.raftoral.workflow.internal.worker;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.TaskBody;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.Worker;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.spi.Names;
import io.raftoral.workflow.internal.spi.SpanRecorder;
import io.raftoral.workflow.internal.wire.TaskProtocol;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Validates a worker's settings and starts it. */
public final class WorkerBuilder implements Worker.Builder {
  private static final int MAX_CONCURRENCY = TaskProtocol.MAX_CONCURRENCY;
  private static final int MAX_HOST_LENGTH = 100;

  private final Supplier<WorkerRuntime> runtimes;
  private final Envelopes envelopes;
  private final Map<String, TaskRunner.Handler<?, ?>> handlers = new TreeMap<>();
  private int concurrency = 8;
  private @Nullable String name;
  private @Nullable SpanRecorder tracer;
  private long leaseMs = Worker.DEFAULT_LEASE.toMillis();

  /** Creates a builder that obtains a new runtime for each worker that it starts. */
  public WorkerBuilder(Supplier<WorkerRuntime> runtimes, Envelopes envelopes) {
    this.runtimes = runtimes;
    this.envelopes = envelopes;
  }

  /**
   * Traces handlers with the first of a client's interceptors that is a {@link SpanRecorder}. Call
   * this before adding any handler.
   */
  public WorkerBuilder tracedBy(List<?> interceptors) {
    tracer =
        (SpanRecorder)
            interceptors.stream().filter(SpanRecorder.class::isInstance).findFirst().orElse(null);
    return this;
  }

  private <I extends @Nullable Object, O extends @Nullable Object> TaskBody<I, O> traced(
      TaskBody<I, O> body) {
    SpanRecorder spans = tracer;
    return spans == null
        ? body
        : (input, effect) -> spans.traceTask(effect, () -> body.run(input, effect));
  }

  @Override
  public <I extends @Nullable Object, O extends @Nullable Object> Worker.Builder handle(
      TaskType<I, O> type, TaskBody<I, O> body) {
    if (handlers.putIfAbsent(
            type.name(),
            new TaskRunner.Handler<>(type, traced(Objects.requireNonNull(body, "body"))))
        != null) {
      throw new ConfigurationException(
          type + " already has a handler on this worker: remove one of them");
    }
    return this;
  }

  @Override
  public Worker.Builder concurrency(int tasks) {
    if (tasks < 1 || tasks > MAX_CONCURRENCY) {
      throw new ConfigurationException(
          "a worker's concurrency must be 1 to " + MAX_CONCURRENCY + ", but is " + tasks);
    }
    concurrency = tasks;
    return this;
  }

  @Override
  public Worker.Builder name(String workerName) {
    name = Names.check("worker", workerName);
    return this;
  }

  @Override
  public Worker.Builder lease(Duration lease) {
    leaseMs = TaskProtocol.checkLease(lease);
    return this;
  }

  @Override
  public Worker start() {
    TaskProtocol.checkNames(handlers.keySet());
    WorkerRuntime runtime = runtimes.get();
    String effectiveName =
        name == null ? host() + "-" + Long.toHexString(runtime.randomLong() >>> 40) : name;
    WorkerLoop loop =
        new WorkerLoop(
            runtime, effectiveName, new TreeMap<>(handlers), envelopes, concurrency, leaseMs);
    loop.start();
    return loop;
  }

  private static String host() {
    String host =
        Objects.requireNonNullElse(System.getenv("HOSTNAME"), "").replaceAll("[^\\w.-]", "");
    return host.isEmpty() ? "worker" : host.substring(0, Math.min(host.length(), MAX_HOST_LENGTH));
  }
}
