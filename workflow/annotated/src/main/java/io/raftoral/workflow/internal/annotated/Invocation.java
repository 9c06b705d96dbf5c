package io.raftoral.workflow.internal.annotated;

import io.raftoral.workflow.internal.weave.Effects;
import java.lang.reflect.InvocationTargetException;
import org.jspecify.annotations.Nullable;

/** Makes reflective calls, and unwraps the exceptions that they throw. */
final class Invocation {
  private Invocation() {}

  /** A call by reflection. */
  @FunctionalInterface
  interface Reflective<T extends @Nullable Object> {
    T call() throws ReflectiveOperationException;
  }

  /**
   * Makes the call, and rethrows the target method's exception. Its stack trace names the
   * application's original classes instead of their woven copies.
   */
  static <T extends @Nullable Object> T call(Reflective<T> call) throws Exception {
    try {
      return call.call();
    } catch (InvocationTargetException e) {
      switch (Effects.cleaned(e.getCause() == null ? e : e.getCause())) {
        case Exception exception -> throw exception;
        case Error error -> throw error;
        default -> throw e;
      }
    }
  }

  /** Like {@link #call}, but throws checked exceptions without declaring them. */
  static <T extends @Nullable Object> T callQuietly(Reflective<T> call) {
    try {
      return call(call);
    } catch (Exception e) {
      throw Invocation.<RuntimeException>sneakyThrow(e);
    }
  }

  @SuppressWarnings({
    "unchecked",
    "TypeParameterUnusedInFormals"
  }) // hides a checked exception from the compiler
  private static <E extends Exception> E sneakyThrow(Exception e) throws E {
    throw (E) e;
  }
}
