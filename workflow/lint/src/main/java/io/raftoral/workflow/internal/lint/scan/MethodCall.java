package io.raftoral.workflow.internal.lint.scan;

import io.raftoral.workflow.internal.bytecode.SourceNames;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A call: what is called, and what is known of its receiver and arguments.
 *
 * @param receiver null for a static method
 */
record MethodCall(
    String owner, String name, String descriptor, @Nullable Value receiver, List<Value> arguments) {
  Value argument(int index) {
    return index < arguments.size() ? arguments.get(index) : Value.ANY;
  }

  Value last() {
    return arguments.isEmpty() ? Value.ANY : arguments.getLast();
  }

  /** The descriptor of what it returns. */
  String returned() {
    return descriptor.substring(descriptor.indexOf(')') + 1);
  }

  boolean isOf(String type, String method) {
    return owner.equals(type) && name.equals(method);
  }

  String shown() {
    return SourceNames.call(owner, name);
  }

  /** A class's simple name. */
  static String shown(String owner) {
    return SourceNames.type(owner);
  }
}
