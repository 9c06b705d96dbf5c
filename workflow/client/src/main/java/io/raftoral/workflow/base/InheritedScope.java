package io.raftoral.workflow.base;

/** Holds the scoped value for {@link InheritedVariables}, which must also load on Java 21. */
final class InheritedScope {
  private static final ScopedValue<InheritedVariables> CURRENT = ScopedValue.newInstance();

  private InheritedScope() {}

  static boolean isBound() {
    return CURRENT.isBound();
  }

  static InheritedVariables get() {
    return CURRENT.get();
  }

  static void run(InheritedVariables seen, Runnable body) {
    ScopedValue.where(CURRENT, seen).run(body);
  }
}
