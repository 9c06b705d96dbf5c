package io.raftoral.workflow.internal.payload;

import com.fasterxml.jackson.annotation.JsonBackReference;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreType;
import java.lang.invoke.MethodType;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.introspect.AnnotatedClass;
import tools.jackson.databind.introspect.AnnotatedField;
import tools.jackson.databind.introspect.BeanPropertyDefinition;

/**
 * Relates the fields of a class to the JSON properties that are written for it.
 *
 * @param state the fields that must survive a round trip, including inherited ones
 * @param written the properties in the JSON
 * @param unwritten the fields of the state that have no property of their name
 */
record BeanFields(
    List<AnnotatedField> state,
    List<BeanPropertyDefinition> written,
    List<AnnotatedField> unwritten) {
  private static final ClassValue<BeanFields> CACHE =
      new ClassValue<>() {
        @Override
        protected BeanFields computeValue(Class<?> type) {
          return of(Mappers.FORMAT_6.constructType(type));
        }
      };

  static BeanFields of(Class<?> type) {
    return CACHE.get(type);
  }

  /** Introspects a type, with its type arguments applied to the fields. */
  static BeanFields of(JavaType type) {
    try {
      return introspect(type);
    } catch (JacksonException | IllegalArgumentException notABean) {
      // It has a custom serializer or is only read. Otherwise writing it fails with this reason.
      return new BeanFields(List.of(), List.of(), List.of());
    }
  }

  private static BeanFields introspect(JavaType type) {
    SerializationContext context = Mappers.FORMAT_6._serializationContext();
    BeanDescription bean = context.introspectBeanDescription(type);
    Set<String> ignored =
        new HashSet<>(
            context
                .getAnnotationIntrospector()
                .findPropertyIgnoralByName(context.getConfig(), bean.getClassInfo())
                .findIgnoredForSerialization());
    List<BeanPropertyDefinition> written = new ArrayList<>();
    for (BeanPropertyDefinition property : bean.findProperties()) {
      if (ignored.contains(property.getName())) {
        ignored.add(property.getInternalName());
      } else if (property.couldSerialize()) {
        written.add(property);
      }
    }
    // Only the description for reading knows which accessors have @JsonIgnore.
    BeanDescription reading =
        Mappers.FORMAT_6._deserializationContext().introspectBeanDescription(type);
    reading.findProperties();
    ignored.addAll(reading.getIgnoredPropertyNames());

    List<AnnotatedField> state = new ArrayList<>();
    List<AnnotatedField> unwritten = new ArrayList<>();
    for (AnnotatedField field : allFields(bean.getClassInfo())) {
      boolean isWritten = written.stream().anyMatch(property -> field.equals(property.getField()));
      if (isState(field) && (isWritten || !ignored.contains(field.getName()))) {
        state.add(field);
        if (!isWritten) {
          unwritten.add(field);
        }
      }
    }
    return new BeanFields(state, written, unwritten);
  }

  /** Includes the fields that a subclass hides, which Jackson omits. */
  private static List<AnnotatedField> allFields(AnnotatedClass type) {
    Map<Field, AnnotatedField> known = new HashMap<>();
    type.fields().forEach(field -> known.put(field.getAnnotated(), field));
    List<AnnotatedField> all = new ArrayList<>();
    for (Class<?> each = type.getRawType();
        each != null && !RoundTripCheck.isPlatform(each);
        each = each.getSuperclass()) {
      for (Field field : each.getDeclaredFields()) {
        all.add(known.getOrDefault(field, new AnnotatedField(type, field, null)));
      }
    }
    all.sort(Comparator.comparing(AnnotatedField::getName));
    return all;
  }

  private static boolean isState(AnnotatedField field) {
    // Compilers and proxies put a dollar sign in the names of their fields.
    return !field.isStatic()
        && !field.isTransient()
        && field.getName().indexOf('$') < 0
        && !field.getAnnotated().isSynthetic()
        && !field.hasAnnotation(JsonIgnore.class)
        && !field.hasAnnotation(JsonBackReference.class)
        && !field.getRawType().isAnnotationPresent(JsonIgnoreType.class);
  }

  /** Returns the field of a property's name, or else the unwritten fields that it may return. */
  List<AnnotatedField> candidatesFor(BeanPropertyDefinition property) {
    return property.hasField()
        ? state.stream().filter(property.getField()::equals).toList()
        : unwritten.stream().filter(field -> hasTypeOf(field, property)).toList();
  }

  /** Whether a property may be a field's value, or a copy, view or {@code Optional} of it. */
  static boolean hasTypeOf(AnnotatedField field, BeanPropertyDefinition property) {
    JavaType type = property.getPrimaryType();
    return type.isContainerType() && field.getType().isContainerType()
        ? type.isMapLikeType() == field.getType().isMapLikeType()
            && boxed(type.getContentType())
                .isAssignableFrom(boxed(field.getType().getContentType()))
        : boxed(type).isAssignableFrom(boxed(field.getType()));
  }

  private static Class<?> boxed(JavaType type) {
    JavaType content = type.isReferenceType() ? type.getContentType() : type;
    return MethodType.methodType(content.getRawClass()).wrap().returnType();
  }
}
