package io.raftoral.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Checks that the HTTP API remains compatible with clients written for earlier releases. */
class HttpInterfaceTest {
  private static final String BEFORE =
      """
      paths:
        /runs:
          post:
            parameters: [{name: wait, in: query, schema: {type: boolean}}]
            requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/Start"}}}}
            responses: {"200": {content: {application/json: {schema: {$ref: "#/components/schemas/Run"}}}}}
      components:
        schemas:
          Start: {type: object, required: [type], properties: {how: {enum: [NEW, ANY]}, type: {type: string}}}
          Run: {type: object, properties: {id: {type: string}, parts: {type: array, items: {$ref: "#/components/schemas/Run"}}}}
      """;

  static List<Release> releases() {
    return Release.all().stream()
        .filter(release -> Files.exists(release.fixture("http.txt")))
        .toList();
  }

  @ParameterizedTest
  @MethodSource("releases")
  void releasedPathsAndFieldsStillExist(Release release) throws IOException {
    try (InputStream current =
        Objects.requireNonNull(HttpInterface.class.getResourceAsStream("/" + HttpInterface.FILE))) {
      List<String> before = Files.readAllLines(release.fixture("http.txt"));

      assertThat(HttpInterface.breakingChanges(before, HttpInterface.lines(current.readAllBytes())))
          .isEmpty();
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "/runs:                | /workflows:            | gone: POST /runs answers 200 application/json id string",
        "{name: wait           | {name: waitSeconds     | gone: POST /runs takes query.wait boolean",
        "id: {type: string}    | id: {type: integer}    | gone: POST /runs answers 200 application/json id string",
        "[NEW, ANY]            | [NEW]                  | gone: POST /runs takes body.how = ANY",
        "required: [type]      | required: [type, how]  | new: POST /runs needs body.how",
        "in: query, schema     | in: query, required: true, schema | new: POST /runs needs query.wait",
      })
  void breakingChangesAreDetected(String old, String changed, String problem) {
    assertThat(breakingChanges(old, changed)).contains(problem);
  }

  @Test
  void additionsAreCompatible() {
    assertThat(breakingChanges("id: {type: string}", "id: {type: string}, at: {type: string}"))
        .isEmpty();
    assertThat(breakingChanges("[NEW, ANY]", "[NEW, ANY, OLD]")).isEmpty();
    assertThat(
            breakingChanges(
                "{how: ",
                "{at: {type: object, required: [day], properties: {day: {type: string}}}, how: "))
        .isEmpty();
    assertThat(
            breakingChanges(
                "  /runs:",
                "  /more: {get: {parameters: [{name: id, in: query, required: true}]}}\n  /runs:"))
        .isEmpty();
  }

  private static List<String> breakingChanges(String old, String changed) {
    assertThat(BEFORE).contains(old);
    return HttpInterface.breakingChanges(
        HttpInterface.lines(BEFORE.getBytes(UTF_8)),
        HttpInterface.lines(BEFORE.replace(old, changed).getBytes(UTF_8)));
  }
}
