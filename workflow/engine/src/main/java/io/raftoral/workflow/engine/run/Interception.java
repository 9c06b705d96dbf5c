package io.raftoral.workflow.engine.run;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.InterceptedRun;
import io.raftoral.workflow.WorkflowInterceptor;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Calls interceptors around the application's code. Only the code has a say in what it comes to: on the next node the same
 * interceptor may fail, or be missing, and replicas have to agree.
 */
final class Interception {
  private static final Logger LOG = QueuedLog.of(Interception.class);

  private Interception() {}

  /** An interceptor that is to be called around code. */
  @FunctionalInterface
  private interface Around<T extends @Nullable Object> {
    void call(WorkflowInterceptor interceptor, Callable<T> code) throws Exception;
  }

  /** Runs the code of a thread of a workflow. */
  static <T extends @Nullable Object> T run(RunContext context, Callable<? extends T> code) throws Exception {
    if (context.services().config().interceptors().isEmpty()) {
      return code.call();
    }
    BranchScope scope = context.branch().scope();
    Callable<T> own =
        () -> {
          scope.intercepted = false;
          try {
            return code.call();
          } finally {
            scope.intercepted = true;
          }
        };
    RunThread thread = new RunThread(context, context.branch());
    scope.intercepted = true;
    try {
      return Interception.<T>around(context.services(), own, (each, next) -> each.run(thread, next), false);
    } finally {
      scope.intercepted = false;
    }
  }

  /** Runs the body of a side effect. */
  static <T extends @Nullable Object> T effect(RunServices services, EffectContext effect, Callable<T> body) throws Exception {
    return around(services, body, (each, next) -> each.effect(effect, next), true);
  }

  /**
   * Runs code inside interceptors.
   *
   * @param mayPrevent whether an interceptor that throws keeps the code from being run
   */
  private static <T extends @Nullable Object> T around(
      RunServices services, Callable<T> code, Around<T> call, boolean mayPrevent) throws Exception {
    Callable<T> next = code;
    for (WorkflowInterceptor each : services.config().interceptors().reversed()) {
      Callable<T> inner = next;
      next = () -> new Once<>(inner).inside(services, each, call, mayPrevent);
    }
    return next.call();
  }

  /** Code that is run once, and what came of it. */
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
        throw new IllegalStateException("an interceptor has called the same code twice");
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

    @SuppressWarnings({"NullAway", "ReferenceEquality"}) // null only if T may be; the very exception that the code threw
    T inside(RunServices services, WorkflowInterceptor interceptor, Around<T> around, boolean mayPrevent) throws Exception {
      try {
        around.call(interceptor, this);
      } catch (Throwable failed) {
        if (!called && mayPrevent) {
          throw failed;
        }
        if (failed != thrown) {
          LOG.warn("interceptor {} has failed; what it wraps counts all the same", interceptor, services.discreet(failed));
        }
      }
      if (!called) {
        return call();
      }
      if (thrown != null) {
        throw Interception.<RuntimeException>sneaked(thrown);
      }
      return value;
    }
  }

  @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"}) // the code's own exception, checked or not
  private static <E extends Throwable> E sneaked(Throwable thrown) throws E {
    throw (E) thrown;
  }

  /** A thread of a run, as interceptors see it. */
  private record RunThread(RunContext context, Branch own) implements InterceptedRun {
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
