package io.raftoral.workflow.internal.bytecode;

import java.lang.reflect.Method;
import java.lang.reflect.Type;
import java.util.Map;

/**
 * Exposes the handlers, replicated fields and side effects that an annotated workflow class
 * declares. A run's stored values are matched to the code by these names.
 */
public interface DeclaredNames {
  /** The key of the entry method in {@link #methods}. */
  String ENTRY = "";

  /** The entry method, and the handler of each signal and update by name. */
  Map<String, Method> methods();

  /** The types of the replicated fields, by variable name. */
  Map<String, Type> variables();

  /** The name of each side effect method. */
  Map<Method, String> effects();
}
