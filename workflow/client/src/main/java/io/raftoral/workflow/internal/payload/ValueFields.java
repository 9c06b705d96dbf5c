package io.raftoral.workflow.internal.payload;

import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.InaccessibleObjectException;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.introspect.AnnotatedField;

/**
 * The fields of a pure data class: a record, a Kotlin data class, a bean with a getter and a setter
 * for each field, or a class with its own {@code equals}. Fields that JSON ignores are left out.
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
    if (RoundTripCheck.isPlatform(type)) {
      return null;
    }
    // Journals have hashes of all fields of a plain class, even of those whose getter is ignored.
    List<java.lang.reflect.Field> fields = declared(type);
    boolean hasComponents = type.isRecord() || isDataClass(type);
    if (isCustomized(type)
        || !(hasComponents || (type.getSuperclass() == Object.class && isBean(type, fields)))) {
      BeanFields json = BeanFields.of(type);
      fields = new ArrayList<>(json.state().stream().map(AnnotatedField::getAnnotated).toList());
      if (!hasComponents && !isBean(type, fields)) {
        // A service may have getters too, but only a value has an equals method.
        if (!overridesEquals(type)) {
          return null;
        }
        fields.removeAll(json.unwritten().stream().map(AnnotatedField::getAnnotated).toList());
      }
      if (fields.isEmpty()) {
        return null;
      }
    }
    try {
      fields.forEach(field -> field.setAccessible(true));
    } catch (InaccessibleObjectException closed) {
      return null;
    }
    return new ValueFields(fields.stream().map(Field::new).toList());
  }

  private static List<java.lang.reflect.Field> declared(Class<?> type) {
    return Arrays.stream(type.getDeclaredFields())
        .filter(field ->
            !Modifier.isStatic(field.getModifiers()) && !Modifier.isTransient(field.getModifiers()))
        .toList();
  }

  /** Whether annotations of the class or its fields may customize serialization. */
  static boolean isCustomized(Class<?> type) {
    return Stream.<AnnotatedElement>concat(Stream.of(type), declared(type).stream())
        .flatMap(element -> Arrays.stream(element.getAnnotations()))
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
    return !fields.isEmpty()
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

  private static boolean overridesEquals(Class<?> type) {
    return Arrays.stream(type.getMethods())
        .anyMatch(
            each -> each.getName().equals("equals") && each.getDeclaringClass() != Object.class);
  }

  private static boolean hasMethod(Class<?> type, String method, int parameters) {
    return Arrays.stream(type.getMethods())
        .anyMatch(each -> each.getName().equals(method) && each.getParameterCount() == parameters);
  }
}
