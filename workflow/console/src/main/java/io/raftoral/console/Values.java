package io.raftoral.console;

import com.fasterxml.jackson.annotation.JsonValue;
import io.raftoral.console.web.Call;
import io.raftoral.console.web.Json;
import io.raftoral.workflow.internal.payload.Envelopes;
import tools.jackson.databind.util.RawValue;

/**
 * How workflow values are rendered in a response.
 *
 * @param asText whether to send JSON as a string, because some languages lose numeric precision
 *     when parsing
 * @param chars the maximum length of each string
 */
public record Values(boolean asText, int chars) {
  private static final int MAX_CHARS = 2_000_000;

  /** Renders values as JSON. */
  public static final Values AS_JSON = new Values(false, MAX_CHARS);

  /** For values that a program processes, and which are therefore never truncated. */
  static Values whole(Call call) {
    return new Values(call.hasTextValues(), Integer.MAX_VALUE);
  }

  /** Reads the settings from a request. */
  public static Values of(Call call) {
    return new Values(call.hasTextValues(), call.number("valueChars", 0, MAX_CHARS, MAX_CHARS));
  }

  /**
   * Renders a value exactly as stored. Anything that is not JSON, such as a stack trace or an
   * encrypted value, becomes a string.
   */
  public Payload show(String value) {
    String stored = Envelopes.NONE.show(value);
    if (asText) {
      return new Payload(new Payload.ValueText(cut(stored, chars), stored.length()));
    }
    return new Payload(Json.isJson(stored) ? new RawValue(stored) : stored);
  }

  /** Returns plain JSON unchanged. */
  Payload verbatim(String json) {
    return new Payload(asText ? new Payload.ValueText(json, json.length()) : new RawValue(json));
  }

  /** Truncates a string without splitting a surrogate pair. */
  static String cut(String text, int chars) {
    if (text.length() <= chars) {
      return text;
    }
    int end = chars > 0 && Character.isHighSurrogate(text.charAt(chars - 1)) ? chars - 1 : chars;
    return text.substring(0, end);
  }

  /**
   * A rendered workflow value.
   *
   * @param shown the object to serialize
   */
  record Payload(@JsonValue Object shown) {

    /**
     * A value whose JSON is sent as a string.
     *
     * @param text the JSON, possibly truncated
     * @param length the untruncated length in characters
     */
    record ValueText(String text, int length) {}
  }
}
