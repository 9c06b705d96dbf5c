package io.raftoral.workflow;

import java.time.DayOfWeek;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.Month;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.TextStyle;
import java.time.temporal.ChronoUnit;
import java.time.zone.ZoneOffsetTransition;
import java.time.zone.ZoneRules;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A cron expression in the format of crontab(5): minute, hour, day of month, month and day of week,
 * or a nickname such as {@code @daily}. Each field is a list of values, ranges and steps; months
 * and days may be given by name. If both day fields are restricted, a day matches when either field
 * does.
 *
 * <p>Daylight saving changes are handled as in Vixie cron. If the clock jumps forward over matching
 * times, the expression fires once, at the end of the gap. If the clock is set back, a repeated
 * time fires only once. There are two exceptions for frequent schedules: with a star or a step in
 * the minute or hour field, skipped times do not fire, and with a star in the hour field, repeated
 * times fire twice.
 */
final class CronExpression {
  private static final Map<String, String> NICKNAMES =
      Map.of(
          "@yearly", "0 0 1 1 *",
          "@annually", "0 0 1 1 *",
          "@monthly", "0 0 1 * *",
          "@weekly", "0 0 * * 0",
          "@daily", "0 0 * * *",
          "@midnight", "0 0 * * *",
          "@hourly", "0 * * * *");

  /**
   * How far ahead to search for a match. The rarest dates, leap days, are up to eight years apart.
   */
  private static final int MAX_YEARS = 9;

  private static final int ALTERNATE_SUNDAY = 7;

  private final Field minutes;
  private final Field hours;
  private final Field daysOfMonth;
  private final Field months;
  private final Field daysOfWeek;

  /**
   * One parsed field of the expression.
   *
   * @param bits a bit set in which bit n is set if the value n matches
   */
  private record Field(long bits, boolean startsWithStar, boolean hasStarOrStep) {
    boolean has(int value) {
      return (bits >>> value & 1) != 0;
    }
  }

  private CronExpression(List<Field> fields) {
    minutes = fields.get(0);
    hours = fields.get(1);
    daysOfMonth = fields.get(2);
    months = fields.get(3);
    daysOfWeek = fields.get(4);
  }

  /** Parses a schedule's expression, and throws {@link RefusedException} if it is invalid. */
  static CronExpression of(ScheduleTiming.Cron cron) {
    try {
      return parse(cron.expression());
    } catch (IllegalArgumentException malformed) {
      throw new RefusedException(
          RefusedException.Code.BAD_REQUEST,
          "\""
              + cron.expression()
              + "\" is not a valid cron expression (minute, hour, day of month, month, day of week): "
              + malformed.getMessage());
    }
  }

  /**
   * Parses an expression.
   *
   * @throws IllegalArgumentException if the expression is invalid
   */
  static CronExpression parse(String expression) {
    String text = expression.strip();
    String[] parts = NICKNAMES.getOrDefault(text.toLowerCase(Locale.ROOT), text).split("\\s+", -1);
    if (parts.length != 5) {
      throw new IllegalArgumentException("it has " + parts.length + " fields, not 5");
    }
    List<String> monthNames =
        Stream.of(Month.values()).map(m -> m.getDisplayName(TextStyle.SHORT, Locale.ROOT)).toList();
    List<String> dayNames =
        Stream.of(DayOfWeek.values())
            .map(d -> d.minus(1).getDisplayName(TextStyle.SHORT, Locale.ROOT))
            .toList();
    Field days = field("day of week", parts[4], 0, ALTERNATE_SUNDAY, dayNames);
    long sunday = days.bits() >>> ALTERNATE_SUNDAY & 1;
    return new CronExpression(
        List.of(
            field("minute", parts[0], 0, 59, List.of()),
            field("hour", parts[1], 0, 23, List.of()),
            field("day of month", parts[2], 1, 31, List.of()),
            field("month", parts[3], 1, 12, monthNames),
            new Field(days.bits() | sunday, days.startsWithStar(), days.hasStarOrStep())));
  }

  private static Field field(String fieldName, String text, int min, int max, List<String> names) {
    long bits = 0;
    for (String item : text.split(",", -1)) {
      int slash = item.indexOf('/');
      String range = slash < 0 ? item : item.substring(0, slash);
      int step =
          slash < 0 ? 1 : number(fieldName, item.substring(slash + 1), 1, max, min, List.of());
      int dash = range.indexOf('-');
      boolean isStar = range.equals("*");
      int from =
          isStar
              ? min
              : number(
                  fieldName, dash < 0 ? range : range.substring(0, dash), min, max, min, names);
      int to =
          isStar || dash < 0 && slash >= 0
              ? max
              : dash < 0
                  ? from
                  : number(fieldName, range.substring(dash + 1), min, max, min, names);
      if (to < from) {
        throw new IllegalArgumentException(fieldName + " \"" + item + "\" runs backwards");
      }
      for (int value = from; value <= to; value += step) {
        bits |= 1L << value;
      }
    }
    return new Field(bits, text.startsWith("*"), text.contains("*") || text.contains("/"));
  }

  private static int number(
      String fieldName, String text, int min, int max, int firstNamedValue, List<String> names) {
    for (int i = 0; i < names.size(); i++) {
      if (names.get(i).equalsIgnoreCase(text)) {
        return firstNamedValue + i;
      }
    }
    if (!text.matches("[0-9]{1,2}")
        || Integer.parseInt(text) < min
        || Integer.parseInt(text) > max) {
      throw new IllegalArgumentException(
          fieldName + " \"" + text + "\" is not in the range " + min + " to " + max);
    }
    return Integer.parseInt(text);
  }

  /** Returns the first due time after {@code after}, in the same zone, or null if there is none. */
  @Nullable ZonedDateTime next(ZonedDateTime after) {
    ZonedDateTime nextMatch = nextExistingMatch(after);
    return minutes.hasStarOrStep() || hours.hasStarOrStep()
        ? nextMatch
        : endOfGap(after, nextMatch);
  }

  /**
   * Returns the end of the first daylight saving gap that skips a matching time, or {@code
   * nextMatch} if no such gap precedes it.
   */
  private @Nullable ZonedDateTime endOfGap(ZonedDateTime after, @Nullable ZonedDateTime nextMatch) {
    ZoneRules rules = after.getZone().getRules();
    Instant last = (nextMatch == null ? after.plusYears(MAX_YEARS) : nextMatch).toInstant();
    ZoneOffsetTransition transition = rules.nextTransition(after.toInstant());
    while (transition != null && !transition.getInstant().isAfter(last)) {
      if (transition.isGap() && skipsMatchingTime(transition)) {
        return transition.getInstant().atZone(after.getZone());
      }
      transition = rules.nextTransition(transition.getInstant());
    }
    return nextMatch;
  }

  private boolean skipsMatchingTime(ZoneOffsetTransition gap) {
    LocalDateTime from = gap.getDateTimeBefore();
    LocalDateTime time = from.truncatedTo(ChronoUnit.MINUTES);
    for (time = time.isBefore(from) ? time.plusMinutes(1) : time;
        time.isBefore(gap.getDateTimeAfter());
        time = time.plusMinutes(1)) {
      if (months.has(time.getMonthValue())
          && hasDay(time.toLocalDate())
          && hours.has(time.getHour())
          && minutes.has(time.getMinute())) {
        return true;
      }
    }
    return false;
  }

  /** Returns the first match after {@code after}, ignoring times that a clock change skips. */
  private @Nullable ZonedDateTime nextExistingMatch(ZonedDateTime after) {
    ZoneId zone = after.getZone();
    int lastYear = after.getYear() + MAX_YEARS;
    ZonedDateTime time = after.withSecond(0).withNano(0).plusMinutes(1);
    while (time.getYear() <= lastYear) {
      if (!months.has(time.getMonthValue())) {
        time = time.toLocalDate().withDayOfMonth(1).plusMonths(1).atStartOfDay(zone);
      } else if (!hasDay(time.toLocalDate())) {
        time = time.toLocalDate().plusDays(1).atStartOfDay(zone);
      } else if (!hours.has(time.getHour())) {
        // Advance to the next full hour by elapsed time, which also works across a clock change.
        time = time.plusMinutes(60 - time.getMinute());
      } else if (!minutes.has(time.getMinute()) || !hours.startsWithStar() && isRepeated(time)) {
        time = time.plusMinutes(1);
      } else {
        return time;
      }
    }
    return null;
  }

  private boolean hasDay(LocalDate day) {
    boolean month = daysOfMonth.has(day.getDayOfMonth());
    boolean week = daysOfWeek.has(day.getDayOfWeek().getValue() % ALTERNATE_SUNDAY);
    return daysOfMonth.startsWithStar() || daysOfWeek.startsWithStar()
        ? month && week
        : month || week;
  }

  /** Whether this is the second occurrence of a local time, after the clock was set back. */
  private static boolean isRepeated(ZonedDateTime time) {
    List<ZoneOffset> offsets = time.getZone().getRules().getValidOffsets(time.toLocalDateTime());
    return offsets.size() > 1 && !time.getOffset().equals(offsets.getFirst());
  }
}
