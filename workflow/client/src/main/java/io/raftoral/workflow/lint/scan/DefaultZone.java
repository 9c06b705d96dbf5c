package io.raftoral.workflow.lint.scan;

import io.raftoral.workflow.lint.Rule;
import io.raftoral.workflow.lint.scan.Value.Degree;
import io.raftoral.workflow.lint.scan.Value.Nondeterminism;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Formats of {@code java.text}, which have the machine's time zone until they are given another. It does no harm before they write or
 * read a time.
 */
final class DefaultZone {
  private static final Set<String> USES = Set.of("format", "parse", "formatToCharacterIterator", "parseObject", "getTimeZone");

  private DefaultZone() {}

  /** What a new format depends on, null if the call makes none. */
  static @Nullable Nondeterminism made(MethodCall call) {
    boolean isFormat =
        call.isOf("java/text/SimpleDateFormat", "<init>")
            || call.owner().equals("java/text/DateFormat") && call.returned().equals("Ljava/text/DateFormat;");
    return isFormat
        ? new Nondeterminism(Rule.ENVIRONMENT, Degree.BAG, "a " + MethodCall.shown(call.owner()) + " without setTimeZone()", "", true)
        : null;
  }

  /** What the result of a call depends on that uses a format, null if that is nothing. */
  static @Nullable Nondeterminism used(MethodCall call, Nondeterminism format) {
    return USES.contains(call.name()) ? format.as(Degree.CHOICE) : null;
  }

  /** Whether a format is given a zone. */
  static boolean isSet(MethodCall call) {
    return call.name().equals("setTimeZone") || call.name().equals("setCalendar");
  }

  /** Whether this is about a zone, and not about an order. */
  static boolean is(@Nullable Nondeterminism nondeterminism) {
    return nondeterminism != null && nondeterminism.rule() == Rule.ENVIRONMENT;
  }
}
