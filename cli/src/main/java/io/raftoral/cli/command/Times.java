package io.raftoral.cli.command;

import io.raftoral.workflow.base.Durations;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.time.temporal.ChronoUnit;
import org.jspecify.annotations.Nullable;

/** Points in time as the commands take and print them. */
final class Times {
  /** The help text for options that {@link #argument} parses. */
  static final String SYNTAX = "2026-01-31T08:00:00Z, or 10m for ten minutes ago";

  private Times() {}

  /**
   * The time that an option names.
   *
   * @throws UsageException if it names none
   */
  static Instant argument(String option, String text) {
    try {
      return Instant.parse(text);
    } catch (DateTimeParseException noInstant) {
      try {
        return Instant.now().minus(Durations.parse(text));
      } catch (IllegalArgumentException noDuration) {
        throw new UsageException(
            option + ": \"" + text + "\" is not a valid time; use for example " + SYNTAX);
      }
    }
  }

  /** The time that an option names; null if it was not given. */
  static @Nullable Instant optional(String option, @Nullable String text) {
    return text == null ? null : argument(option, text);
  }

  /** {@code time} for display, without fractions of a second. */
  static String seconds(Instant time) {
    return time.truncatedTo(ChronoUnit.SECONDS).toString();
  }
}
