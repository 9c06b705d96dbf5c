package io.raftoral.workflow.internal.payload;

import java.math.BigDecimal;
import java.util.HashSet;
import java.util.Set;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;

/**
 * Finds 64-bit integers that have passed through a double, as all JSON numbers do in JavaScript.
 */
public final class RoundedIntegers {
  /** Every shorter integer is below 2^53, and therefore exact as a double. */
  private static final int MIN_DIGITS = 16;

  private static final int MAX_CHARS = 20;

  private RoundedIntegers() {}

  /** Returns whether the result lacks an integer of the input, and has its rounded form instead. */
  public static boolean occurIn(byte[] result, byte[] input) {
    Set<String> sent = largeIntegers(input);
    Set<String> returned = sent.isEmpty() ? Set.of() : largeIntegers(result);
    return sent.stream()
        .filter(number -> !returned.contains(number))
        .map(number -> BigDecimal.valueOf(Double.parseDouble(number)).toBigInteger().toString())
        .anyMatch(rounded -> returned.contains(rounded) && !sent.contains(rounded));
  }

  @SuppressWarnings("MixedMutabilityReturnType")
  private static Set<String> largeIntegers(byte[] json) {
    if (json.length < MIN_DIGITS || json[0] == '"') {
      return Set.of();
    }
    Set<String> numbers = new HashSet<>();
    try (JsonParser parser = Mappers.FORMAT_6.createParser(json)) {
      for (JsonToken token; (token = parser.nextToken()) != null; ) {
        if (token == JsonToken.VALUE_NUMBER_INT
            && parser.getStringLength() >= MIN_DIGITS
            && parser.getStringLength() <= MAX_CHARS) {
          numbers.add(parser.getString());
        }
      }
      return numbers;
    } catch (JacksonException notJson) {
      // A task without a result may return anything.
      return Set.of();
    }
  }
}
