package io.raftoral.spring.boot;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.function.Supplier;

/**
 * Stands for an object that does not exist yet, or is replaced by another one: a node starts when all beans are there, and may
 * start again.
 */
final class Later {
  private Later() {}

  /** Passes each call on to what {@code target} gives at that moment; is never closed itself. */
  @SuppressWarnings("ReferenceEquality") // a stand-in equals itself alone
  static <T> T of(Class<T> type, Supplier<T> target) {
    Object proxy =
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (self, method, arguments) ->
                switch (method.getName()) {
                  case "equals" -> self == arguments[0];
                  case "hashCode" -> System.identityHashCode(self);
                  case "toString" -> type.getSimpleName() + " of this application";
                  case "close" -> null;
                  default -> {
                    try {
                      yield method.invoke(target.get(), arguments);
                    } catch (InvocationTargetException e) {
                      throw e.getCause();
                    }
                  }
                });
    return type.cast(proxy);
  }
}
