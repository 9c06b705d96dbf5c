package io.raftoral.workflow.internal.base;

import java.time.DayOfWeek;
import java.time.LocalDate;
import java.time.Month;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** One field of a {@link CronExpression}: a list of values, ranges, steps and rules for days. */
final class CronField {
  private static final int SUNDAY = 7;

  /**
   * With more days, {@code L-n} and {@code nW} can leave the month, and Spring and Quartz differ.
   */
  private static final int MAX_DAYS = 27;

  private static final Pattern BEFORE_LAST_DAY = Pattern.compile("L(?:-(.*))?");
  private static final Pattern NEAREST_WEEKDAY = Pattern.compile("(.+)W");
  private static final Pattern NTH_OR_LAST_WEEKDAY = Pattern.compile("([^#]+)(?:#(.*)|L)");

  /** The meaning of a field, with its range and the names of its values. */
  enum Unit {
    SECOND("second", 0, 59, ""),
    MINUTE("minute", 0, 59, ""),
    HOUR("hour", 0, 23, ""),
    DAY_OF_MONTH("day of month", 1, 31, ""),
    MONTH("month", 1, 12, "JAN FEB MAR APR MAY JUN JUL AUG SEP OCT NOV DEC "),
    DAY_OF_WEEK("day of week", 0, SUNDAY, "SUN MON TUE WED THU FRI SAT ");

    private final String label;
    private final int min;
    private final int max;
    private final String names;

    Unit(String label, int min, int max, String names) {
      this.label = label;
      this.min = min;
      this.max = max;
      this.names = names;
    }
  }

  private final Unit unit;
  private final String text;

  /** Bit n is set if the value n matches. */
  private long bits;

  /** The items that depend on the month, such as {@code L} and {@code MON#1}. */
  private final List<Predicate<LocalDate>> dayRules = new ArrayList<>();

  /**
   * Parses a field that is written in upper case.
   *
   * @throws IllegalArgumentException if it is invalid
   */
  CronField(Unit unit, String text) {
    this.unit = unit;
    this.text = text;
    boolean isDay = unit == Unit.DAY_OF_MONTH || unit == Unit.DAY_OF_WEEK;
    for (String item : (isDay && text.equals("?") ? "*" : text).split(",", -1)) {
      if (!isDay || !addDayRule(item)) {
        addRange(item);
      }
    }
  }

  private boolean addDayRule(String item) {
    if (unit == Unit.DAY_OF_WEEK) {
      Matcher rule = NTH_OR_LAST_WEEKDAY.matcher(item);
      if (!rule.matches()) {
        return false;
      }
      DayOfWeek weekday = DayOfWeek.SUNDAY.plus(value(rule.group(1)));
      int week = rule.group(2) == null ? 0 : number("the week after #", rule.group(2), 1, 5);
      return dayRules.add(day ->
          day.getDayOfWeek() == weekday
              && (week == 0
                  ? day.getDayOfMonth() + 7 > day.lengthOfMonth()
                  : (day.getDayOfMonth() + 6) / 7 == week));
    }
    Matcher last = BEFORE_LAST_DAY.matcher(item);
    if (last.matches()) {
      int days =
          last.group(1) == null ? 0 : number("the days after L-", last.group(1), 1, MAX_DAYS);
      return dayRules.add(day -> day.getDayOfMonth() == day.lengthOfMonth() - days);
    }
    if (item.equals("LW")) {
      return dayRules.add(day -> isNearestWeekday(day, day.lengthOfMonth()));
    }
    Matcher nearest = NEAREST_WEEKDAY.matcher(item);
    if (!nearest.matches()) {
      return false;
    }
    int dayOfMonth = number("the day before W", nearest.group(1), 1, MAX_DAYS);
    return dayRules.add(day -> isNearestWeekday(day, dayOfMonth));
  }

  /** Whether {@code day} is the Monday to Friday of its month that is nearest to the target. */
  private static boolean isNearestWeekday(LocalDate day, int target) {
    int shift =
        switch (day.withDayOfMonth(target).getDayOfWeek()) {
          case SATURDAY -> target == 1 ? 2 : -1;
          case SUNDAY -> target == day.lengthOfMonth() ? -2 : 1;
          default -> 0;
        };
    return day.getDayOfMonth() == target + shift;
  }

  private void addRange(String item) {
    int slash = item.indexOf('/');
    String range = slash < 0 ? item : item.substring(0, slash);
    int step = slash < 0 ? 1 : step(item.substring(slash + 1));
    int dash = range.indexOf('-');
    int from = unit.min;
    int to = unit.max;
    if (dash >= 0) {
      from = value(range.substring(0, dash));
      to = value(range.substring(dash + 1));
    } else if (!range.equals("*")) {
      from = value(range);
      to = slash < 0 ? from : to;
    }
    if (unit == Unit.DAY_OF_WEEK && to == 0 && from > 0) {
      to = SUNDAY;
    }
    if (to < from) {
      throw new IllegalArgumentException(
          unit.label + " \"" + item + "\" runs backwards; write it as two ranges");
    }
    for (int value = from; value <= to; value += step) {
      bits |= 1L << (unit == Unit.DAY_OF_WEEK ? value % SUNDAY : value);
    }
  }

  /** Steps start again in each minute, hour or day, so a longer one would not be an interval. */
  private int step(String digits) {
    int size = unit == Unit.DAY_OF_WEEK ? SUNDAY : unit.max - unit.min + 1;
    if (digits.matches("[0-9]{1,9}") && Integer.parseInt(digits) > size) {
      throw new IllegalArgumentException(
          String.format(
              Locale.ROOT,
              "the %s step %s is not in the range 1 to %d; use an interval for a longer period",
              unit.label,
              digits,
              size));
    }
    return number("the " + unit.label + " step", digits, 1, size);
  }

  private int value(String item) {
    if (unit.names.isEmpty() || !item.matches("[A-Z]{2,}")) {
      return number(unit.label, item, unit.min, unit.max);
    }
    boolean isFullName =
        Stream.of(unit == Unit.MONTH ? Month.values() : DayOfWeek.values())
            .anyMatch(each -> each.toString().equals(item));
    int at = isFullName || item.length() == 3 ? unit.names.indexOf(item.substring(0, 3) + " ") : -1;
    if (at < 0) {
      throw new IllegalArgumentException(
          String.format(
              Locale.ROOT,
              "%s \"%s\" is not in the range %s",
              unit.label,
              item,
              unit == Unit.MONTH ? "JAN to DEC" : "SUN to SAT"));
    }
    return unit.min + at / 4;
  }

  private static int number(String what, String digits, int min, int max) {
    int number = digits.matches("[0-9]{1,2}") ? Integer.parseInt(digits) : -1;
    if (number < min || number > max) {
      throw new IllegalArgumentException(
          what + " \"" + digits + "\" is not in the range " + min + " to " + max);
    }
    return number;
  }

  boolean has(int value) {
    return (bits >>> value & 1) != 0;
  }

  /** Whether a day field matches a date. */
  boolean has(LocalDate day) {
    return has(
            unit == Unit.DAY_OF_WEEK ? day.getDayOfWeek().getValue() % SUNDAY : day.getDayOfMonth())
        || dayRules.stream().anyMatch(rule -> rule.test(day));
  }

  /** Returns the distance from a value to the next match, or to the end of the field's range. */
  int distanceToMatch(int value) {
    return Math.min(Long.numberOfTrailingZeros(bits >>> value), unit.max + 1 - value);
  }

  boolean isAny() {
    return text.equals("*") || text.equals("?");
  }

  boolean startsWithStar() {
    return isAny() || text.startsWith("*");
  }

  boolean hasStarOrStep() {
    return text.contains("*") || text.contains("/");
  }
}
