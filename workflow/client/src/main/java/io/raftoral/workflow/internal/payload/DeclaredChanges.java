package io.raftoral.workflow.internal.payload;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.annotation.JsonSerialize;
import tools.jackson.databind.introspect.AnnotatedField;
import tools.jackson.databind.introspect.AnnotatedMember;
import tools.jackson.databind.introspect.AnnotatedMethod;
import tools.jackson.databind.introspect.BeanPropertyDefinition;

/**
 * Recognizes differences between a bean and its copy that its class asks for, which are not {@link
 * LostState}.
 */
final class DeclaredChanges {
  static final String MASK_ADVICE =
      "add @JsonProperty to the field, and rename the getter so that it does not start with \"get\" or \"is\"; the JSON then has the unaltered value";

  /** By field name, the code other than its getter that can observe a field; empty if none. */
  private static final ClassValue<Map<String, String>> OTHER_READERS =
      new ClassValue<>() {
        @Override
        protected Map<String, String> computeValue(Class<?> type) {
          return new ConcurrentHashMap<>();
        }
      };

  private DeclaredChanges() {}

  /** Whether a default value, a format or a normalizing getter explains why a field differs. */
  static boolean explain(AnnotatedField field, Object value, Object copy, boolean isEighth) {
    BeanPropertyDefinition property = propertyOf(field, copy);
    if (property == null) {
      return false;
    }
    Object before = field.getValue(value);
    Object after = field.getValue(copy);
    if (before == null && after != null && property.hasGetter()) {
      warnIfDefaultIsVisible(field, property.getGetter(), value);
    }
    if (before == null
        && (after instanceof Collection<?> elements && elements.isEmpty()
            || after instanceof Map<?, ?> map && map.isEmpty())) {
      return true;
    }
    // What was written must survive, or the value would change further with each round trip.
    Object json = jsonOf(property, value, isEighth);
    if (!Objects.equals(json, jsonOf(property, copy, isEighth))) {
      return false;
    }
    AnnotatedMember accessor = property.getAccessor();
    return before == null
        // @JsonInclude has omitted it.
        || json == null && !accessor.hasAnnotation(JsonUnwrapped.class)
        || accessor.hasAnnotation(JsonFormat.class)
        || accessor.hasAnnotation(JsonSerialize.class)
        || !(value instanceof Record)
            && property.hasGetter()
            && property.getGetter().getAnnotated().trySetAccessible()
            && Objects.deepEquals(accessor.getValue(value), accessor.getValue(copy))
            && otherReaders(field, accessor.getName()).isEmpty();
  }

  private static @Nullable Object jsonOf(
      BeanPropertyDefinition property, Object bean, boolean isEighth) {
    Object json = JsonTrees.parse(Payloads.bytes(Mappers.text(bean, isEighth)));
    return json instanceof Map<?, ?> properties ? properties.get(property.getName()) : json;
  }

  /** Whether a bean's getter returns something other than its field. */
  static boolean isMasked(AnnotatedField field, Object value) {
    BeanPropertyDefinition property = propertyOf(field, value);
    return !(value instanceof Record)
        && property != null
        && property.hasGetter()
        && property.getGetter().getRawType() == field.getRawType()
        && field.getAnnotated().trySetAccessible()
        && property.getGetter().getAnnotated().trySetAccessible()
        && !Objects.deepEquals(field.getValue(value), property.getGetter().getValue(value));
  }

  private static @Nullable BeanPropertyDefinition propertyOf(AnnotatedField field, Object bean) {
    return BeanFields.of(bean.getClass()).written().stream()
        .filter(each -> field.equals(each.getField()))
        .findFirst()
        .orElse(null);
  }

  private static void warnIfDefaultIsVisible(
      AnnotatedField field, AnnotatedMethod getter, Object value) {
    String readers = otherReaders(field, getter.getName());
    if (!readers.isEmpty()
        && getter.getAnnotated().trySetAccessible()
        && getter.getValue(value) != null) {
      String warning =
          UnwrittenFields.name(field)
              + " is null, but is read back from JSON as the default of "
              + getter.getName()
              + "(), which "
              + readers
              + " can observe. To keep the null, return the field unchanged, and apply the default in another method";
      ValueWarnings.once(warning, warning);
    }
  }

  private static String otherReaders(AnnotatedField field, String getter) {
    return OTHER_READERS
        .get(field.getDeclaringClass())
        .computeIfAbsent(
            field.getName(),
            name -> {
              Set<String> readers = FieldReaders.of(field.getAnnotated());
              return readers == null
                  ? "code that reads the field directly"
                  : readers.stream()
                      .filter(
                          each -> !List.of(getter, "equals", "hashCode", "toString").contains(each))
                      .sorted()
                      .map(each -> each + "()")
                      .collect(Collectors.joining(", "));
            });
  }
}
