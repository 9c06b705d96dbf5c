package io.raftoral.workflow.internal.payload;

import io.raftoral.workflow.VariableCondition.Comparison;
import io.raftoral.workflow.internal.base.Texts;
import java.math.BigDecimal;
import java.text.Normalizer;
import java.util.Comparator;
import java.util.Locale;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectReader;
import tools.jackson.databind.json.JsonMapper;

/**
 * Compares JSON semantically: {@code 1} and {@code 1.0} are the same, and so are objects with
 * properties in another order. The stored value decides how the operand is read, so that {@code
 * 4711} finds both the number and the string.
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

  private static final Pattern NUMBER =
      Pattern.compile("[+-]?\\d{1,200}(\\.\\d{1,200})?([eE][+-]?\\d{1,9})?");
  private static final Pattern DIGIT = Pattern.compile("\\d");
  private static final Pattern UUID =
      Pattern.compile("\\p{XDigit}{8}(-\\p{XDigit}{4}){4}\\p{XDigit}{8}");

  /**
   * The result for one value.
   *
   * @param mismatch why the value cannot be compared with the operand; null if it can
   */
  public record Decision(boolean holds, @Nullable String mismatch) {
    public static final Decision YES = new Decision(true, null);
    public static final Decision NO = new Decision(false, null);
  }

  private final Comparison comparison;
  private final JsonNode operand;
  private final boolean testsElements;

  /** The operand as it was written, without quotes. */
  private final String text;

  private final @Nullable BigDecimal number;
  private final @Nullable TimeKind timeKind;

  private JsonMatch(Comparison comparison, JsonNode operand, String text, boolean testsElements) {
    this.testsElements = testsElements;
    this.comparison = comparison;
    this.operand = operand;
    this.text = text;
    number = operand.isNumber() ? operand.decimalValue() : number(text.strip());
    timeKind = TimeKind.of(text);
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
    if (isRange(comparison) && !operand.isNumber() && !operand.isString()) {
      throw new IllegalArgumentException(
          json
              + " cannot be ordered; "
              + comparison.sign()
              + " compares numbers, times, durations and strings");
    }
    return new JsonMatch(
        comparison, operand, operand.isString() ? operand.asString() : json.strip(), false);
  }

  private static boolean isRange(Comparison comparison) {
    return comparison != Comparison.EQUAL && comparison != Comparison.NOT_EQUAL;
  }

  /** Returns a matcher that accepts an array if this one accepts any of its elements. */
  JsonMatch orAnyElement() {
    return new JsonMatch(comparison, operand, text, true);
  }

  /** Whether this tests for equality, which a value of another kind certainly lacks. */
  public boolean isEquality() {
    return comparison == Comparison.EQUAL;
  }

  /** Compares a value with the operand. */
  public Decision decide(byte[] json) {
    JsonNode value = READER.readTree(JsonBytes.padded(json));
    return testsElements && value.isArray()
        ? decision(value.valueStream().anyMatch(each -> decide(each).holds()))
        : decide(value);
  }

  private Decision decide(JsonNode value) {
    if (value.isNull() || operand.isNull()) {
      return isRange(comparison) ? Decision.NO : equality(value.equals(operand));
    }
    if (value.isString()) {
      return decide(value.asString());
    }
    if (value.isNumber()) {
      return number == null ? mismatch("a number") : order(value.decimalValue().compareTo(number));
    }
    if (value.isBoolean()) {
      return isRange(comparison) || !text.matches("(?i)true|false")
          ? mismatch("true or false")
          : equality(value.asBoolean() == Boolean.parseBoolean(text));
    }
    return value.getNodeType() == operand.getNodeType()
        ? equality(operand.equals(EQUALITY, value))
        : mismatch(value.isArray() ? "a JSON array" : "a JSON object");
  }

  private Decision decide(String value) {
    TimeKind kind = TimeKind.of(value);
    Comparable<Object> time = kind == null ? null : kind.parse(value);
    if (kind != null && time != null) {
      Comparable<Object> bound = kind.parse(text);
      if (bound != null) {
        return order(time.compareTo(bound));
      }
      // A text field may hold a date in one run, and "none" in another. But 01.03.2027 means a
      // date.
      if (isRange(comparison) || DIGIT.matcher(text).lookingAt()) {
        return mismatch(kind.description);
      }
    }
    BigDecimal amount = operand.isNumber() ? number(value) : null;
    if (!isRange(comparison)) {
      return amount != null && amount.compareTo(operand.decimalValue()) == 0 && !value.equals(text)
          ? mismatch("a string that spells this number differently; quote the string that you mean")
          : equality(canonical(value).equals(canonical(text)));
    }
    if (amount != null) {
      return order(amount.compareTo(operand.decimalValue()));
    }
    if (operand.isNumber() || timeKind != null) {
      return value.isEmpty()
          ? Decision.NO
          : mismatch(
              timeKind == null ? "text; quote the bound to order it as text" : "text, not a time");
    }
    return order(canonical(value).compareTo(canonical(text)));
  }

  private static String canonical(String text) {
    return UUID.matcher(text).matches()
        ? text.toLowerCase(Locale.ROOT)
        : Normalizer.normalize(text, Normalizer.Form.NFC);
  }

  private static @Nullable BigDecimal number(String text) {
    return NUMBER.matcher(text).matches() ? new BigDecimal(text) : null;
  }

  private Decision mismatch(String kind) {
    String shown = operand.isString() ? operand.toString() : text;
    return new Decision(false, Texts.cut(shown, 100) + " cannot be compared with " + kind);
  }

  private Decision equality(boolean isSame) {
    return order(isSame ? 0 : 1);
  }

  private Decision order(int order) {
    return decision(
        switch (comparison) {
          case EQUAL -> order == 0;
          case NOT_EQUAL -> order != 0;
          case LESS -> order < 0;
          case AT_MOST -> order <= 0;
          case GREATER -> order > 0;
          case AT_LEAST -> order >= 0;
        });
  }

  private static Decision decision(boolean holds) {
    return holds ? Decision.YES : Decision.NO;
  }
}
