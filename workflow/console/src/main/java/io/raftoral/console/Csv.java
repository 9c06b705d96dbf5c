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

  /** Matches strings that a spreadsheet would evaluate, or whose apostrophe it might remove. */
  private static final Pattern FORMULA = Pattern.compile("['\\t\\r\\n]|\\s*[=+\\-@]");

  /** The words that may be part of a number, amount, date or time. */
  private static final Pattern NUMERIC_WORD =
      Pattern.compile(
          "(?i)[etz]|[ap]m|jan(uary)?|feb(ruary)?|mar(ch)?|apr(il)?|may|june?|july?|aug(ust)?"
              + "|sep(t|tember)?|oct(ober)?|nov(ember)?|dec(ember)?"
              + "|(mon|tues?|wed(nes)?|thu(rs)?|fri|sat(ur)?|sun)(day)?");

  private static final Pattern WORD = Pattern.compile("\\p{L}+");

  /** Matches the integers that a spreadsheet shows as they were written. */
  private static final Pattern PLAIN_INTEGER = Pattern.compile("0|[1-9]\\d{0,10}");

  /** Matches numbers whose whole part exceeds the 15 digits that spreadsheets keep. */
  private static final Pattern LONG_NUMBER = Pattern.compile("-?\\d{16}");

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
    return value.isString()
        ? text(value.asString())
        : LONG_NUMBER.matcher(json).lookingAt() ? text(json) : json;
  }

  /** Formats a string, with a leading apostrophe if a spreadsheet would otherwise interpret it. */
  static String text(@Nullable String value) {
    return value == null ? "" : isInterpreted(value) ? "'" + value : value;
  }

  /** Separators depend on the reader's locale, so digits with any punctuation count as a number. */
  private static boolean isInterpreted(String text) {
    return FORMULA.matcher(text).lookingAt()
        || text.matches("(?i)\\s*(true|false)\\s*")
        || text.chars().anyMatch(Character::isDigit)
            && !PLAIN_INTEGER.matcher(text).matches()
            && WORD.matcher(text)
                .results()
                .allMatch(word -> NUMERIC_WORD.matcher(word.group()).matches());
  }

  private static String line(Stream<String> fields) {
    return fields
            .map(field -> '"' + field.replace("\"", "\"\"") + '"')
            .collect(Collectors.joining(","))
        + "\r\n";
  }
}
