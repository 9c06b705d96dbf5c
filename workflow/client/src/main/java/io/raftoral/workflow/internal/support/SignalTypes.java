package io.raftoral.workflow.internal.support;

import java.lang.reflect.Type;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Declares the signals and updates of workflow code whose handlers are fixed for the whole lifetime
 * of every run.
 */
@FunctionalInterface
public interface SignalTypes {
  /**
   * Returns the type to which a signal's value is deserialized, or null if the code does not handle
   * that signal.
   */
  @Nullable Type signalType(String signal);

  /** Returns the value type of each handled signal, by name. */
  default Map<String, Type> signals() {
    return Map.of();
  }

  /** Returns the argument type of each handled update, by name. */
  default Map<String, Type> updates() {
    return Map.of();
  }
}
