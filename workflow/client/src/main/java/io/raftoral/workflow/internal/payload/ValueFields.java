package io.raftoral.workflow.internal.payload;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonValue;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.InaccessibleObjectException;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The fields of a pure data class: a record, a Kotlin data class, a bean, or the visible fields of
 * a class that has {@code equals} or is annotated for Jackson.
 */
record ValueFields(List<Field> all) {
  /** A hidden field of another type marks a service. Primitives count as {@code java.lang}. */
  private static final Set<String> DATA_PACKAGES =
      Set.of("java.lang", "java.math", "java.time", "java.util");

  private static final ClassValue<Optional<ValueFields>> CACHE =
      new ClassValue<>() {
        @Override
        protected Optional<ValueFields> computeValue(Class<?> type) {
          try {
            return Optional.ofNullable(read(type));
          } catch (InaccessibleObjectException
              | TypeNotPresentException
              | LinkageError unreadable) {
            // A library's class may mention an optional dependency that is absent.
            return Optional.empty();
          }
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
    boolean isCustomized = isCustomized(type);
    List<java.lang.reflect.Field> fields = new ArrayList<>(declared(type));
    if (!type.isRecord() && !isDataClass(type)) {
      for (Class<?> parent = type.getSuperclass();
          parent != null && !RoundTripCheck.isPlatform(parent);
          parent = parent.getSuperclass()) {
        fields.addAll(declared(parent));
        isCustomized |= isCustomized(parent);
      }
      // Other fields may be caches, which differ between nodes.
      List<java.lang.reflect.Field> hidden =
          fields.stream()
              .filter(field -> !isWritable(type, field) && !isFixed(type, field))
              .toList();
      fields.removeAll(hidden);
      boolean isBean =
          hidden.stream()
                  .allMatch(field -> DATA_PACKAGES.contains(field.getType().getPackageName()))
              && fields.stream().anyMatch(field -> isWritable(type, field))
              && Arrays.stream(type.getDeclaredConstructors())
                  .anyMatch(each -> each.getParameterCount() == 0);
      if (fields.isEmpty() || !(isBean || isCustomized || declaresValue(type))) {
        return null;
      }
      fields.removeIf(field -> !isWritable(type, field) && isIgnored(type, field));
    }
    // Journals have hashes of all fields of other records and beans, even with an ignored getter.
    if (isCustomized) {
      fields.removeIf(field -> isIgnored(type, field));
    }
    fields.forEach(field -> field.setAccessible(true));
    return new ValueFields(fields.stream().map(Field::new).toList());
  }

  private static List<java.lang.reflect.Field> declared(Class<?> type) {
    return Arrays.stream(type.getDeclaredFields())
        .filter(field ->
            !Modifier.isStatic(field.getModifiers()) && !Modifier.isTransient(field.getModifiers()))
        .toList();
  }

  private static boolean isIgnored(Class<?> type, java.lang.reflect.Field field) {
    return BeanFields.of(type).state().stream()
        .noneMatch(each -> field.equals(each.getAnnotated()));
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

  private static boolean isWritable(Class<?> type, java.lang.reflect.Field field) {
    return (field.getModifiers() & (Modifier.PUBLIC | Modifier.FINAL)) == Modifier.PUBLIC
        || Stream.of(field.getName(), field.getName().replaceFirst("^is(?=[A-Z])", ""))
            .map(ValueFields::capitalized)
            .anyMatch(name -> hasMethod(type, "set" + name, 1) && hasGetter(type, name));
  }

  private static boolean isFixed(Class<?> type, java.lang.reflect.Field field) {
    String name = field.getName();
    return Modifier.isFinal(field.getModifiers())
        && !name.equals("hashCode")
        && (Modifier.isPublic(field.getModifiers())
            || field.isAnnotationPresent(JsonValue.class)
            || field.isAnnotationPresent(JsonProperty.class)
            || hasGetter(type, capitalized(name))
            || Arrays.stream(type.getDeclaredMethods())
                .anyMatch(each -> each.getName().equals(name) && each.getParameterCount() == 0));
  }

  /** A service may have getters too, but has no {@code equals} and is not read from JSON. */
  private static boolean declaresValue(Class<?> type) {
    return Arrays.stream(type.getMethods())
            .anyMatch(
                each -> each.getName().equals("equals") && each.getDeclaringClass() != Object.class)
        || Stream.of(type.getDeclaredConstructors(), type.getDeclaredMethods())
            .flatMap(Arrays::stream)
            .anyMatch(each -> each.isAnnotationPresent(JsonCreator.class));
  }

  private static String capitalized(String name) {
    return Character.toUpperCase(name.charAt(0)) + name.substring(1);
  }

  private static boolean hasGetter(Class<?> type, String name) {
    return hasMethod(type, "get" + name, 0) || hasMethod(type, "is" + name, 0);
  }

  private static boolean hasMethod(Class<?> type, String method, int parameters) {
    return Arrays.stream(type.getMethods())
        .anyMatch(each -> each.getName().equals(method) && each.getParameterCount() == parameters);
  }
}
