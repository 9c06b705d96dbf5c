package io.raftoral.workflow.internal.payload;

import io.raftoral.workflow.PayloadException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JavaType;

/**
 * Finds numbers that would be read as another time than their sender meant. Jackson reads seconds
 * or days since 1970, but JavaScript writes milliseconds, and people write {@code 20270108}.
 */
final class NumericTimes {
  private static final Set<Class<?>> TYPES =
      Set.of(Instant.class, OffsetDateTime.class, ZonedDateTime.class, LocalDate.class);
  private static final Pattern NUMBER = Pattern.compile("\\d[\\d.eE+]*");
  private static final Pattern COMPACT_DATE = Pattern.compile("(19|20)\\d\\d[01]\\d[0-3]\\d");
  private static final Instant LATEST = Instant.parse("+10000-01-02T00:00:00Z");

  private NumericTimes() {}

  static boolean appliesTo(JavaType type) {
    return TYPES.contains(type.getRawClass());
  }

  /**
   * Checks a node of a {@linkplain JsonTrees tree}.
   *
   * @throws PayloadException if it is a number that is evidently not in the unit of its type
   */
  static void check(String what, JavaType type, Object node) {
    String text =
        JsonTrees.isNumber(node)
            ? Payloads.text(JsonTrees.write(node))
            : node instanceof String quoted ? quoted : "";
    if (!NUMBER.matcher(text).matches()) {
      return;
    }
    // The application's own module may read the number correctly.
    Instant read =
        switch (decode(type, node)) {
          case Instant time -> time;
          case OffsetDateTime time -> time.toInstant();
          case ZonedDateTime time -> time.toInstant();
          case LocalDate date -> date.atStartOfDay(ZoneOffset.UTC).toInstant();
          case null, default -> Instant.EPOCH;
        };
    if (read.isAfter(LATEST)
        || COMPACT_DATE.matcher(text).matches() && read.getEpochSecond() == Long.parseLong(text)) {
      throw new PayloadException(
          what
              + " has a number for a value of type "
              + type.getRawClass().getSimpleName()
              + ", which would be read as a time in 1970, or after the year 9999. Send ISO 8601 text, or declare a long");
    }
  }

  private static @Nullable Object decode(JavaType type, Object node) {
    try {
      return Payloads.ofRequests().decode("a time", type.getRawClass(), JsonTrees.write(node));
    } catch (PayloadException reportedByDecoding) {
      return null;
    }
  }
}
