package io.raftoral.workflow.annotated;

import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Query;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.Signal;
import io.raftoral.workflow.annotation.Update;
import io.raftoral.workflow.bytecode.KotlinCode;
import io.raftoral.workflow.payload.Generics;
import io.raftoral.workflow.weave.EntryCandidates;
import io.raftoral.workflow.weave.HandlerMethod;
import io.raftoral.workflow.weave.HandlerMethod.Kind;
import io.raftoral.workflow.weave.WorkflowShape;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Reads a workflow class's {@link WorkflowShape} (its name, version, entry method and handlers) by
 * reflection, for clients on Java 21, which has no class file API. The nodes validate the class, so
 * only a missing entry method is reported here.
 */
final class LoadedShape {
  private final Class<?> type;
  private final List<Class<?>> classHierarchy = new ArrayList<>();

  private LoadedShape(Class<?> type) {
    this.type = type;
    for (Class<?> each = type;
        each != null && !each.getName().startsWith("java.");
        each = each.getSuperclass()) {
      classHierarchy.add(each);
    }
  }

  static WorkflowShape of(Class<?> type) {
    return new LoadedShape(type).read();
  }

  private WorkflowShape read() {
    DistributedWorkflow annotation = type.getAnnotation(DistributedWorkflow.class);
    String declaredName = annotation == null ? "" : annotation.name();
    String name = declaredName.isEmpty() ? type.getSimpleName() : declaredName;
    List<WorkflowShape.Method> entries = entries();
    List<WorkflowShape.Problem> problems = new ArrayList<>();
    if (annotation == null) {
      problems.add(problem(name + " has no @DistributedWorkflow: add it, with a version"));
    }
    if (entries.size() != 1) {
      problems.add(
          problem(
              name
                  + " has "
                  + entries.size()
                  + " candidate entry methods: keep only one of them public"));
    }
    return new WorkflowShape(
        name,
        annotation == null ? 1 : annotation.version(),
        entries.size() == 1 ? entries.getFirst() : null,
        handlers(),
        problems);
  }

  private WorkflowShape.Problem problem(String message) {
    return new WorkflowShape.Problem(type.getName().replace('.', '/'), "", message);
  }

  private List<WorkflowShape.Method> entries() {
    EntryCandidates candidates = new EntryCandidates();
    for (Class<?> owner : classHierarchy) {
      Arrays.stream(owner.getDeclaredFields())
          .forEach(field -> candidates.addField(field.getName()));
      for (Method method : owner.getDeclaredMethods()) {
        candidates.add(reference(method), method.getModifiers(), hasRole(method));
        if (Arrays.stream(method.getAnnotations())
            .anyMatch(each -> each.annotationType().getSimpleName().equals("Tool"))) {
          candidates.addTool(reference(method));
        }
      }
    }
    return candidates.left(
        Arrays.stream(type.getAnnotations())
            .anyMatch(each -> each.annotationType().getName().equals("kotlin.Metadata")));
  }

  /** Whether a method is a side effect, a side effect's helper or a handler. */
  private static boolean hasRole(Method method) {
    return method.isAnnotationPresent(SideEffect.class)
        || Arrays.stream(Kind.values()).anyMatch(each -> nameOf(method, each) != null)
        || Arrays.stream(method.getDeclaringClass().getDeclaredMethods())
            .anyMatch(each -> isHelperOf(method, each));
  }

  /** Whether a method is a side effect's verifier or key method. */
  private static boolean isHelperOf(Method method, Method effect) {
    SideEffect annotation = effect.getAnnotation(SideEffect.class);
    return annotation != null
        && (annotation.verify().equals(method.getName())
            || KotlinCode.isNamed(method.getName(), annotation.limitKey()))
        && (method.getParameterCount() == 0
            || Arrays.equals(method.getParameterTypes(), effect.getParameterTypes()));
  }

  private List<HandlerMethod> handlers() {
    List<HandlerMethod> handlers = new ArrayList<>();
    Set<String> overridden = new HashSet<>();
    Set<String> bridged = new HashSet<>();
    for (Class<?> owner : classHierarchy) {
      for (Method method : owner.getDeclaredMethods()) {
        String descriptor = WorkflowClass.descriptor(method);
        String signature = method.getName() + descriptor;
        // Bridge methods are treated as in HandlerReader.
        if (method.isBridge()) {
          boolean callsSuper =
              WorkflowClass.descriptor(Generics.bridged(method)).equals(descriptor);
          (callsSuper ? bridged : overridden).add(signature);
        } else if (overridden.add(signature)) {
          for (Kind kind : Kind.values()) {
            String name = nameOf(method, kind);
            if (name != null) {
              handlers.add(
                  new HandlerMethod(
                      kind,
                      name.isEmpty() ? method.getName() : name,
                      reference(method),
                      null,
                      bridged.contains(signature)));
            }
          }
        }
      }
    }
    return handlers;
  }

  /** The name that an annotation of this kind gives to a method; null if it has none. */
  private static @Nullable String nameOf(Method method, Kind kind) {
    return switch (kind) {
      case SIGNAL ->
          method.isAnnotationPresent(Signal.class)
              ? method.getAnnotation(Signal.class).name()
              : null;
      case UPDATE ->
          method.isAnnotationPresent(Update.class)
              ? method.getAnnotation(Update.class).name()
              : null;
      case QUERY ->
          method.isAnnotationPresent(Query.class) ? method.getAnnotation(Query.class).name() : null;
    };
  }

  private static WorkflowShape.Method reference(Method method) {
    return new WorkflowShape.Method(
        method.getDeclaringClass().getName().replace('.', '/'),
        method.getName(),
        WorkflowClass.descriptor(method));
  }
}
