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
 * A cron expression as crontab(5) has them: minute, hour, day of month, month and day of week, each
 * a list of values, ranges and steps, with names for months and days; or a nickname such as
 * {@code @daily}. Days match if the day of month or the day of week does, where both are
 * restricted.
 *
 * <p>When clocks change, it does as Vixie cron. All times that one change leaves out come once, at
 * the end of the gap; a time that is repeated comes once. Expressions for what runs all the time
 * are different: with a star or a step in the minute or the hour, what is left out does not come,
 * and with a star in the hour what is repeated comes twice.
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

  /** Leap days are up to eight years apart; whatever has not come by then never does. */
  private static final int MAX_YEARS = 9;

  private static final int SUNDAY_TOO = 7;

  private final Field minutes;
  private final Field hours;
  private final Field daysOfMonth;
  private final Field months;
  private final Field daysOfWeek;

  /**
   * The values of a field, a bit each.
   *
   * @param any if it begins with a star
   * @param regular if it has a star or a step
   */
  private record Field(long bits, boolean any, boolean regular) {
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

  /** Reads the expression of a schedule; refuses one that makes no sense. */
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
   * Reads an expression.
   *
   * @throws IllegalArgumentException that says what is wrong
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
    Field days = field("day of week", parts[4], 0, SUNDAY_TOO, dayNames);
    long sunday = days.bits() >>> SUNDAY_TOO & 1;
    return new CronExpression(
        List.of(
            field("minute", parts[0], 0, 59, List.of()),
            field("hour", parts[1], 0, 23, List.of()),
            field("day of month", parts[2], 1, 31, List.of()),
            field("month", parts[3], 1, 12, monthNames),
            new Field(days.bits() | sunday, days.any(), days.regular())));
  }

  private static Field field(String what, String text, int least, int most, List<String> names) {
    long bits = 0;
    for (String item : text.split(",", -1)) {
      int slash = item.indexOf('/');
      String range = slash < 0 ? item : item.substring(0, slash);
      int step = slash < 0 ? 1 : number(what, item.substring(slash + 1), 1, most, least, List.of());
      int dash = range.indexOf('-');
      boolean all = range.equals("*");
      int from =
          all
              ? least
              : number(
                  what, dash < 0 ? range : range.substring(0, dash), least, most, least, names);
      int to =
          all || dash < 0 && slash >= 0
              ? most
              : dash < 0
                  ? from
                  : number(what, range.substring(dash + 1), least, most, least, names);
      if (to < from) {
        throw new IllegalArgumentException(what + " \"" + item + "\" runs backwards");
      }
      for (int value = from; value <= to; value += step) {
        bits |= 1L << value;
      }
    }
    return new Field(bits, text.startsWith("*"), text.contains("*") || text.contains("/"));
  }

  private static int number(
      String what, String text, int least, int most, int first, List<String> names) {
    for (int i = 0; i < names.size(); i++) {
      if (names.get(i).equalsIgnoreCase(text)) {
        return first + i;
      }
    }
    if (!text.matches("[0-9]{1,2}")
        || Integer.parseInt(text) < least
        || Integer.parseInt(text) > most) {
      throw new IllegalArgumentException(
          what + " \"" + text + "\" is not in the range " + least + " to " + most);
    }
    return Integer.parseInt(text);
  }

  /** The first time after {@code after}, in its zone; null if none ever comes. */
  @Nullable ZonedDateTime next(ZonedDateTime after) {
    ZonedDateTime shown = nextShown(after);
    return minutes.regular() || hours.regular() ? shown : endOfGap(after, shown);
  }

  /**
   * The end of the first gap with a time that clocks leave out, if it comes before {@code shown};
   * otherwise that.
   */
  private @Nullable ZonedDateTime endOfGap(ZonedDateTime after, @Nullable ZonedDateTime shown) {
    ZoneRules rules = after.getZone().getRules();
    Instant last = (shown == null ? after.plusYears(MAX_YEARS) : shown).toInstant();
    ZoneOffsetTransition change = rules.nextTransition(after.toInstant());
    while (change != null && !change.getInstant().isAfter(last)) {
      if (change.isGap() && leavesOut(change)) {
        return change.getInstant().atZone(after.getZone());
      }
      change = rules.nextTransition(change.getInstant());
    }
    return shown;
  }

  private boolean leavesOut(ZoneOffsetTransition gap) {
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

  /** The first time after {@code after} that clocks show. */
  private @Nullable ZonedDateTime nextShown(ZonedDateTime after) {
    ZoneId zone = after.getZone();
    int lastYear = after.getYear() + MAX_YEARS;
    ZonedDateTime time = after.withSecond(0).withNano(0).plusMinutes(1);
    while (time.getYear() <= lastYear) {
      if (!months.has(time.getMonthValue())) {
        time = time.toLocalDate().withDayOfMonth(1).plusMonths(1).atStartOfDay(zone);
      } else if (!hasDay(time.toLocalDate())) {
        time = time.toLocalDate().plusDays(1).atStartOfDay(zone);
      } else if (!hours.has(time.getHour())) {
        // What really passes until the next full hour, whatever clocks do meanwhile.
        time = time.plusMinutes(60 - time.getMinute());
      } else if (!minutes.has(time.getMinute()) || !hours.any() && isRepeated(time)) {
        time = time.plusMinutes(1);
      } else {
        return time;
      }
    }
    return null;
  }

  private boolean hasDay(LocalDate day) {
    boolean month = daysOfMonth.has(day.getDayOfMonth());
    boolean week = daysOfWeek.has(day.getDayOfWeek().getValue() % SUNDAY_TOO);
    return daysOfMonth.any() || daysOfWeek.any() ? month && week : month || week;
  }

  /** Whether clocks show this time for the second time. */
  private static boolean isRepeated(ZonedDateTime time) {
    List<ZoneOffset> offsets = time.getZone().getRules().getValidOffsets(time.toLocalDateTime());
    return offsets.size() > 1 && !time.getOffset().equals(offsets.getFirst());
  }
}
