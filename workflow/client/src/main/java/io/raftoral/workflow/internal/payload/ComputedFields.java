package io.raftoral.workflow.internal.payload;

import io.raftoral.workflow.PayloadException;
import java.lang.reflect.Constructor;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.math.BigDecimal;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.temporal.TemporalAccessor;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.introspect.AnnotatedField;

/**
 * Finds JSON that overrides a field that only a constructor assigns. A caller could forge a total
 * in that way, but ignoring the JSON would lose a generated ID. The field is computed, and not
 * generated, if two constructions agree on it.
 */
final class ComputedFields {
  /** The attribute of a reader that collects the names of overridden computed fields. */
  private static final Object FINDINGS = "raftoral.computed";

  private static final long DAY_MS = 86_400_000;

  private record Findings(List<String> fields) {}

  private ComputedFields() {}

  /**
   * Whether a value from JSON replaces a different one that the constructor computed.
   *
   * @param hasArguments whether the constructor received other properties
   */
  static boolean overrides(@Nullable Object value, @Nullable Object initial, boolean hasArguments) {
    return !isPlaceholder(initial, hasArguments)
        && !Objects.deepEquals(initial, value)
        && !(initial instanceof BigDecimal one
            && value instanceof BigDecimal other
            && one.compareTo(other) == 0);
  }

  /**
   * Decodes JSON, only to check it.
   *
   * @throws PayloadException if it overrides a computed field
   */
  static void check(String what, Type type, byte[] json) {
    Findings findings = new Findings(new ArrayList<>());
    Payloads.ofRequests()
        .reader(type)
        .withAttribute(FINDINGS, findings)
        .readValue(JsonBytes.padded(json));
    if (!findings.fields.isEmpty()) {
      throw new PayloadException(
          what
              + " contradicts the value that the constructor computes for "
              + findings.fields.getFirst()
              + ". Omit that property, or make it a constructor parameter if callers may choose it");
    }
  }

  /**
   * Whether code can construct a class only from what its JSON passes. Otherwise a final field may
   * hold a default that another constructor or factory replaces.
   *
   * @param arguments the number of properties that the class's creator receives
   */
  static boolean hasOneConstruction(Class<?> type, int arguments) {
    int[] counts =
        Arrays.stream(type.getDeclaredConstructors())
            .filter(each -> !each.isSynthetic() && each.getParameterCount() > 0)
            .mapToInt(Constructor::getParameterCount)
            .toArray();
    return counts.length == 0 || (counts.length == 1 && counts[0] <= arguments);
  }

  /**
   * Called when JSON has replaced the value of a final field.
   *
   * @param constructor constructs the bean again, from the same JSON
   */
  static void onOverride(
      AnnotatedField field,
      @Nullable Object initial,
      Supplier<Object> constructor,
      DeserializationContext context) {
    if (initial != null
        && isImmutable(initial)
        && context.getAttribute(FINDINGS) instanceof Findings findings
        && !mayBeCurrentTime(initial)) {
      // Nested beans have been checked, and checking them again would take exponential time.
      context.setAttribute(FINDINGS, false);
      if (Objects.equals(initial, field.getValue(constructor.get()))) {
        findings.fields.add(UnwrittenFields.name(field));
      }
      context.setAttribute(FINDINGS, findings);
    }
  }

  /** Code may have changed any other object after the constructor had created it. */
  private static boolean isImmutable(Object value) {
    Class<?> type = value.getClass();
    return RoundTripCheck.isPlatform(type)
        ? PlatformValues.contains(type.getName().replace('.', '/'))
                && !(value instanceof Collection || value instanceof Map)
            || type.getName().startsWith("java.util.ImmutableCollections")
        : value instanceof Enum
            || !type.isArray()
                && BeanFields.of(type).state().stream()
                    .allMatch(each -> Modifier.isFinal(each.getModifiers()));
  }

  /** Two constructions agree on a time, although it is generated. */
  private static boolean mayBeCurrentTime(Object value) {
    Instant now = Instant.now();
    return switch (value) {
      case TemporalAccessor _, Date _ -> true;
      case Long time ->
          Math.abs(time - now.toEpochMilli()) < DAY_MS
              || Math.abs(time - now.getEpochSecond()) < DAY_MS / 1_000;
      case String text -> text.contains(Integer.toString(now.atOffset(ZoneOffset.UTC).getYear()));
      default -> false;
    };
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
