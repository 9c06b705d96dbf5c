package io.raftoral.cli.command;

import io.raftoral.workflow.internal.base.Durations;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.time.temporal.ChronoUnit;
import org.jspecify.annotations.Nullable;

/** Parses and formats timestamps. */
final class Times {
  /** The help text for options that {@link #argument} parses. */
  static final String SYNTAX = "2026-01-31T08:00:00Z, or 10m for ten minutes ago";

  private Times() {}

  /**
   * Parses an option's value as an instant, or as a duration before now.
   *
   * @throws UsageException if it is neither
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

  /** Parses a value like {@link #argument}, or returns null if the option is absent. */
  static @Nullable Instant optional(String option, @Nullable String text) {
    return text == null ? null : argument(option, text);
  }

  /** Formats {@code time} without fractions of a second. */
  static String seconds(Instant time) {
    return time.truncatedTo(ChronoUnit.SECONDS).toString();
  }
}
