package io.raftoral.agents;

import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;

/**
 * Makes shallow copies of library objects with some fields replaced. The original object is never
 * modified.
 */
final class FieldCopies {
  private FieldCopies() {}

  /** Computes the new value of a field. */
  @FunctionalInterface
  interface Change {
    Object apply(Object value) throws ReflectiveOperationException;
  }

  /** Returns a copy in which one field, which must not be null, is replaced. */
  static Object with(Object original, String name, Change change)
      throws ReflectiveOperationException {
    Field field =
        fields(original.getClass()).stream()
            .filter(each -> each.getName().equals(name))
            .findFirst()
            .orElseThrow(
                () -> new NoSuchFieldException(original.getClass().getName() + "." + name));
    return copy(original, Map.of(field, change.apply(open(field).get(original))));
  }

  /** Creates the copy as serialization libraries do, without calling a constructor of its class. */
  static Object copy(Object original, Map<Field, Object> changes)
      throws ReflectiveOperationException {
    Class<?> factory = Class.forName("sun.reflect.ReflectionFactory");
    Constructor<?> constructor =
        (Constructor<?>)
            factory
                .getMethod("newConstructorForSerialization", Class.class, Constructor.class)
                .invoke(
                    factory.getMethod("getReflectionFactory").invoke(null),
                    original.getClass(),
                    Object.class.getConstructor());
    Object copy = constructor.newInstance();
    for (Field field : fields(original.getClass())) {
      open(field).set(copy, changes.containsKey(field) ? changes.get(field) : field.get(original));
    }
    return copy;
  }

  /** Makes a field accessible and returns it. */
  static Field open(Field field) throws IllegalAccessException {
    if (!field.trySetAccessible()) {
      throw new IllegalAccessException(field + " is in a module that is not open");
    }
    return field;
  }

  /** Returns the instance fields of a class, including inherited ones. */
  static List<Field> fields(Class<?> concreteClass) {
    List<Field> fields = new ArrayList<>();
    for (Class<?> type = concreteClass; type != null; type = type.getSuperclass()) {
      Arrays.stream(type.getDeclaredFields())
          .filter(each -> !Modifier.isStatic(each.getModifiers()))
          .forEach(fields::add);
    }
    return fields;
  }
}
