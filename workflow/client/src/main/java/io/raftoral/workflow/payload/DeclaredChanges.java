package io.raftoral.workflow.payload;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.raftoral.workflow.base.JavaRelease;
import io.raftoral.workflow.bytecode.FieldReaders;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.annotation.JsonSerialize;
import tools.jackson.databind.introspect.AnnotatedField;
import tools.jackson.databind.introspect.AnnotatedMember;
import tools.jackson.databind.introspect.BeanPropertyDefinition;

/**
 * Recognizes differences between a bean and its copy that its class asks for, which are not {@link
 * LostState}.
 */
final class DeclaredChanges {
  /** By field name, whether only the getter reveals the field's value. */
  private static final ClassValue<Map<String, Boolean>> ENCAPSULATED =
      new ClassValue<>() {
        @Override
        protected Map<String, Boolean> computeValue(Class<?> type) {
          return new ConcurrentHashMap<>();
        }
      };

  private DeclaredChanges() {}

  /** Whether a default value, a format or a normalizing getter explains why a field differs. */
  static boolean explain(AnnotatedField field, Object value, Object copy) {
    BeanPropertyDefinition property =
        BeanFields.of(copy.getClass()).written().stream()
            .filter(each -> field.equals(each.getField()))
            .findFirst()
            .orElse(null);
    if (property == null) {
      return false;
    }
    Object before = field.getValue(value);
    Object after = field.getValue(copy);
    if (before == null
        && (after instanceof Collection<?> elements && elements.isEmpty()
            || after instanceof Map<?, ?> map && map.isEmpty())) {
      return true;
    }
    // What was written must survive, or the value would change further with each round trip.
    Object json = jsonOf(property, value);
    if (!Objects.equals(json, jsonOf(property, copy))) {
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
            && isEncapsulated(field, accessor.getName());
  }

  private static @Nullable Object jsonOf(BeanPropertyDefinition property, Object bean) {
    Object json = JsonTrees.parse(Payloads.bytes(Mappers.text(bean)));
    return json instanceof Map<?, ?> properties ? properties.get(property.getName()) : json;
  }

  private static boolean isEncapsulated(AnnotatedField field, String getter) {
    return JavaRelease.RUNS_NODES
        && ENCAPSULATED
            .get(field.getDeclaringClass())
            .computeIfAbsent(
                field.getName(),
                name -> {
                  Set<String> readers = FieldReaders.of(field.getAnnotated());
                  return readers != null
                      && List.of(getter, "equals", "hashCode", "toString").containsAll(readers);
                });
  }
}
