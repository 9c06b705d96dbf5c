package io.raftoral.workflow.bytecode;

import java.lang.reflect.Method;
import java.lang.reflect.Type;
import java.util.Map;
import java.util.Set;

/** The code of a workflow class, whose stored values depend on the names that it declares. */
public interface DeclaredNames {
  /** The key of the entry method in {@link #methods}. */
  String ENTRY = "";

  /** The entry method, and the handler of each signal and update by name. */
  Map<String, Method> methods();

  /** The types of the replicated fields, by variable name. */
  Map<String, Type> variables();

  /** The names of the side effects that return nothing. */
  Set<String> voidEffects();
}
