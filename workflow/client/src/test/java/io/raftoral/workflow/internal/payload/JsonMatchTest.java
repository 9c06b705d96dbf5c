package io.raftoral.workflow.internal.payload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.VariableCondition.Comparison;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.List;
import java.util.TreeSet;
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
    JsonMatch.Decision decision = decide(json, comparison, operand);
    assertThat(decision.mismatch()).isNull();
    return decision.holds();
  }

  private static JsonMatch.Decision decide(String json, Comparison comparison, String operand) {
    return JsonMatch.of(comparison, operand).decide(json.getBytes(StandardCharsets.UTF_8));
  }

  @Test
  void timesAreOrderedByTheirInstantInEveryZoneAndSpelling() {
    Instant bound = Instant.parse("2027-03-01T08:30:00Z");
    for (String zone : new TreeSet<>(ZoneId.getAvailableZoneIds())) {
      for (int seconds = -1; seconds <= 1; seconds++) {
        ZonedDateTime time = bound.plusSeconds(seconds).atZone(ZoneId.of(zone));
        for (Object spelling : List.of(time, time.toOffsetDateTime(), time.toInstant())) {
          String json = "\"" + spelling + "\"";
          assertThat(matches(json, Comparison.LESS, "\"" + bound + "\"")).isEqualTo(seconds < 0);
          assertThat(matches("\"" + bound + "\"", Comparison.NOT_EQUAL, json))
              .isEqualTo(seconds != 0);
        }
      }
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '\'',
      value = {
        "9 | 10",
        "-1e3 | 0.5",
        "\"9\" | \"a\"",
        "\"9\" | 10",
        "\"10\" | \"9\"",
        "\"09:30+09:00\" | \"08:00Z\"",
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
        "\"4711\" | 4711",
        "\"1.10\" | 1.10",
        "\"1e3\" | 1e3",
        "815 | \"0815\"",
        "\"PT1H30M\" | \"90m\"",
        "\"2027-03-01T08:30:00\" | \"2027-03-01 08:30\"",
        "\"08:30:00\" | \"08:30\"",
        "\"\\u00e4\" | \"a\\u0308\"",
        "\"123e4567-e89b-12d3-a456-426614174000\" | \"123E4567-E89B-12D3-A456-426614174000\"",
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
      value = {
        "1000 | NOT_EQUAL | \"1,000\" | a number",
        "1 | EQUAL | true | a number",
        "true | NOT_EQUAL | \"yes\" | true or false",
        "true | LESS | 1 | true or false",
        "[\"vip\"] | NOT_EQUAL | \"vip\" | a JSON array",
        "{} | LESS | 2 | a JSON object",
        "\"acme\" | GREATER | 2 | quote the bound",
        "\"100.00\" | NOT_EQUAL | 100 | spells this number differently",
        "\"soon\" | GREATER | \"2027-03-01\" | not a time",
        "\"2027-03-01T08:30:00Z\" | LESS | \"2027-03-02\" | a time with an offset",
        "\"2027-03-01T08:30:00Z\" | NOT_EQUAL | \"2027-03-01T08:30:00\" | a time with an offset",
        "\"2027-03-01T08:30:00Z\" | LESS | \"tomorrow\" | a time with an offset",
        "\"2027-03-01T08:30:00\" | LESS | \"2027-03-01T08:30:00Z\" | without an offset",
        "\"2027-03-01\" | LESS | \"2027-02-30\" | a date",
        "\"2027-03-01\" | NOT_EQUAL | \"01.03.2027\" | a date",
        "\"2027-03-01T08:30:00Z\" | NOT_EQUAL | 1803889800 | a time with an offset",
        "\"PT90S\" | NOT_EQUAL | 90 | a duration",
        "\"PT1M\" | LESS | 90 | a duration"
      })
  void anOperandThatDoesNotFitTheValueNamesTheCause(
      String json, Comparison comparison, String operand, String cause) {
    assertThat(decide(json, comparison, operand).holds()).isFalse();
    assertThat(decide(json, comparison, operand).mismatch()).startsWith(operand).contains(cause);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '\'',
      value = {"null | 2", "\"\" | 2", "null | \"a\"", "\"\" | \"2027-03-01\""})
  void aMissingValueHasNoOrder(String one, String other) {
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
        "true | \"true\"",
        "\"TRUE\" | true",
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
        "\"1.10\" | \"1.1\"",
        "\"none\" | \"2027-03-01\"",
        "null | \"null\"",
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
