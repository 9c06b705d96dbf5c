package io.raftoral.workflow.internal.payload;

import io.raftoral.workflow.internal.payload.Codec.Capability;
import java.lang.reflect.Type;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.exc.InvalidDefinitionException;

/** Words Jackson's failures for users. Runs may store these messages, so replay depends on them. */
final class JsonErrors {
  /** The maximum length of a property path in an error. A cyclic value has an endless path. */
  private static final int MAX_PATH = 12;

  /** Matches Jackson's messages for a type mismatch. */
  private static final Pattern TYPE_MISMATCH =
      Pattern.compile(
          "Cannot (?:construct instance|deserialize value) of (?:type )?`(?:[\\w.]+[.])?([^`]+)`.* from (\\w+) value.*",
          Pattern.DOTALL);

  private static final Map<String, String> KINDS =
      Map.of(
          "String",
          "a string",
          "Number",
          "a number",
          "Boolean",
          "a boolean",
          "Array",
          "a list",
          "Object",
          "an object");

  private JsonErrors() {}

  /** Returns how to make a class readable; empty if there is no advice. */
  static String advice(Codec codec, JacksonException failed) {
    String kotlin =
        failed instanceof InvalidDefinitionException unusable ? KotlinTypes.advice(unusable) : "";
    // Older runs may have stored a message, and their replays must reproduce it.
    return kotlin.isEmpty() && codec.has(Capability.LOSSLESS) ? CreatorAdvice.of(failed) : kotlin;
  }

  /** Returns Jackson's message without advice about settings that the user cannot change. */
  static String reason(JacksonException failed) {
    return String.valueOf(failed.getOriginalMessage())
        .replaceFirst(
            "(incomparable type .*?), consider disabling .*", "$1; let it implement Comparable")
        .replaceFirst(" \\((?:to avoid exception, disable|use a converting) .*", "");
  }

  /** Names the type, the field, the reason and the remedy. */
  static String explain(Codec codec, Type type, JacksonException failed) {
    List<JacksonException.Reference> path = failed.getPath();
    String field =
        path.stream().limit(MAX_PATH).map(JsonErrors::step).collect(Collectors.joining("."));
    String rest =
        path.size() > MAX_PATH ? " and " + (path.size() - MAX_PATH) + " more below it" : "";
    String reason = reason(failed);
    Matcher other = TYPE_MISMATCH.matcher(reason);
    if (other.matches()) {
      // Detect double-encoded JSON.
      String doubleEncodingHint =
          reason.matches("(?s).*value \\('\\s*[{\\[].*")
              ? ": it is JSON inside a string, so remove the outer quotes"
              : "";
      reason =
          "expected "
              + other.group(1)
              + ", but found "
              + KINDS.getOrDefault(other.group(2), other.group(2))
              + doubleEncodingHint;
    }

    return type.getTypeName()
        + (field.isEmpty() ? "" : ", field " + field + rest)
        + ": "
        + reason
        + advice(codec, failed);
  }

  private static String step(JacksonException.Reference step) {
    return step.getPropertyName() == null ? "[" + step.getIndex() + "]" : step.getPropertyName();
  }
}
