package io.raftoral.workflow.internal.payload;

import io.raftoral.workflow.internal.base.Durations;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetTime;
import java.time.ZonedDateTime;
import java.util.Arrays;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The times and durations that JSON holds as strings. Only values of one kind have an order. */
@SuppressWarnings("ImmutableEnumChecker") // The parsers have no state.
enum TimeKind {
  INSTANT(
      "a time with an offset, such as 2027-03-01T08:30:00Z",
      text -> ZonedDateTime.parse(text.replace(' ', 'T')).toInstant()),
  LOCAL_DATE_TIME(
      "a time without an offset, such as 2027-03-01T08:30:00",
      text -> LocalDateTime.parse(text.replace(' ', 'T'))),
  DATE("a date, such as 2027-03-01", LocalDate::parse),
  TIME("a time of day, such as 08:30", LocalTime::parse),
  OFFSET_TIME(
      "a time of day with an offset, such as 08:30Z",
      text -> OffsetTime.parse(text).atDate(LocalDate.EPOCH).toInstant()),
  DURATION("a duration, such as 90s or PT90S", Duration::parse);

  /** Spares most other strings the cost of the parsers' exceptions. */
  private static final Pattern START = Pattern.compile("[+-]?\\d{4,}-\\d\\d-|\\d\\d:|-?PT?-?\\d");

  final String description;
  private final Function<String, Comparable<?>> parser;

  TimeKind(String description, Function<String, Comparable<?>> parser) {
    this.description = description;
    this.parser = parser;
  }

  /** Returns the kind of a string, or null for plain text. */
  static @Nullable TimeKind of(String text) {
    return START.matcher(text).lookingAt()
        ? Arrays.stream(values()).filter(kind -> kind.parse(text) != null).findAny().orElse(null)
        : null;
  }

  /** Returns a string's value if it is of this kind. A duration may have units, as in the CLI. */
  @SuppressWarnings("unchecked") // Callers compare only values of one kind.
  @Nullable Comparable<Object> parse(String text) {
    try {
      boolean hasUnits = this == DURATION && text.matches("\\d.*");
      return (Comparable<Object>) (hasUnits ? Durations.parse(text) : parser.apply(text));
    } catch (DateTimeException | IllegalArgumentException otherKind) {
      return null;
    }
  }
}
