package io.raftoral.workflow.payload;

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

  /** 0 for values that are the same; says nothing about their order. */
  private static final Comparator<JsonNode> SAME =
      (one, other) ->
          one.isNumber() && other.isNumber()
              ? one.decimalValue().compareTo(other.decimalValue())
              : one.equals(other) ? 0 : 1;

  /** Parsers for strings, such as timestamps, that are not ordered lexicographically. */
  private static final List<Function<String, Comparable<?>>> ORDERS =
      List.of(text -> OffsetDateTime.parse(text).toInstant(), Duration::parse);

  private final Comparison comparison;
  private final JsonNode wanted;

  private JsonMatch(Comparison comparison, JsonNode wanted) {
    this.comparison = comparison;
    this.wanted = wanted;
  }

  /**
   * Creates a matcher that compares values with {@code json}.
   *
   * @throws IllegalArgumentException if it is invalid JSON, or the comparison needs an order that
   *     it lacks
   */
  public static JsonMatch of(Comparison comparison, String json) {
    JsonNode wanted;
    try {
      wanted = READER.readTree(json);
    } catch (JacksonException malformed) {
      throw new IllegalArgumentException(
          json + " is not valid JSON; a string needs quotes", malformed);
    }
    if (wanted.isMissingNode()) {
      throw new IllegalArgumentException("an empty value is not valid JSON; a string needs quotes");
    }
    boolean ordered = comparison != Comparison.EQUAL && comparison != Comparison.NOT_EQUAL;
    if (ordered && !wanted.isNumber() && !wanted.isString()) {
      throw new IllegalArgumentException(
          json
              + " cannot be ordered; "
              + comparison.sign()
              + " compares numbers, times, durations and strings");
    }
    return new JsonMatch(comparison, wanted);
  }

  /** Whether a value satisfies the comparison. */
  public boolean matches(byte[] json) {
    JsonNode value = READER.readTree(JsonBytes.padded(json));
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
    return wanted.equals(SAME, value) || isOrdered(value, order -> order == 0);
  }

  private boolean isOrdered(JsonNode value, IntPredicate wantedOrder) {
    if (wanted.isNumber() && value.isNumber()) {
      return wantedOrder.test(value.decimalValue().compareTo(wanted.decimalValue()));
    }
    return wanted.isString()
        && value.isString()
        && wantedOrder.test(compare(value.asString(), wanted.asString()));
  }

  /** Compares two strings by their parsed values if possible, and otherwise lexicographically. */
  private static int compare(String one, String other) {
    for (Function<String, Comparable<?>> order : ORDERS) {
      try {
        @SuppressWarnings("unchecked") // both are made by the same function
        Comparable<Object> first = (Comparable<Object>) order.apply(one);
        return first.compareTo(order.apply(other));
      } catch (DateTimeParseException another) {
        // Try the next parser.
      }
    }
    return one.compareTo(other);
  }
}
