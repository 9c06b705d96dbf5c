package io.raftoral.workflow.internal.payload;

import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.deser.DeserializationProblemHandler;

/**
 * Handles enums that override {@code toString()}. Release 0.1.0 writes that string. Newer formats
 * write the name, because the strings can be ambiguous and can change. An unambiguous string is
 * still accepted when reading.
 */
final class EnumTexts extends DeserializationProblemHandler {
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
