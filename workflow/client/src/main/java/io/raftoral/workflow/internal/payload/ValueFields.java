package io.raftoral.workflow.internal.payload;

import java.lang.annotation.Annotation;
import java.lang.reflect.InaccessibleObjectException;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The fields of a pure data class: a record, a Kotlin data class, or a bean with a getter and a
 * setter for each field.
 */
record ValueFields(List<Field> all) {
  private static final ClassValue<Optional<ValueFields>> CACHE =
      new ClassValue<>() {
        @Override
        protected Optional<ValueFields> computeValue(Class<?> type) {
          return Optional.ofNullable(read(type));
        }
      };

  record Field(java.lang.reflect.Field field) {
    @Nullable Object of(Object value) {
      try {
        return field.get(value);
      } catch (IllegalAccessException e) {
        throw new IllegalStateException(field + " was made accessible, and is not", e);
      }
    }
  }

  /** Returns a class's fields, or null if it is not a pure data class or is inaccessible. */
  static @Nullable ValueFields of(Class<?> type) {
    return CACHE.get(type).orElse(null);
  }

  private static @Nullable ValueFields read(Class<?> type) {
    if (RoundTripCheck.isPlatform(type) || mayCustomizeSerialization(type.getAnnotations())) {
      return null;
    }
    List<java.lang.reflect.Field> fields =
        Arrays.stream(type.getDeclaredFields())
            .filter(field ->
                !Modifier.isStatic(field.getModifiers())
                    && !Modifier.isTransient(field.getModifiers()))
            .toList();
    if (!(type.isRecord() || isDataClass(type) || isBean(type, fields))
        || fields.stream().anyMatch(field -> mayCustomizeSerialization(field.getAnnotations()))) {
      return null;
    }
    try {
      fields.forEach(field -> field.setAccessible(true));
    } catch (InaccessibleObjectException closed) {
      return null;
    }
    return new ValueFields(fields.stream().map(Field::new).toList());
  }

  /** Whether the annotations may customize serialization. */
  private static boolean mayCustomizeSerialization(Annotation[] annotations) {
    return Arrays.stream(annotations)
        .map(annotation -> annotation.annotationType().getName())
        .anyMatch(name ->
            name.contains(".jackson.")
                && !name.endsWith(".JsonProperty")
                && !name.endsWith(".JsonTypeInfo")
                && !name.endsWith(".JsonSubTypes"));
  }

  private static boolean isDataClass(Class<?> type) {
    return Modifier.isFinal(type.getModifiers())
        && Arrays.stream(type.getAnnotations())
            .anyMatch(each -> each.annotationType().getName().equals("kotlin.Metadata"))
        && hasMethod(type, "component1", 0);
  }

  private static boolean isBean(Class<?> type, List<java.lang.reflect.Field> fields) {
    return type.getSuperclass() == Object.class
        && !fields.isEmpty()
        && Arrays.stream(type.getDeclaredConstructors())
            .anyMatch(each -> each.getParameterCount() == 0)
        && fields.stream()
            .allMatch(field -> {
              String name =
                  Character.toUpperCase(field.getName().charAt(0)) + field.getName().substring(1);
              return hasMethod(type, "set" + name, 1)
                  && Stream.of("get", "is").anyMatch(verb -> hasMethod(type, verb + name, 0));
            });
  }

  private static boolean hasMethod(Class<?> type, String method, int parameters) {
    return Arrays.stream(type.getMethods())
        .anyMatch(each -> each.getName().equals(method) && each.getParameterCount() == parameters);
  }
}
