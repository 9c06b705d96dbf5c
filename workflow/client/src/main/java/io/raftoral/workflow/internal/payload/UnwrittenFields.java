package io.raftoral.workflow.internal.payload;

import java.lang.reflect.Type;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.annotation.JsonSerialize;
import tools.jackson.databind.introspect.AnnotatedField;

/**
 * Finds fields that are never written as JSON, from declared types alone. This allows rejecting a
 * class at registration, or before a side effect runs. {@link LostState} checks actual values.
 */
public final class UnwrittenFields {
  /** Ends any advice to change a class, because the application may not own it. */
  public static final String LIBRARY_ADVICE =
      ". If the class belongs to a library, copy the values that you need into your own record instead";

  private static final int MAX_TYPES = 1_000;

  private UnwrittenFields() {}

  /** Describes such a field in the type or the classes that it contains; null if there is none. */
  public static @Nullable String find(Type root) {
    Deque<JavaType> pending = new ArrayDeque<>(List.of(Mappers.FORMAT_6.constructType(root)));
    Set<JavaType> seen = new HashSet<>();
    while (!pending.isEmpty() && seen.size() < MAX_TYPES) {
      JavaType type = pending.remove();
      Class<?> raw = type.getRawClass();
      if (!seen.add(type)) {
        continue;
      }
      if (type.hasContentType()) {
        pending.add(type.getContentType());
      } else if (!RoundTripCheck.isPlatform(raw)
          && !type.isThrowable()
          && Mappers.writesProperties(raw)) {
        BeanFields fields = BeanFields.of(type);
        for (AnnotatedField field : fields.unwritten()) {
          if (type.isConcrete() && !mayBeWrittenIndirectly(type, fields, field)) {
            return describe(field);
          }
        }
        fields.written().stream()
            .filter(property -> !property.getAccessor().hasAnnotation(JsonSerialize.class))
            .forEach(property -> pending.add(property.getPrimaryType()));
        BeanProperties.of(raw)
            .subtypes()
            .forEach(each -> pending.add(Mappers.FORMAT_6.constructType(each)));
      }
    }
    return null;
  }

  /** Whether an accessor with another name may carry the field's value. */
  private static boolean mayBeWrittenIndirectly(
      JavaType type, BeanFields fields, AnnotatedField field) {
    return fields.written().stream()
            .anyMatch(property ->
                !property.hasField()
                    && (property.couldDeserialize() || BeanFields.hasTypeOf(field, property)))
        || Mappers.FORMAT_6._serializationContext().introspectBeanDescription(type).findAnyGetter()
            != null;
  }

  static String describe(AnnotatedField field) {
    return name(field)
        + " is not written as JSON; add a public getter or @JsonProperty, or mark it transient or @JsonIgnore if it may be lost"
        + LIBRARY_ADVICE;
  }

  static String name(AnnotatedField field) {
    return "field \""
        + field.getName()
        + "\" of "
        + BeanProperties.nameOf(field.getDeclaringClass());
  }
}
