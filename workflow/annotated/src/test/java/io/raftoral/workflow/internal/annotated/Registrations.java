package io.raftoral.workflow.internal.annotated;

import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.lint.scan.Programs.Program;
import io.raftoral.workflow.lint.LintPolicy;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;

/** Registers the programs of the lint's tests. */
final class Registrations {
  private Registrations() {}

  /**
   * Registers a program's plain {@code TYPE}, its nested class {@code Derived}, or its own class.
   */
  static void register(ClassLoader classes, Program program) throws ReflectiveOperationException {
    Class<?> type =
        classes.loadClass(program.name() + (program.body().contains("Derived") ? "$Derived" : ""));
    if (program.isPlain()) {
      Field field = type.getDeclaredField("TYPE");
      field.setAccessible(true);
      new Calls().checkValues((WorkflowType<?, ?>) field.get(null), LintPolicy.DEFAULT);
      return;
    }
    List<Object> dependencies = new ArrayList<>();
    for (Class<?> each : type.getDeclaredConstructors()[0].getParameterTypes()) {
      dependencies.add(
          create(
              program.body().contains("class Service")
                  ? classes.loadClass(program.name() + "$Service")
                  : each));
    }
    var _ = WorkflowType.of(type, dependencies.toArray());
  }

  private static Object create(Class<?> type) throws ReflectiveOperationException {
    if (type.isInterface()) {
      return Proxy.newProxyInstance(
          type.getClassLoader(), new Class<?>[] {type}, (_, _, _) -> null);
    }
    Constructor<?> constructor = type.getDeclaredConstructor();
    constructor.setAccessible(true);
    return constructor.newInstance();
  }
}
