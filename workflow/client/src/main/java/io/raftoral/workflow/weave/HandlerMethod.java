package io.raftoral.workflow.weave;

import org.jspecify.annotations.Nullable;

/**
 * A signal, update or query method.
 *
 * @param kind its annotation
 * @param name the name that clients use
 * @param validator an update's validator, or null
 */
public record HandlerMethod(
    Kind kind, String name, WorkflowShape.Method method, WorkflowShape.@Nullable Method validator) {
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
