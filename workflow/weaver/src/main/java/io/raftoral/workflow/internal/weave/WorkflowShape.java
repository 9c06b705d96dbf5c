package io.raftoral.workflow.internal.weave;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The declarations and validation errors of a {@code @DistributedWorkflow} class and its
 * superclasses, for registration and for clients.
 *
 * @param name the workflow type's name
 * @param entry the entry method, or null if there is no valid one
 * @param handlers the signal, update and query methods
 * @param problems the validation errors, each with its fix
 */
public record WorkflowShape(
    String name,
    int version,
    @Nullable Method entry,
    List<HandlerMethod> handlers,
    List<Problem> problems) {

  /** Copies the lists. */
  public WorkflowShape {
    handlers = List.copyOf(handlers);
    problems = List.copyOf(problems);
  }

  /** Returns the handlers that are not {@linkplain HandlerMethod#isBridged bridged}. */
  public List<HandlerMethod> unbridgedHandlers() {
    return handlers.stream().filter(each -> !each.isBridged()).toList();
  }

  /**
   * A method.
   *
   * @param owner the class that declares it, with slashes
   */
  public record Method(String owner, String name, String descriptor) {}

  /**
   * A validation error.
   *
   * @param owner the internal name of the class
   * @param member the field or method; empty for the class itself
   */
  public record Problem(String owner, String member, String message) {
    @Override
    public String toString() {
      return message;
    }
  }

  /** Returns a class's simple name. */
  static String simple(String name) {
    String withoutPackage = name.substring(name.lastIndexOf('/') + 1);
    return withoutPackage.substring(withoutPackage.lastIndexOf('$') + 1);
  }
}
