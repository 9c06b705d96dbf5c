package io.raftoral.spring.boot;

import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.internal.metrics.MetricsSource;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.function.Supplier;

/**
 * Creates proxies for objects that are created later or replaced. The node starts after all beans
 * exist, and can be restarted.
 */
final class LazyProxy {
  private LazyProxy() {}

  /** Returns a proxy that delegates each call to the current target, and ignores {@code close}. */
  @SuppressWarnings("ReferenceEquality") // proxies are compared by identity
  static <T> T of(Class<T> type, Supplier<T> target) {
    Object proxy =
        Proxy.newProxyInstance(
            type.getClassLoader(),

            // RaftoralMetrics needs the second interface.
            type == RaftoralNode.class
                ? new Class<?>[] {type, MetricsSource.class}
                : new Class<?>[] {type},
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
