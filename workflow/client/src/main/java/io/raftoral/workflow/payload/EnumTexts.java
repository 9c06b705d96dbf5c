package io.raftoral.workflow.payload;

import java.lang.reflect.GenericArrayType;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.lang.reflect.WildcardType;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.deser.DeserializationProblemHandler;

/**
 * Handles enums that override {@code toString()}. Release 0.1.0 writes that string. Newer formats
 * write the name, because the strings can be ambiguous and can change. An unambiguous string is
 * still accepted when reading.
 */
final class EnumTexts extends DeserializationProblemHandler {
  private static final Map<Type, Boolean> OCCURRENCE_CACHE = new ConcurrentHashMap<>();

  @Override
  public @Nullable Object handleWeirdStringValue(
      DeserializationContext context, Class<?> target, String text, String problem) {
    Object constant = constant(target, text);
    return constant == null ? NOT_HANDLED : constant;
  }

  @Override
  public @Nullable Object handleWeirdKey(
      DeserializationContext context, Class<?> target, String text, String problem) {
    Object constant = constant(target, text);
    return constant == null ? NOT_HANDLED : constant;
  }

  /** The only constant that has this name or text; null if none or several do. */
  private static @Nullable Object constant(Class<?> type, String text) {
    if (!type.isEnum()) {
      return null;
    }
    Object found = null;
    for (Object constant : type.getEnumConstants()) {
      if (((Enum<?>) constant).name().equals(text)) {
        return constant;
      }
      if (constant.toString().equals(text)) {
        if (found != null) {
          return null;
        }
        found = constant;
      }
    }
    return found;
  }

  /** Whether values of a type may hold a constant whose {@code toString()} is not its name. */
  static boolean mayOccurIn(Type type) {
    return OCCURRENCE_CACHE.computeIfAbsent(type, any -> occurs(any, new HashSet<>()));
  }

  private static boolean occurs(Type type, Set<Type> seen) {
    if (!seen.add(type)) {
      return false;
    }
    return switch (type) {
      case ParameterizedType generic ->
          occurs(generic.getRawType(), seen)
              || Arrays.stream(generic.getActualTypeArguments())
                  .anyMatch(each -> occurs(each, seen));
      case GenericArrayType array -> occurs(array.getGenericComponentType(), seen);
      case WildcardType wildcard -> occurs(wildcard.getUpperBounds()[0], seen);
      case Class<?> plain when plain.isEnum() ->
          Arrays.stream(plain.getEnumConstants())
              .anyMatch(each -> !((Enum<?>) each).name().equals(each.toString()));
      case Class<?> plain when plain.isArray() -> occurs(plain.getComponentType(), seen);
      case Class<?> plain when plain.isPrimitive() || plain.getName().startsWith("java.") -> false;
      case Class<?> plain ->
          Arrays.stream(plain.getDeclaredFields())
                  .filter(field -> !Modifier.isStatic(field.getModifiers()))
                  .anyMatch(field -> occurs(field.getGenericType(), seen))
              || plain.getSuperclass() != null && occurs(plain.getSuperclass(), seen)
              || plain.isSealed()
                  && Arrays.stream(plain.getPermittedSubclasses())
                      .anyMatch(each -> occurs(each, seen));
      default -> false;
    };
  }

  /**
   * Whether each string identifies its constant, whether it is read as a name or as {@code
   * toString()}.
   */
  static boolean areClear(Enum<?>[] constants) {
    Set<String> names = new HashSet<>();
    Set<String> texts = new HashSet<>();
    for (Enum<?> constant : constants) {
      names.add(constant.name());
    }
    for (Enum<?> constant : constants) {
      String text = String.valueOf(constant);
      boolean isNameOfAnother = !text.equals(constant.name()) && names.contains(text);
      if (isNameOfAnother || !text.strip().equals(text) || text.isEmpty() || !texts.add(text)) {
        return false;
      }
    }
    return true;
  }
}
