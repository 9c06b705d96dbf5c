package io.raftoral.workflow.internal.annotated;

import io.raftoral.workflow.ReplicatedVar;
import io.raftoral.workflow.RunState;
import io.raftoral.workflow.WorkflowContext;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * The workflow context of a query. It identifies the run and rejects operations that queries may
 * not use.
 */
final class QueryView implements InvocationHandler {
  private final RunState run;
  private final String query;

  private QueryView(RunState run, String query) {
    this.run = run;
    this.query = query;
  }

  static WorkflowContext of(RunState run, String query) {
    return (WorkflowContext)
        Proxy.newProxyInstance(
            WorkflowContext.class.getClassLoader(),
            new Class<?>[] {WorkflowContext.class},
            new QueryView(run, query));
  }

  @Override
  public Object invoke(Object proxy, Method method, Object @Nullable [] arguments) {
    return switch (method.getName()) {
      case "workflowId" -> run.workflowId();
      case "headers" -> run.headers();
      case "dueTime" -> run.dueTime();
      case "logger" -> LoggerFactory.getLogger(query);
      case "replicated" ->
          new InaccessibleVariable(String.valueOf(arguments == null ? "" : arguments[0]));
      case "toString" -> "query " + query + " of " + run.workflowId();
      default -> throw refused("called " + method.getName() + "()");
    };
  }

  private IllegalStateException refused(String what) {
    return new IllegalStateException(
        "@Query "
            + query
            + " "
            + what
            + ": a query may only read the workflow's fields; use a"
            + " @Signal or an @Update to change state");
  }

  /** A replicated variable that a query may declare, but neither read nor assign. */
  private final class InaccessibleVariable implements ReplicatedVar<@Nullable Object> {
    private final String name;

    InaccessibleVariable(String name) {
      this.name = name;
    }

    @Override
    public String name() {
      return name;
    }

    @Override
    public @Nullable Object get() {
      throw refused("read variable " + name);
    }

    @Override
    public void set(@Nullable Object value) {
      throw refused("assigned " + name);
    }

    @Override
    public @Nullable Object update(UnaryOperator<@Nullable Object> change) {
      throw refused("assigned " + name);
    }
  }
}
