package io.raftoral.workflow.internal.annotated;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.TypeRef;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.internal.weave.ShapeReader;
import io.raftoral.workflow.internal.weave.Twin;
import io.raftoral.workflow.internal.weave.WorkflowShape;
import java.lang.invoke.MethodType;
import java.lang.reflect.Method;
import java.util.List;
import java.util.stream.Collectors;

/** The validated metadata of a {@code @DistributedWorkflow} class, for nodes and clients. */
final class WorkflowClass {
  private static final ClassValue<WorkflowClass> CACHE =
      new ClassValue<>() {
        @Override
        protected WorkflowClass computeValue(Class<?> type) {
          return new WorkflowClass(type);
        }
      };

  private final Class<?> type;
  private final WorkflowShape shape;
  private final Method entry;
  private final Arguments arguments;
  private final ReturnValue returned;
  private final List<TypedHandler> handlers;

  private WorkflowClass(Class<?> type) {
    this.type = type;
    WorkflowShape parsedShape = ShapeReader.ofLoaded(type);
    if (parsedShape == null) {
      throw new ConfigurationException(
          "the class file of " + type.getName() + " is not on the class path");
    }
    shape = parsedShape;
    WorkflowShape.Method entryMethod = shape.entry();
    if (!shape.problems().isEmpty() || entryMethod == null) {
      throw new ConfigurationException(
          "workflow class "
              + type.getName()
              + " cannot be registered:\n"
              + shape.problems().stream()
                  .map(each -> "  - " + each)
                  .collect(Collectors.joining("\n")));
    }
    entry = method(type, entryMethod);
    arguments = new Arguments(type, entry);
    returned = ReturnValue.of(type, entry);
    handlers = shape.handlers().stream().map(each -> TypedHandler.of(type, each)).toList();
  }

  private WorkflowClass(WorkflowClass original, ReturnValue returned) {
    type = original.type;
    shape = original.shape;
    entry = original.entry;
    arguments = original.arguments;
    this.returned = returned;
    handlers = original.handlers;
  }

  /** Returns a copy for a caller that decodes the result as another type. */
  WorkflowClass returning(ReturnValue result) {
    return new WorkflowClass(this, result);
  }

  /**
   * Returns the metadata of a class, which is validated on first use.
   *
   * @throws ConfigurationException listing everything that is wrong with it, each with the fix
   */
  public static WorkflowClass of(Class<?> type) {
    // Inside woven code, references to the workflow class name its woven copy, which has no class
    // file.
    return CACHE.get(Twin.original(type));
  }

  Class<?> type() {
    return type;
  }

  Method entry() {
    return entry;
  }

  Arguments arguments() {
    return arguments;
  }

  /** What the entry method returns. */
  ReturnValue returned() {
    return returned;
  }

  /** Returns the signal, update and query methods. */
  List<TypedHandler> handlers() {
    return handlers;
  }

  /** The workflow in the plain API, run by {@code code}. */
  WorkflowType<Object, Object> plain(WorkflowCode<Object, Object> code) {
    DistributedWorkflow annotation = type.getAnnotation(DistributedWorkflow.class);
    WorkflowType<Object, Object> plain =
        WorkflowType.of(
                shape.name(),
                shape.version(),
                TypeRef.<Object>of(arguments.inputType()),
                TypeRef.<Object>of(returned.plainType()),
                code)
            .withRunsOn(annotation == null ? WorkflowType.EVERY_NODE : annotation.runsOn())
            .withSearchable(annotation == null ? new String[0] : annotation.searchable())
            .withSuspendOn(annotation == null ? List.of() : List.of(annotation.suspendOn()));
    if (annotation != null && annotation.defaultRetriesAccepted()) {
      plain = plain.withDefaultRetriesAccepted();
    }
    return annotation == null || annotation.edition() == 0
        ? plain
        : plain.withEdition(annotation.edition());
  }

  /** Finds a method by its owner, name and descriptor. */
  static Method method(Class<?> workflowClass, WorkflowShape.Method target) {
    for (Class<?> each = workflowClass; each != null; each = each.getSuperclass()) {
      for (Method method : each.getDeclaredMethods()) {
        if (method.getName().equals(target.name())
            && each.getName().equals(target.owner().replace('/', '.'))
            && descriptor(method).equals(target.descriptor())) {
          return method;
        }
      }
    }
    throw new ConfigurationException(
        "workflow class "
            + workflowClass.getName()
            + " was loaded from a different file than the one on the class path: "
            + target.name()
            + " is missing");
  }

  /** Returns a method's JVM descriptor. */
  static String descriptor(Method method) {
    return MethodType.methodType(method.getReturnType(), method.getParameterTypes())
        .toMethodDescriptorString();
  }
}
