package io.raftoral.workflow.internal.weave;

import io.raftoral.workflow.annotation.SideEffect;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.lang.reflect.Method;

/**
 * Validates the side effects of {@linkplain ClassWeaver woven} classes and cleans their stack
 * traces, for other packages.
 */
public final class Effects {
  private Effects() {}

  /**
   * Reads the annotations of all side effects of a woven class and its superclasses.
   *
   * @throws io.raftoral.workflow.ConfigurationException if one is invalid
   */
  public static void check(Class<?> woven) {
    for (Class<?> each = woven; each != null && each != Object.class; each = each.getSuperclass()) {
      for (Method method : each.getDeclaredMethods()) {
        if (method.isAnnotationPresent(SideEffect.class)) {
          try {
            var ignored =
                new EffectSite(MethodHandles.privateLookupIn(each, MethodHandles.lookup()), method);
          } catch (IllegalAccessException e) {
            throw new IllegalStateException("a woven class lets its weaver in", e);
          }
        }
      }
    }
  }

  /**
   * Replaces the names of {@link Twin} classes in the exception's stack trace with the original
   * names, and returns the exception.
   */
  public static Throwable cleaned(Throwable thrown) {
    return Traces.cleaned(thrown);
  }

  static Method method(ClassLoader loader, String owner, String name, String descriptor)
      throws ReflectiveOperationException {
    return Class.forName(owner, false, loader)
        .getDeclaredMethod(
            name, MethodType.fromMethodDescriptorString(descriptor, loader).parameterArray());
  }
}
