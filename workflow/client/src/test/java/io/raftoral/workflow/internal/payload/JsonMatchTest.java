package io.raftoral.workflow.internal.payload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.VariableCondition.Comparison;
import java.nio.charset.StandardCharsets;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class JsonMatchTest {
  private static boolean matches(String operand, String json) {
    return matches(json, Comparison.EQUAL, operand);
  }

  private static boolean matches(String json, Comparison comparison, String operand) {
    return JsonMatch.of(comparison, operand).matches(json.getBytes(StandardCharsets.UTF_8));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '\'',
      value = {
        "9 | 10",
        "-1e3 | 0.5",
        "\"9\" | \"a\"",
        "\"2026-01-01T00:00:00Z\" | \"2026-01-01T00:00:00.5Z\"",
        "\"2026-01-01T01:30:00+01:00\" | \"2026-01-01T01:00:00Z\"",
        "\"PT9M\" | \"PT10M\"",
        "\"2026-02-01\" | \"2026-10-01\""
      })
  void valuesAreOrderedAccordingToTheirType(String less, String more) {
    assertThat(Stream.of(Comparison.values()).filter(comparison -> matches(less, comparison, more)))
        .containsExactly(Comparison.NOT_EQUAL, Comparison.LESS, Comparison.AT_MOST);
    assertThat(Stream.of(Comparison.values()).filter(comparison -> matches(more, comparison, less)))
        .containsExactly(Comparison.NOT_EQUAL, Comparison.GREATER, Comparison.AT_LEAST);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '\'',
      value = {
        "1 | 1.0",
        "\"a\" | \"a\"",
        "\"2026-01-01T01:00:00+01:00\" | \"2026-01-01T00:00:00Z\"",
        "\"PT60S\" | \"PT1M\""
      })
  void equalValuesAreNeitherLessNorGreater(String one, String other) {
    assertThat(Stream.of(Comparison.values()).filter(comparison -> matches(one, comparison, other)))
        .containsExactly(Comparison.EQUAL, Comparison.AT_MOST, Comparison.AT_LEAST);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '\'',
      value = {"\"1\" | 2", "null | 2", "1 | \"2\"", "[1] | 2"})
  void valuesOfDifferentKindsHaveNoOrder(String one, String other) {
    assertThat(Stream.of(Comparison.values()).filter(comparison -> matches(one, comparison, other)))
        .containsExactly(Comparison.NOT_EQUAL);
  }

  @ParameterizedTest
  @ValueSource(strings = {"true", "null", "[1]", "{}"})
  void unorderedValuesAreRejectedInRangeComparisons(String json) {
    assertThatThrownBy(() -> JsonMatch.of(Comparison.AT_LEAST, json))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessage(json + " cannot be ordered; >= compares numbers, times, durations and strings");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '\'',
      value = {
        "1 | 1.0",
        "1e2 | 100",
        "0.1 | 0.10",
        "\"a\" | \"\\u0061\"",
        "{\"a\":1,\"b\":[2]} | { \"b\": [2.0], \"a\": 1 }",
        "null | null"
      })
  void equivalentJsonMatches(String operand, String json) {
    assertThat(matches(operand, json)).isTrue();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '\'',
      value = {
        "1 | \"1\"",
        "1 | 1.0000000000000001",
        "[1,2] | [2,1]",
        "{} | null",
        "\"a\" | \"A\""
      })
  void differentJsonDoesNotMatch(String operand, String json) {
    assertThat(matches(operand, json)).isFalse();
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "paid", "1 2", "{"})
  void invalidJsonIsRejected(String text) {
    assertThatThrownBy(() -> JsonMatch.of(Comparison.EQUAL, text))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("not valid JSON");
  }

  @Test
  void hugeNumbersAreComparedWithoutExhaustingMemory() {
    assertThat(matches("1e999999999", "1")).isFalse();
  }
}
