package io.raftoral.simulation.junit;

import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.EffectCounts;
import io.raftoral.workflow.EffectProgress;
import io.raftoral.workflow.TypeRef;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.internal.payload.Payloads;
import io.raftoral.workflow.internal.spi.Current;
import io.raftoral.workflow.internal.wire.Format;
import java.lang.reflect.Proxy;
import java.lang.reflect.Type;
import java.util.Collections;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Runs the body of a side effect in a unit test, without a cluster. Inside {@link #call} and {@link
 * #run}, {@link Workflow#idempotencyKey()}, {@link Workflow#progress()}, {@link Workflow#id()} and
 * the other methods that side effects may use work as they do on a node.
 *
 * <p>Calling an instance twice repeats the body with the same idempotency key, as a failover and a
 * retry do. The body runs on the calling thread, without retries or timeouts, and its exceptions
 * propagate unchanged.
 */
public final class TestEffect {
  private static final String NAME = "test";

  private final String workflowId;
  private final String operationKey;
  private final Map<String, String> headers;
  private final int attempt;
  private final Reports reports;

  /** A side effect body without a result. */
  @FunctionalInterface
  public interface Action<X extends Throwable> {
    /** Executes the body. */
    void run() throws X;
  }

  private TestEffect(
      String workflowId,
      String operationKey,
      Map<String, String> headers,
      int attempt,
      Reports reports) {
    this.workflowId = workflowId;
    this.operationKey = operationKey;
    this.headers = headers;
    this.attempt = attempt;
    this.reports = reports;
  }

  /** Returns the first attempt of a new side effect, with a unique operation key. */
  public static TestEffect of(String workflowId) {
    return of(workflowId, Map.of());
  }

  /** Like {@link #of(String)}, in a run with these headers. */
  public static TestEffect of(String workflowId, Map<String, String> headers) {
    String key = NAME + "/" + Objects.requireNonNull(workflowId) + "/" + UUID.randomUUID();
    return new TestEffect(
        workflowId, key, Collections.unmodifiableMap(new TreeMap<>(headers)), 1, new Reports());
  }

  /**
   * Returns a retry with a new idempotency key, as at-most-once steps and tasks get. It shares the
   * operation key, progress and counts.
   *
   * <p>An at-least-once step keeps its idempotency key. To test its retry, call this instance again
   * instead.
   */
  public TestEffect nextAttempt() {
    return new TestEffect(workflowId, operationKey, headers, attempt + 1, reports);
  }

  /** Returns this attempt's context, for assertions and for bodies that take it as a parameter. */
  public EffectContext context() {
    String idempotencyKey = attempt == 1 ? operationKey : operationKey + "/" + attempt;
    return new EffectContext(
        workflowId,
        NAME,
        attempt,
        idempotencyKey,
        operationKey,
        1,
        NAME,
        reports,
        NAME,
        headers,
        true,
        reports);
  }

  /** Executes a body as this attempt, and returns its result. */
  public <T extends @Nullable Object, X extends Throwable> T call(ScopedValue.CallableOp<T, X> body)
      throws X {
    return ScopedValue.where(Current.CONTEXT, workflow())
        .where(Current.EFFECT, context())
        .call(body);
  }

  /** Executes a body as this attempt. */
  public <X extends Throwable> void run(Action<X> body) throws X {
    var _ =
        call(() -> {
          body.run();
          return true;
        });
  }

  /** As on a node, a side effect may read the run's identity, but not start workflow operations. */
  private WorkflowContext workflow() {
    return (WorkflowContext)
        Proxy.newProxyInstance(
            WorkflowContext.class.getClassLoader(),
            new Class<?>[] {WorkflowContext.class},
            (_, method, _) ->
                switch (method.getName()) {
                  case "workflowId", "toString" -> workflowId;
                  case "workflowType" -> NAME;
                  case "workflowVersion" -> 1;
                  case "headers" -> headers;
                  case "dueTime" -> Optional.empty();
                  case "logger" -> LoggerFactory.getLogger(TestEffect.class);
                  default ->
                      throw new IllegalStateException(
                          method.getName()
                              + " cannot be called inside a side effect; test workflow code with SimulatedCluster");
                });
  }

  /** Progress is kept as JSON, so that a value that a node could not store fails the test. */
  private static final class Reports implements EffectProgress, EffectCounts {
    private static final Payloads PAYLOADS = Payloads.of(Format.NEWEST);
    private static final String WHAT = "the progress of an effect";

    private final Map<String, Long> counts = new ConcurrentHashMap<>();
    private volatile Optional<byte[]> json = Optional.empty();

    @Override
    public void report(Object progress) {
      json =
          Optional.of(
              PAYLOADS.encodeStable(
                  WHAT, progress == null ? Void.class : progress.getClass(), progress));
    }

    @Override
    public <P> Optional<P> last(Class<P> type) {
      return decode(type);
    }

    @Override
    public <P> Optional<P> last(TypeRef<P> type) {
      return decode(type.type());
    }

    @SuppressWarnings("unchecked") // decoded as that type
    private <P> Optional<P> decode(Type type) {
      return json.flatMap(bytes -> Optional.ofNullable((P) PAYLOADS.decode(WHAT, type, bytes)));
    }

    @Override
    public void add(String name, long amount) {
      counts.merge(name, amount, Long::sum);
    }

    @Override
    public Map<String, Long> sums() {
      return Collections.unmodifiableMap(new TreeMap<>(counts));
    }
  }
}
