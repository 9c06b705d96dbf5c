package io.raftoral.workflow.internal.payload;

import java.lang.reflect.Modifier;
import java.util.Collection;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.introspect.AnnotatedField;

/**
 * Warns when JSON overrides a field that only a constructor assigns. A caller could forge a total
 * in that way, but ignoring the JSON would lose a generated ID .
 */
final class ComputedFields {
  private ComputedFields() {}

  /**
   * Whether a value from JSON replaces a different one that the constructor computed.
   *
   * @param hasArguments whether the constructor received other properties
   */
  static boolean overrides(@Nullable Object value, @Nullable Object initial, boolean hasArguments) {
    return !isPlaceholder(initial, hasArguments) && !Objects.deepEquals(initial, value);
  }

  static void warn(AnnotatedField field) {
    if (Modifier.isFinal(field.getModifiers())) {
      String warning =
          "JSON overrides the value that the constructor computed for "
              + UnwrittenFields.name(field)
              + ". If callers must not choose it, compute it in its getter and remove the field."
              + " For a generated ID or time, this is intended (docs/values.md#computed-fields)";
      ValueWarnings.once(warning, warning);
    }
  }

  /** Whether a constructor has evidently left it to the JSON to supply the value. */
  private static boolean isPlaceholder(@Nullable Object value, boolean hasArguments) {
    return switch (value) {
      case Collection<?> elements -> !hasArguments || elements.isEmpty();
      case Map<?, ?> entries -> !hasArguments || entries.isEmpty();
      case Number number -> !hasArguments && number.doubleValue() == 0;
      case String text -> !hasArguments && text.isEmpty();
      case null, default -> !hasArguments || value instanceof UUID;
    };
  }
}
