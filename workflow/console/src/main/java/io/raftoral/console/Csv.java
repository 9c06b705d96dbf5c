package io.raftoral.console;

import io.raftoral.console.RunRoutes.RunView;
import io.raftoral.console.web.Json;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/** Formats runs as CSV (RFC 4180). */
final class Csv {
  /** The byte-order mark, without which spreadsheets assume a legacy encoding. */
  private static final String MARK = "\uFEFF";

  private static final List<String> COLUMNS =
      List.of(
          "workflow", "run", "type", "version", "status", "started", "ended", "parent", "error");

  /** Put before the name of a searchable value if another column has that name. */
  private static final String VALUE_PREFIX = "values.";

  /**
   * Matches strings that a spreadsheet would evaluate as a formula or convert to a number, such as
   * {@code 0815}, {@code 1E5} or a card number.
   */
  private static final Pattern NEEDS_ESCAPING =
      Pattern.compile(
          "[=+\\-@\\t\\r\\n].*|\\s+[=+\\-@].*|0\\d+|\\d{16,}|\\d+[eE]\\d+", Pattern.DOTALL);

  /** The numeric precision of spreadsheets. */
  private static final int MAX_DIGITS = 15;

  private final List<String> searchable;

  /** Creates a formatter with a column for each searchable value. */
  Csv(List<String> searchable) {
    this.searchable = searchable;
  }

  byte[] head() {
    return (MARK + line(Stream.concat(COLUMNS.stream(), valueHeadings().stream().map(Csv::text))))
        .getBytes(StandardCharsets.UTF_8);
  }

  /**
   * A unique heading for each searchable value. Case is ignored, because spreadsheets and databases
   * ignore it in column names.
   */
  private List<String> valueHeadings() {
    Set<String> used = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
    used.addAll(COLUMNS);
    // Names that are free keep their heading, so they are reserved before any other name gets a
    // prefix.
    Set<String> free = searchable.stream().filter(used::add).collect(Collectors.toSet());
    List<String> headings = new ArrayList<>();
    for (String name : searchable) {
      String heading = name;
      if (!free.contains(name)) {
        do {
          heading = VALUE_PREFIX + heading;
        } while (!used.add(heading));
      }
      headings.add(heading);
    }
    return headings;
  }

  /**
   * Formats a run as a CSV row.
   *
   * @param values its searchable values as JSON, by name
   */
  byte[] of(RunView run, Map<String, String> values) {
    Stream<String> fields =
        Stream.of(
            text(run.workflow()),
            String.valueOf(run.run()),
            text(run.type()),
            String.valueOf(run.version()),
            run.status().name(),
            run.startedAt().toString(),
            run.endedAt() == null ? "" : run.endedAt().toString(),
            text(run.parent()),
            text(run.error()));
    return line(Stream.concat(fields, searchable.stream().map(name -> value(values.get(name)))))
        .getBytes(StandardCharsets.UTF_8);
  }

  /** Formats a JSON value, leaving numbers numeric so that they can be summed. */
  private static String value(@Nullable String json) {
    if (json == null) {
      return "";
    }
    JsonNode value = Json.MAPPER.readTree(json);
    return value.isString() || json.length() > MAX_DIGITS ? text(value.asString()) : json;
  }

  /** Formats a string, with a leading apostrophe if a spreadsheet would otherwise interpret it. */
  static String text(@Nullable String value) {
    return value == null ? "" : NEEDS_ESCAPING.matcher(value).matches() ? "'" + value : value;
  }

  private static String line(Stream<String> fields) {
    return fields
            .map(field -> '"' + field.replace("\"", "\"\"") + '"')
            .collect(Collectors.joining(","))
        + "\r\n";
  }
}
