package io.raftoral.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.springframework.mock.env.MockEnvironment;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Checks the manual's properties against the configuration metadata. {@code
 * -Draftoral.reference=write} regenerates the table of those that are not node options.
 */
class PropertiesReferenceTest {
  private static final Path MANUAL =
      Path.of(System.getProperty("raftoral.root"), "docs/configuration.md");
  private static final Pattern PROPERTY = Pattern.compile("`raftoral\\.[\\w.-]+`");
  private static final String TABLE_HEADER =
      "| Property | Default | Description |\n|---|---|---|\n";

  @Test
  void theManualHasEveryProperty() throws IOException {
    String manual = Files.readString(MANUAL);
    int table = manual.indexOf(TABLE_HEADER) + TABLE_HEADER.length();
    int tableEnd = manual.indexOf("\n\n", table);
    String rest = tableEnd < 0 ? "" : manual.substring(tableEnd + 1);
    List<String> options = nodeOptions().stream().map(row -> cell(row, 2)).toList();
    String others =
        table()
            .lines()
            .filter(row -> !options.contains(cell(row, 1)))
            .collect(Collectors.joining("\n", "", "\n"));
    String expectedManual = manual.substring(0, table) + others + rest;
    if (System.getProperty("raftoral.reference", "").equals("write")) {
      Files.writeString(MANUAL, expectedManual);
    }
    assertThat(Files.readString(MANUAL)).isEqualTo(expectedManual);
  }

  @Test
  void nodeOptionsNameExistingPropertiesWithTheirDefaults() throws IOException {
    Map<String, String> defaults =
        table().lines().collect(Collectors.toMap(row -> cell(row, 1), row -> cell(row, 2)));

    assertThat(nodeOptions()).isNotEmpty();
    for (String row : nodeOptions()) {
      PROPERTY
          .matcher(cell(row, 2))
          .results()
          .forEach(name -> assertThat(defaults).containsKey(name.group()));
      String expected = defaults.getOrDefault(cell(row, 2), "");
      if (!expected.isEmpty()) {
        assertThat(inSpringNotation(cell(row, 4)))
            .as(row)
            .isEqualToIgnoringCase(inSpringNotation(expected));
      }
    }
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

  private static List<String> nodeOptions() throws IOException {
    return Files.readAllLines(MANUAL).stream()
        .dropWhile(line -> !line.startsWith("| Builder method"))
        .takeWhile(line -> line.startsWith("|"))
        .skip(2)
        .toList();
  }

  private static String cell(String row, int column) {
    return row.split("\\|", -1)[column].strip();
  }

  private static String inSpringNotation(String value) {
    return value.replaceAll("[`, ]", "").replace("MiB", "MB");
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
