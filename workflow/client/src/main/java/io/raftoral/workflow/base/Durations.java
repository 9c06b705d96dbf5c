package io.raftoral.workflow.base;

import java.time.Duration;
import java.time.format.DateTimeParseException;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses and formats durations, as numbers with units or in ISO 8601. */
public final class Durations {
  /** Matches the units that must be converted before ISO 8601 parsing. */
  private static final Pattern NOT_ISO = Pattern.compile("(\\d{1,9})(ms|d)");

  private Durations() {}

  /**
   * Parses a duration such as {@code 500ms}, {@code 10s}, {@code 1h30m}, {@code 7d} or {@code
   * PT10S}.
   *
   * @throws IllegalArgumentException if it is malformed or negative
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
      // Reported below.
    }
    throw new IllegalArgumentException(
        "\""
            + text
            + "\" is not a valid duration; write a number and a unit (500ms, 10s, 2m, 1h, 7d), or PT10S");
  }

  /** Formats whole milliseconds in a form that {@link #parse} accepts, such as {@code 90m}. */
  public static String text(Duration duration) {
    if (duration.toMillisPart() != 0) {
      return duration.toMillis() + "ms";
    }
    if (duration.toSecondsPart() != 0) {
      return duration.toSeconds() + "s";
    }
    return duration.toMinutesPart() != 0 ? duration.toMinutes() + "m" : duration.toHours() + "h";
  }

  /** Converts a delay to milliseconds, bounded so that adding it to a time cannot overflow. */
  public static long delayMs(Duration delay) {
    return Math.clamp(TimeUnit.MILLISECONDS.convert(delay), 0, Long.MAX_VALUE / 2);
  }
}
