package io.raftoral.workflow.engine.run;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.WorkflowFailedException;
import io.raftoral.workflow.engine.state.RunInfo;
import io.raftoral.workflow.wire.Result;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.MDC;
import org.slf4j.spi.LoggingEventBuilder;
import org.slf4j.spi.NOPLoggingEventBuilder;

/**
 * What the application's log has of workflows: the lines of their code, for which run a thread works that writes any, and what
 * has failed in them.
 */
public final class WorkflowLog {
  /** Has a name of its own, so that failures can be sent elsewhere or switched off. */
  private static final Logger FAILURES = QueuedLog.of("io.raftoral.workflow.failures");

  /** Stand for failures that were logged where they happened: in an effect, or in a child. */
  private static final Set<String> LOGGED =
      Set.of(SideEffectFailedException.class.getName(), WorkflowFailedException.class.getName());

  private WorkflowLog() {}

  /** A logger for a workflow's code, which says nothing while the code goes through its journal or runs as a shadow. */
  static Logger logger(RunContext context) {
    Logger logger = LoggerFactory.getLogger("workflow." + context.workflowType());
    return (Logger)
        Proxy.newProxyInstance(
            Logger.class.getClassLoader(),
            new Class<?>[] {Logger.class},
            (proxy, method, arguments) -> {
              // Whatever a logger can be told returns nothing, or a builder that is told the rest.
              boolean builds = method.getReturnType() == LoggingEventBuilder.class;
              if ((builds || method.getReturnType() == void.class) && !context.branch().journal().isLive()) {
                return builds ? NOPLoggingEventBuilder.singleton() : null;
              }
              try {
                return method.invoke(logger, arguments);
              } catch (InvocationTargetException failed) {
                throw failed.getCause();
              }
            });
  }

  /** Something has failed: each failure is logged once in the whole cluster, by the node that acted. */
  public static void failed(String what, Result.Failure failure) {
    FAILURES.warn("{} failed: {}", what, failure.trace(LOGGED));
  }

  /** A client was told no, which may be in order. */
  static void refused(String what, Result.Failure failure) {
    FAILURES.info("{} was refused or has failed: {}", what, failure.trace(LOGGED));
  }

  /**
   * What a thread says of the run for which it works with every line that it logs: in SLF4J's MDC, so that the lines of the
   * application and of its libraries have it too. Set when a thread begins and around effects, never for a checkpoint.
   *
   * @param before what the thread said until then; null for nothing
   */
  public record Context(@Nullable Map<String, String> before) implements AutoCloseable {

    /** From now on the thread works for a run. */
    public static Context of(RunInfo info) {
      Context outer = new Context(MDC.getCopyOfContextMap());
      MDC.put("workflowId", info.workflowId());
      MDC.put("workflowType", info.type());
      return outer;
    }

    /** From now on the thread works for an attempt of a run's effect. */
    static Context of(RunInfo info, String effect, int attempt) {
      Context outer = of(info);
      MDC.put("effect", effect);
      MDC.put("attempt", Integer.toString(attempt));
      return outer;
    }

    /** The thread says again what it said before, whatever was added meanwhile, and by whom. */
    @Override
    public void close() {
      if (before == null) {
        MDC.clear();
      } else {
        MDC.setContextMap(before);
      }
    }
  }
}
