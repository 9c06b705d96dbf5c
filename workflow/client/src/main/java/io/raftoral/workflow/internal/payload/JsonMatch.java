package io.raftoral.workflow.internal.payload;

import io.raftoral.workflow.VariableCondition.Comparison;
import java.time.Duration;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;
import java.util.function.IntPredicate;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectReader;
import tools.jackson.databind.json.JsonMapper;

/**
 * Compares JSON semantically: {@code 1} and {@code 1.0} are the same, and so are objects with
 * properties in another order.
 */
public final class JsonMatch {
  private static final ObjectReader READER =
      JsonMapper.builder()
          .enable(
              DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS,
              DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
          .build()
          .reader();

  /**
   * Returns 0 for equal values. Any other result means only that they differ, and defines no order.
   */
  private static final Comparator<JsonNode> EQUALITY =
      (one, other) ->
          one.isNumber() && other.isNumber()
              ? one.decimalValue().compareTo(other.decimalValue())
              : one.equals(other) ? 0 : 1;

  /** Parsers for strings, such as timestamps, that are not ordered lexicographically. */
  private static final List<Function<String, Comparable<?>>> ORDERED_TYPE_PARSERS =
      List.of(text -> OffsetDateTime.parse(text).toInstant(), Duration::parse);

  private final Comparison comparison;
  private final JsonNode operand;
  private final boolean testsElements;

  private JsonMatch(Comparison comparison, JsonNode operand, boolean testsElements) {
    this.testsElements = testsElements;
    this.comparison = comparison;
    this.operand = operand;
  }

  /**
   * Creates a matcher that compares values with {@code json}.
   *
   * @throws IllegalArgumentException if it is invalid JSON, or the comparison needs an order that
   *     it lacks
   */
  public static JsonMatch of(Comparison comparison, String json) {
    JsonNode operand;
    try {
      operand = READER.readTree(json);
    } catch (JacksonException malformed) {
      throw new IllegalArgumentException(
          json + " is not valid JSON; a string needs quotes", malformed);
    }
    if (operand.isMissingNode()) {
      throw new IllegalArgumentException("an empty value is not valid JSON; a string needs quotes");
    }
    boolean ordered = comparison != Comparison.EQUAL && comparison != Comparison.NOT_EQUAL;
    if (ordered && !operand.isNumber() && !operand.isString()) {
      throw new IllegalArgumentException(
          json
              + " cannot be ordered; "
              + comparison.sign()
              + " compares numbers, times, durations and strings");
    }
    return new JsonMatch(comparison, operand, false);
  }

  /** Returns a matcher that accepts an array if this one accepts any of its elements. */
  JsonMatch orAnyElement() {
    return new JsonMatch(comparison, operand, true);
  }

  /** Whether a value satisfies the comparison. */
  public boolean matches(byte[] json) {
    JsonNode value = READER.readTree(JsonBytes.padded(json));
    return testsElements && value.isArray()
        ? value.valueStream().anyMatch(this::matches)
        : matches(value);
  }

  private boolean matches(JsonNode value) {
    return switch (comparison) {
      case EQUAL -> isSame(value);
      case NOT_EQUAL -> !isSame(value);
      case LESS -> isOrdered(value, order -> order < 0);
      case AT_MOST -> isOrdered(value, order -> order <= 0);
      case GREATER -> isOrdered(value, order -> order > 0);
      case AT_LEAST -> isOrdered(value, order -> order >= 0);
    };
  }

  private boolean isSame(JsonNode value) {
    return operand.equals(EQUALITY, value) || isOrdered(value, order -> order == 0);
  }

  private boolean isOrdered(JsonNode value, IntPredicate orderTest) {
    if (operand.isNumber() && value.isNumber()) {
      return orderTest.test(value.decimalValue().compareTo(operand.decimalValue()));
    }
    return operand.isString()
        && value.isString()
        && orderTest.test(compare(value.asString(), operand.asString()));
  }

  /** Compares two strings by their parsed values if possible, and otherwise lexicographically. */
  private static int compare(String one, String other) {
    for (Function<String, Comparable<?>> order : ORDERED_TYPE_PARSERS) {
      try {
        @SuppressWarnings("unchecked") // both are made by the same function
        Comparable<Object> first = (Comparable<Object>) order.apply(one);
        return first.compareTo(order.apply(other));
      } catch (DateTimeParseException notThisType) {
        // Try the next parser.
      }
    }
    return one.compareTo(other);
  }
}
