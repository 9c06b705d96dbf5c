package io.raftoral.workflow.internal.lint.scan;

import io.raftoral.workflow.internal.lint.scan.Value.Degree;
import io.raftoral.workflow.internal.lint.scan.Value.Nondeterminism;
import io.raftoral.workflow.lint.Rule;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Tracks {@code java.text} formats, which use the default time zone until another is set. That
 * matters only when they format or parse a time.
 */
final class DefaultZone {
  private static final Set<String> ZONE_DEPENDENT_METHODS =
      Set.of("format", "parse", "formatToCharacterIterator", "parseObject", "getTimeZone");

  private DefaultZone() {}

  /** Returns the nondeterminism of a new format, or null if the call creates none. */
  static @Nullable Nondeterminism ofNewFormat(MethodCall call) {
    boolean isFormat =
        call.isOf("java/text/SimpleDateFormat", "<init>")
            || call.owner().equals("java/text/DateFormat")
                && call.returned().equals("Ljava/text/DateFormat;");
    return isFormat
        ? new Nondeterminism(
            Rule.ENVIRONMENT,
            Degree.BAG,
            "a " + MethodCall.shown(call.owner()) + " without setTimeZone()",
            "")
        : null;
  }

  /** Returns the nondeterminism of a result that is computed with a format, or null. */
  static @Nullable Nondeterminism ofResult(MethodCall call, Nondeterminism format) {
    return ZONE_DEPENDENT_METHODS.contains(call.name()) ? format.as(Degree.CHOICE) : null;
  }

  /** Whether a format is given a zone. */
  static boolean isSet(MethodCall call) {
    return call.name().equals("setTimeZone") || call.name().equals("setCalendar");
  }

  /** Whether the nondeterminism comes from the time zone, as opposed to iteration order. */
  static boolean isCauseOf(@Nullable Nondeterminism nondeterminism) {
    return nondeterminism != null && nondeterminism.rule() == Rule.ENVIRONMENT;
  }
}
