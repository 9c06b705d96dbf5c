package io.raftoral.workflow.internal.engine.replica;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.WorkflowFailedException;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.wire.Result;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.MDC;
import org.slf4j.helpers.NOPLogger;

/**
 * Logging for workflows: a replay-aware logger for workflow code, the MDC entries that identify a
 * thread's run, and the failure log.
 */
public final class WorkflowLog {
  /** A separate logger, so that failures can be routed elsewhere or turned off. */
  static final Logger FAILURES = QueuedLog.of("io.raftoral.workflow.failures");

  /**
   * Exceptions that wrap a failure that was already logged where it occurred: in an effect or a
   * child.
   */
  private static final Set<String> ALREADY_LOGGED_TYPES =
      Set.of(SideEffectFailedException.class.getName(), WorkflowFailedException.class.getName());

  private WorkflowLog() {}

  /** Returns a logger for workflow code that is muted during replay and on shadows. */
  public static Logger logger(String workflowType, BooleanSupplier isLive) {
    Logger logger = LoggerFactory.getLogger("workflow." + workflowType);
    return (Logger)
        Proxy.newProxyInstance(
            Logger.class.getClassLoader(),
            new Class<?>[] {Logger.class},
            (proxy, method, arguments) -> {
              // Every logging method returns either void or, since SLF4J 2, a fluent builder.
              Class<?> returned = method.getReturnType();
              boolean muted =
                  (returned == void.class || returned.isInterface()) && !isLive.getAsBoolean();
              try {
                return method.invoke(muted ? NOPLogger.NOP_LOGGER : logger, arguments);
              } catch (InvocationTargetException failed) {
                throw failed.getCause();
              }
            });
  }

  /**
   * Logs a failure. Only the active node calls this, so each failure is logged once per cluster.
   */
  public static void logFailure(String what, Result.Failure failure) {
    FAILURES.warn("{} failed: {}", what, failure.trace(ALREADY_LOGGED_TYPES));
  }

  /** Logs the rejection of a client's request, at INFO level because it may be expected. */
  static void logRejection(String what, Result.Failure failure) {
    FAILURES.info("{} was refused or has failed: {}", what, failure.trace(ALREADY_LOGGED_TYPES));
  }

  /**
   * Identifies the current thread's run in SLF4J's MDC, so that the log lines of the application
   * and its libraries include it. It is set when a thread starts and around effects, never per
   * checkpoint.
   *
   * @param previous the previous MDC contents, or null if there were none
   */
  public record MdcScope(@Nullable Map<String, String> previous) implements AutoCloseable {

    /** Adds the run's ID and type to the MDC. */
    public static MdcScope open(RunInfo info) {
      MdcScope outer = new MdcScope(MDC.getCopyOfContextMap());
      MDC.put("workflowId", info.workflowId());
      MDC.put("workflowType", info.type());
      return outer;
    }

    /** Adds the run, the effect and the attempt number to the MDC. */
    public static MdcScope open(RunInfo info, String effect, int attempt) {
      MdcScope outer = open(info);
      MDC.put("effect", effect);
      MDC.put("attempt", Integer.toString(attempt));
      return outer;
    }

    /**
     * Restores the previous MDC contents, dropping all entries added since, including the
     * application's.
     */
    @Override
    public void close() {
      if (previous == null) {
        MDC.clear();
      } else {
        MDC.setContextMap(previous);
      }
    }
  }
}
