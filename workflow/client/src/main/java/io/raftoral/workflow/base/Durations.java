package io.raftoral.workflow.base;

import java.time.Duration;
import java.time.format.DateTimeParseException;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Durations as people write them: numbers with units, or ISO 8601. */
public final class Durations {
  /** What ISO 8601 writes in another way, or has no word for. */
  private static final Pattern NOT_ISO = Pattern.compile("(\\d{1,9})(ms|d)");

  private Durations() {}

  /**
   * Reads one, such as {@code 500ms}, {@code 10s}, {@code 1h30m}, {@code 7d} or {@code PT10S}.
   *
   * @throws IllegalArgumentException if it is none, or negative; the message says how to write one
   */
  public static Duration parse(String text) {
    String compact = text.replaceAll("\\s", "");
    Matcher matcher = NOT_ISO.matcher(compact);
    if (matcher.matches()) {
      long number = Long.parseLong(matcher.group(1));
      return matcher.group(2).equals("d") ? Duration.ofDays(number) : Duration.ofMillis(number);
    }
    try {
      Duration duration =
          Duration.parse(
              compact.toUpperCase(Locale.ROOT).startsWith("P") ? compact : "PT" + compact);
      if (!duration.isNegative()) {
        return duration;
      }
    } catch (DateTimeParseException e) {
      // Refused below, as a negative one is.
    }
    throw new IllegalArgumentException(
        "\""
            + text
            + "\" is not a valid duration; write a number and a unit (500ms, 10s, 2m, 1h, 7d), or PT10S");
  }

  /** Writes a duration of whole milliseconds as it can be read again: {@code 90m}, for example. */
  public static String text(Duration duration) {
    if (duration.toMillisPart() != 0) {
      return duration.toMillis() + "ms";
    }
    if (duration.toSecondsPart() != 0) {
      return duration.toSeconds() + "s";
    }
    return duration.toMinutesPart() != 0 ? duration.toMinutes() + "m" : duration.toHours() + "h";
  }
}
