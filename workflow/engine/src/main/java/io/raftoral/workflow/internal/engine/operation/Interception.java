package io.raftoral.workflow.internal.engine.operation;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.InterceptedRun;
import io.raftoral.workflow.WorkflowInterceptor;
import io.raftoral.workflow.internal.engine.replica.Branch;
import io.raftoral.workflow.internal.engine.replica.BranchScope;
import io.raftoral.workflow.internal.engine.replica.RunServices;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Calls interceptors around application code. Interceptors cannot change the code's result, because
 * replicas must agree and the same interceptor may fail or be missing on another node.
 */
public final class Interception {
  private static final Logger LOG = QueuedLog.of(Interception.class);

  private Interception() {}

  /** Invokes the appropriate method of an interceptor around {@code code}. */
  @FunctionalInterface
  private interface Around<T extends @Nullable Object> {
    void call(WorkflowInterceptor interceptor, Callable<T> code) throws Exception;
  }

  /** Runs the code of a branch inside the interceptors. */
  public static <T extends @Nullable Object> T runBranch(
      RunEnvironment context, Callable<? extends T> code) throws Exception {
    if (context.services().config().interceptors().isEmpty()) {
      return code.call();
    }
    BranchScope scope = context.branch().scope();
    Callable<T> own =
        () -> {
          scope.inInterceptor = false;
          try {
            return code.call();
          } finally {
            scope.inInterceptor = true;
          }
        };
    RunThread thread = new RunThread(context, context.branch());
    scope.inInterceptor = true;
    try {
      return Interception.<T>runIntercepted(
          context.services(), own, (each, next) -> each.run(thread, next), false);
    } finally {
      scope.inInterceptor = false;
    }
  }

  /** Runs the body of a side effect inside the interceptors. */
  static <T extends @Nullable Object> T runEffect(
      RunServices services, EffectContext effect, Callable<T> body, boolean mayPrevent)
      throws Exception {
    return runIntercepted(services, body, (each, next) -> each.effect(effect, next), mayPrevent);
  }

  /**
   * Runs code inside the interceptors, the first of which is outermost.
   *
   * @param mayPrevent whether an interceptor can prevent the code from running by throwing first
   */
  private static <T extends @Nullable Object> T runIntercepted(
      RunServices services, Callable<T> code, Around<T> call, boolean mayPrevent) throws Exception {
    Callable<T> next = code;
    for (WorkflowInterceptor each : services.config().interceptors().reversed()) {
      Callable<T> inner = next;
      next = () -> new Once<>(inner).callThrough(services, each, call, mayPrevent);
    }
    return next.call();
  }

  /** Runs code at most once, and remembers its result or exception. */
  private static final class Once<T extends @Nullable Object> implements Callable<T> {
    private final Callable<T> code;
    private boolean called;
    private @Nullable T value;
    private @Nullable Throwable thrown;

    Once(Callable<T> code) {
      this.code = code;
    }

    @Override
    public T call() throws Exception {
      if (called) {
        throw new IllegalStateException("an interceptor must not call the wrapped code twice");
      }
      called = true;
      try {
        T returned = code.call();
        value = returned;
        return returned;
      } catch (Throwable any) {
        thrown = any;
        throw any;
      }
    }

    @SuppressWarnings({
      "NullAway",
      "ReferenceEquality"
    }) // null only if T may be; the very exception that the code threw
    T callThrough(
        RunServices services, WorkflowInterceptor interceptor, Around<T> around, boolean mayPrevent)
        throws Exception {
      try {
        around.call(interceptor, this);
      } catch (Throwable failed) {
        if (!called && mayPrevent) {
          throw failed;
        }
        if (failed != thrown) {
          LOG.warn(
              "interceptor {} failed; the result of the wrapped code is not affected",
              interceptor,
              services.redact(failed));
        }
      }
      if (!called) {
        return call();
      }
      if (thrown != null) {
        throw Interception.<RuntimeException>sneakyThrow(thrown);
      }
      return value;
    }
  }

  @SuppressWarnings({
    "unchecked",
    "TypeParameterUnusedInFormals"
  }) // the code's own exception, checked or not
  static <E extends Throwable> E sneakyThrow(Throwable thrown) throws E {
    throw (E) thrown;
  }

  /** The view of a branch that interceptors receive. */
  private record RunThread(RunEnvironment context, Branch own) implements InterceptedRun {
    @Override
    public String workflowId() {
      return context.workflowId();
    }

    @Override
    public String workflowType() {
      return context.workflowType();
    }

    @Override
    public int workflowVersion() {
      return context.workflowVersion();
    }

    @Override
    public Map<String, String> headers() {
      return context.headers();
    }

    @Override
    public String branch() {
      return own.path().label();
    }

    @Override
    public boolean isLive() {
      return own.journal().isLive();
    }

    @Override
    public String toString() {
      return context.info().toString();
    }
  }
}
