package io.raftoral.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.springframework.mock.env.MockEnvironment;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Checks the manual's property table against the configuration metadata. {@code
 * -Draftoral.reference=write} regenerates it.
 */
class PropertiesReferenceTest {
  private static final Path MANUAL = Path.of(System.getProperty("raftoral.root"), "docs/spring.md");
  private static final String TABLE_HEADER = "| property | default | |\n|---|---|---|\n";

  @Test
  void theManualHasEveryProperty() throws IOException {
    String manual = Files.readString(MANUAL);
    int table = manual.indexOf(TABLE_HEADER) + TABLE_HEADER.length();
    int tableEnd = manual.indexOf("\n\n", table);
    String rest = tableEnd < 0 ? "" : manual.substring(tableEnd + 1);
    String expectedManual = manual.substring(0, table) + table() + rest;
    if (System.getProperty("raftoral.reference", "").equals("write")) {
      Files.writeString(MANUAL, expectedManual);
    }
    assertThat(Files.readString(MANUAL)).isEqualTo(expectedManual);
  }

  @Test
  void noDocumentedPropertyIsReportedAsIgnored() throws IOException {
    MockEnvironment environment = new MockEnvironment().withProperty("raftoral.misspelt", "x");
    table().lines().forEach(row -> environment.setProperty(row.split("`", -1)[1], "x"));

    assertThat(SettingChecks.of(environment))
        .singleElement()
        .asString()
        .startsWith("raftoral.misspelt");
  }

  private static String table() throws IOException {
    StringBuilder table = new StringBuilder();
    try (InputStream metadata =
        Objects.requireNonNull(
            RaftoralProperties.class.getResourceAsStream(
                "/META-INF/spring-configuration-metadata.json"))) {
      for (JsonNode each : new JsonMapper().readTree(metadata).get("properties")) {
        JsonNode value = each.get("defaultValue");
        String defaultValue = value == null || value.isArray() ? "" : "`" + value.asString() + "`";
        String text =
            Objects.requireNonNull(each.get("description"), () -> "no description: " + each)
                .asString();
        table
            .append("| `")
            .append(each.get("name").asString())
            .append("` | ")
            .append(defaultValue)
            .append(" | ")
            .append(text)
            .append(" |\n");
      }
    }
    return table.toString();
  }
}
