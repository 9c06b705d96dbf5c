package io.raftoral.workflow.internal.payload;

import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.lang.reflect.WildcardType;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.introspect.AnnotatedField;

/**
 * Warns about a value that is declared as {@code Object} and is read back as another class. It is
 * not rejected, because code that passes on free-form JSON relies on that conversion.
 */
final class UntypedValues {
  private UntypedValues() {}

  static void check(String what, Type type, @Nullable Object value) {
    Class<?> changed = changedClass(type, value);
    if (changed != null) {
      // The description names a run, so the type identifies the problem.
      warn(type.getTypeName(), what, changed);
    }
  }

  static void check(AnnotatedField field, @Nullable Object value) {
    Class<?> changed = changedClass(field.getAnnotated().getGenericType(), value);
    if (changed != null) {
      warn(UnwrittenFields.name(field), UnwrittenFields.name(field), changed);
    }
  }

  private static void warn(String declaration, String what, Class<?> changed) {
    ValueWarnings.once(
        declaration + changed,
        what
            + " holds a "
            + changed.getTypeName()
            + " where Object is declared, so it is read back as a plain map, list, string or number of another class; declare its actual class, or a sealed type");
  }

  private static @Nullable Class<?> changedClass(Type type, @Nullable Object value) {
    if (type instanceof Payloads.Parts parts && value instanceof Object[] values) {
      Class<?> changed = null;
      for (int i = 0; changed == null && i < values.length; i++) {
        changed = changedClass(parts.types().get(i), values[i]);
      }
      return changed;
    }
    if (value instanceof Map<?, ?> map && hasUntypedKeys(type)) {
      for (Object key : map.keySet()) {
        if (key != null && !(key instanceof String)) {
          return key.getClass();
        }
      }
    }
    if (value == null || !isUntyped(type)) {
      return null;
    }
    if (type == Object.class && !(value instanceof List || value instanceof Map)) {
      return keepsItsClass(value) ? null : value.getClass();
    }
    Type content = Objects.requireNonNullElse(contentType(type), Object.class);
    Collection<?> elements = LostState.elements(value);
    for (Object element : elements == null ? List.of() : elements) {
      Class<?> changed = changedClass(content, element);
      if (changed != null) {
        return changed;
      }
    }
    return null;
  }

  private static boolean hasUntypedKeys(Type type) {
    return type == Object.class
        || type instanceof ParameterizedType generic
            && generic.getActualTypeArguments().length == 2
            && generic.getActualTypeArguments()[0] == Object.class;
  }

  private static boolean keepsItsClass(Object value) {
    return value instanceof String
        || value instanceof Boolean
        || value instanceof Integer
        || value instanceof Double
        || value instanceof BigDecimal
        || value instanceof Long number && number.longValue() != number.intValue()
        || value instanceof BigInteger big && big.bitLength() >= Long.SIZE;
  }

  private static boolean isUntyped(@Nullable Type type) {
    return type == Object.class || type != null && isUntyped(contentType(type));
  }

  private static @Nullable Type contentType(Type type) {
    if (type instanceof ParameterizedType generic) {
      Type[] arguments = generic.getActualTypeArguments();
      Type last = arguments.length == 0 ? null : arguments[arguments.length - 1];
      return last instanceof WildcardType wildcard ? wildcard.getUpperBounds()[0] : last;
    }
    return type instanceof Class<?> plain ? plain.getComponentType() : null;
  }
}
