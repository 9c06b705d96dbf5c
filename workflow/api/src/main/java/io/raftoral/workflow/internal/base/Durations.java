package io.raftoral.workflow.internal.base;

import java.time.Duration;
import java.time.format.DateTimeParseException;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Parses and formats durations, as numbers with units or in ISO 8601. */
public final class Durations {
  /** Matches weeks, days, a time that ISO 8601 can parse, and milliseconds. */
  private static final Pattern UNITS =
      Pattern.compile(
          "(?:(\\d{1,9})w)?(?:(\\d{1,9})d)?(.*?)(?:(?<![\\d.,])(\\d{1,9})ms)?",
          Pattern.CASE_INSENSITIVE);

  private Durations() {}

  /**
   * Parses a duration such as {@code 500ms}, {@code 10s}, {@code 1h30m}, {@code 7d}, {@code 2w} or
   * {@code PT10S}.
   *
   * @throws IllegalArgumentException if it is malformed, negative or ambiguous
   */
  public static Duration parse(String text) {
    String months = monthsProblem(text);
    if (months != null) {
      throw new IllegalArgumentException("\"" + text + "\" " + months);
    }
    String compact = text.replaceAll("\\s", "");
    try {
      Duration duration =
          compact.toUpperCase(Locale.ROOT).startsWith("P")
              ? Duration.parse(compact)
              : parseUnits(compact);
      if (!duration.isNegative()) {
        return duration;
      }
    } catch (DateTimeParseException | ArithmeticException e) {
      // Reported below.
    }
    throw new IllegalArgumentException(
        "\""
            + text
            + "\" is not a valid duration; write a number and a unit (500ms, 10s, 2m, 1h, 7d), or PT10S");
  }

  private static Duration parseUnits(String text) {
    Matcher units = UNITS.matcher(text);
    if (text.isEmpty() || !units.matches()) {
      return Duration.parse("PT" + text);
    }
    Duration time =
        units.group(3).isEmpty() ? Duration.ZERO : Duration.parse("PT" + units.group(3));
    return time.plusDays(7 * number(units, 1) + number(units, 2)).plusMillis(number(units, 4));
  }

  private static long number(Matcher matcher, int group) {
    return matcher.group(group) == null ? 0 : Long.parseLong(matcher.group(group));
  }

  /** Returns why a duration is ambiguous if it may be meant in months, and otherwise null. */
  public static @Nullable String monthsProblem(String text) {
    String number = text.strip().replaceFirst("\\s*M$", "");
    return number.equals(text.strip()) || !number.matches("[1-9]\\d{0,5}")
        ? null
        : "could mean months or minutes: write "
            + 30 * Integer.parseInt(number)
            + "d, or "
            + number
            + "m for minutes";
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
