package io.raftoral.workflow.internal.payload;

import java.lang.reflect.AccessibleObject;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.introspect.AnnotatedMember;
import tools.jackson.databind.introspect.BeanPropertyDefinition;

/** Encodes an exception's bean properties, which older clients and export consumers read. */
final class ExceptionGetters {
  private ExceptionGetters() {}

  /** Returns the properties other than those of {@link Throwable}. */
  static List<BeanPropertyDefinition> properties(Class<?> type) {
    return BeanFields.of(type).written().stream()
        .filter(each -> !ExceptionValues.RESERVED.contains(each.getName()))
        .toList();
  }

  /**
   * Returns the JSON of each property that can be written, by name.
   *
   * @param isStackless whether releases before 0.7.0 could write the exception. If not, large
   *     values are omitted, and getters of resources such as a response stream are not called
   */
  static Map<String, String> of(Throwable value, boolean isStackless, Set<String> ignored) {
    Map<String, String> written = new TreeMap<>();
    int remaining = isStackless ? Integer.MAX_VALUE : ExceptionFields.MAX_CHARS;
    for (BeanPropertyDefinition property : properties(value.getClass())) {
      String json =
          ignored.contains(property.getName()) ? null : encode(property, value, isStackless);
      if (json != null && json.length() <= remaining) {
        written.put(property.getName(), json);
        remaining -= json.length();
      }
    }
    return written;
  }

  /** Whether the getters return the values that a JSON object has for them. */
  static boolean match(Throwable value, Map<String, Object> stored) {
    return properties(value.getClass()).stream()
        .filter(each -> stored.containsKey(each.getName()))
        .allMatch(each -> {
          String json = encode(each, value, true);
          return json != null
              && JsonTrees.parse(Payloads.bytes(json)).equals(stored.get(each.getName()));
        });
  }

  private static @Nullable String encode(
      BeanPropertyDefinition property, Throwable value, boolean anyType) {
    try {
      AnnotatedMember accessor = property.getAccessor();
      JavaType type = accessor.getType();
      if (!(anyType || ExceptionFields.isValue(type.getRawClass()))
          || !((AccessibleObject) accessor.getMember()).trySetAccessible()) {
        return null;
      }
      return (type.hasContentType() ? Mappers.FORMAT_6.writerFor(type) : Mappers.FORMAT_6.writer())
          .writeValueAsString(accessor.getValue(value));
    } catch (RuntimeException | LinkageError | StackOverflowError unwritable) {
      // No release could write this property.
      return null;
    }
  }
}
