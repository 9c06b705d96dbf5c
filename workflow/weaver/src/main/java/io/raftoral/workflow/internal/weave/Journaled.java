package io.raftoral.workflow.internal.weave;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Records the field assignments of a {@link Woven} workflow object in its run's journal. */
public interface Journaled {
  /**
   * Makes a checkpoint of an assignment, before the field has the value.
   *
   * @param variable the name of the variable
   * @param type of the field, boxed
   * @param present the field's value until now
   * @param assigned the value that it gets when this returns
   */
  void assign(String variable, Class<?> type, @Nullable Object present, @Nullable Object assigned);

  /** Called when one of the object's side effects starts executing in this process. */
  default void effectBegins() {}

  /** Whether a side effect has executed here. Threads that it started may still be running. */
  default boolean hadEffects() {
    return true;
  }

  /** Hashes a value, except for the constructor arguments, which other runs may change. */
  default long hash(@Nullable Object value) {
    return MutableState.hash(value);
  }

  /** Hashes the mutable objects in the workflow's own fields, by field name. */
  default Map<String, Long> hashFields() {
    return Map.of();
  }
}
