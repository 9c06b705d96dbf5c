package io.raftoral.console.web;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.console.web.Problem.ProblemException;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/** Tests request body parsing, and that errors use the HTTP API's terms. */
@Tag("quick")
class JsonTest {
  enum Colour {
    RED,
    BLUE
  }

  record Inner(@Nullable Instant from, @Nullable List<Colour> colours) {}

  record Outer(
      @Nullable String id,
      @Nullable Long position,
      @Nullable Inner filter,
      @Nullable JsonNode input) {}

  private static void assertRejected(String body, String detail) {
    assertThatThrownBy(() -> Json.record(body, Outer.class))
        .isInstanceOf(ProblemException.class)
        .hasMessage(detail);
  }

  @Test
  void extractingAValueChangesOnlyItsWhitespace() {
    for (String value :
        List.of(
            "null",
            "{}",
            "[]",
            "-0.0",
            "1e5",
            "true",
            "\"\\ud800 😀\"",
            "{\"value\":[{},[],null,1.50e0],\"b\":{}}")) {
      assertThat(
              Json.extract(
                  "{\"a\": {\"value\": 1}, \"value\": " + value.replace(",", " , ") + ", \"z\": 2}",
                  "/value"))
          .isEqualTo(value);
      assertThat(Json.extract("{\"value\": 1, \"a\": {\"value\": " + value + "}}", "/a/value"))
          .isEqualTo(value);
    }
    assertThat(Json.extract("{\"a\": 1}", "/value")).isEqualTo("null");
  }

  @Test
  void aBodyThatIsNotAnObjectIsRejected() {
    for (String body : List.of("null", "[]", "1", "\"x\"")) {
      assertRejected(body, "the body must be a JSON object");
    }
    assertRejected("{\"id\": \"a\",\n  \"", "the body is not valid JSON: see line 2, column 4");
    assertRejected("{} {}", "the body is not valid JSON: see line 1, column 4");
    assertRejected(
        "[".repeat(5000),
        "the body exceeds the limits on JSON nesting depth, name length or number length");
  }

  @Test
  void anInvalidFieldIsNamedInTheError() {
    assertRejected(
        "{\"di\": 1}",
        "the body has an unknown field \"di\"; the valid fields are [filter, id, input, position]");
    assertRejected("{\"position\": \"x\"}", "\"position\" must be a whole number");
    assertRejected("{\"id\": {}}", "\"id\" must be a string");
    assertRejected("{\"filter\": 1}", "\"filter\" must be an object");
    assertRejected("{\"filter\": {\"colours\": 1}}", "\"filter.colours\" must be a list");
    assertRejected(
        "{\"filter\": {\"colours\": [\"RED\", \"GREY\"]}}",
        "\"filter.colours[1]\" must be one of [RED, BLUE]");
    assertRejected(
        "{\"filter\": {\"from\": \"today\"}}",
        "\"filter.from\" must be a time such as 2027-01-31T05:00:00Z");
  }

  @Test
  void valuesKeepTheirExactJsonText() {
    assertThat(Json.record("{\"input\": {\"price\": 1.50}}", Outer.class).input())
        .hasToString("{\"price\":1.50}");
  }
}
