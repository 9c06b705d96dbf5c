package io.raftoral.workflow.internal.weave;

import org.jspecify.annotations.Nullable;

/**
 * A signal, update or query method.
 *
 * @param kind its annotation
 * @param name the name that clients use
 * @param validator an update's validator, or null
 * @param isBridged whether a public class inherits it from a package-private one. Stored runs from
 *     before 0.8.0 ignore such a handler
 */
public record HandlerMethod(
    Kind kind,
    String name,
    WorkflowShape.Method method,
    WorkflowShape.@Nullable Method validator,
    boolean isBridged) {
  /** The handler annotations. */
  public enum Kind {
    /** Takes a value and returns nothing. */
    SIGNAL("Signal"),
    /** Takes a value and returns a result. */
    UPDATE("Update"),
    /** Reads committed state. */
    QUERY("Query");

    private final String annotation;

    Kind(String annotation) {
      this.annotation = annotation;
    }

    /** The annotation's simple name. */
    public String annotation() {
      return annotation;
    }
  }
}
