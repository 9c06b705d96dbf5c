package io.raftoral.workflow.base;

/**
 * Holds the scoped value for {@link InheritedVariables}. That class must also load on Java 21,
 * where {@link ScopedValue} is only a preview API.
 */
final class InheritedScope {
  private static final ScopedValue<InheritedVariables> CURRENT = ScopedValue.newInstance();

  private InheritedScope() {}

  static boolean isBound() {
    return CURRENT.isBound();
  }

  static InheritedVariables get() {
    return CURRENT.get();
  }

  static void run(InheritedVariables snapshot, Runnable body) {
    ScopedValue.where(CURRENT, snapshot).run(body);
  }
}
