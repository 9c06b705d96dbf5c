package io.raftoral.simulation.junit;

import io.raftoral.simulation.workflow.SimRuntime;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotated.Calls;
import io.raftoral.workflow.lint.LintPolicy;
import java.util.Arrays;
import java.util.IdentityHashMap;
import java.util.function.Function;

/**
 * Registers a workflow class again in each process, if it has a {@link ProcessLocal} dependency.
 */
final class ProcessTypes {
  /** By a registered type's code, which its copies share. */
  private final IdentityHashMap<Object, Function<SimRuntime, WorkflowType<?, ?>>> factories =
      new IdentityHashMap<>();

  /** Checks a class, and returns the type that stands for it in all processes. */
  WorkflowType<?, ?> register(Class<?> workflow, Object[] dependencies) {
    Object[] given = dependencies.clone();
    WorkflowType<?, ?> type = WorkflowType.of(workflow, resolve(given, ProcessLocal::create));
    if (Arrays.stream(given).anyMatch(ProcessLocal.class::isInstance)) {
      factories.put(
          type.code(),
          process ->
              new Calls()
                  .type(workflow, true, LintPolicy.NONE, resolve(given, each -> each.in(process)))
                  .withRunsOn(WorkflowType.EVERY_NODE));
    }
    return type;
  }

  /** Returns a registered type with the dependencies of one process. */
  WorkflowType<?, ?> in(SimRuntime process, WorkflowType<?, ?> registered) {
    Function<SimRuntime, WorkflowType<?, ?>> factory = factories.get(registered.code());
    return factory == null ? registered : factory.apply(process);
  }

  private static Object[] resolve(Object[] given, Function<ProcessLocal<?>, Object> instance) {
    return Arrays.stream(given)
        .map(each -> each instanceof ProcessLocal<?> local ? instance.apply(local) : each)
        .toArray();
  }
}
