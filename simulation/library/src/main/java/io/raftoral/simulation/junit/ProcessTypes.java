package io.raftoral.simulation.junit;

import io.raftoral.simulation.workflow.SimRuntime;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.annotated.Calls;
import io.raftoral.workflow.lint.LintPolicy;
import java.util.Arrays;
import java.util.IdentityHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;

/**
 * Registers a workflow class again in each process, if it has a {@link ProcessLocal} dependency.
 */
final class ProcessTypes {
  /** Whether a class has passed the lint, whose time and warnings every try would repeat. */
  private static final ClassValue<AtomicBoolean> IS_LINTED =
      new ClassValue<>() {
        @Override
        protected AtomicBoolean computeValue(Class<?> workflow) {
          return new AtomicBoolean();
        }
      };

  /** By a registered type's code, which its copies share. */
  private final IdentityHashMap<Object, Function<SimRuntime, WorkflowType<?, ?>>> factories =
      new IdentityHashMap<>();

  /** Checks a class, and returns the type that stands for it in all processes. */
  WorkflowType<?, ?> register(Class<?> workflow, Object[] dependencies) {
    Object[] given = dependencies.clone();
    WorkflowType<?, ?> type = create(workflow, given, ProcessLocal::create);
    if (Arrays.stream(given).anyMatch(ProcessLocal.class::isInstance)) {
      factories.put(
          type.code(),
          process ->
              create(workflow, given, each -> each.in(process))
                  .withRunsOn(WorkflowType.EVERY_NODE));
    }
    return type;
  }

  /** Returns a registered type with the dependencies of one process. */
  WorkflowType<?, ?> in(SimRuntime process, WorkflowType<?, ?> registered) {
    Function<SimRuntime, WorkflowType<?, ?>> factory = factories.get(registered.code());
    return factory == null ? registered : factory.apply(process);
  }

  private static WorkflowType<?, ?> create(
      Class<?> workflow, Object[] given, Function<ProcessLocal<?>, Object> instance) {
    Object[] dependencies =
        Arrays.stream(given)
            .map(each -> each instanceof ProcessLocal<?> local ? instance.apply(local) : each)
            .toArray();
    AtomicBoolean isLinted = IS_LINTED.get(workflow);
    LintPolicy lint = isLinted.get() ? LintPolicy.NONE : LintPolicy.DEFAULT;
    WorkflowType<?, ?> type = new Calls().type(workflow, true, lint, dependencies);
    isLinted.set(true);
    return type;
  }
}
