package io.raftoral.console;

import com.fasterxml.jackson.annotation.JsonValue;
import io.raftoral.console.web.Call;
import io.raftoral.console.web.Json;
import io.raftoral.workflow.payload.Envelopes;
import tools.jackson.databind.util.RawValue;

/**
 * How a client wants the values of workflows.
 *
 * @param asText whether as text in place of JSON, since not every language keeps the digits of
 *     every number
 * @param chars how much of each text
 */
public record Values(boolean asText, int chars) {
  private static final int MOST = 2_000_000;

  /** For answers that are values. */
  public static final Values AS_JSON = new Values(false, MOST);

  /** For values that a program processes, and which are therefore never truncated. */
  static Values whole(Call call) {
    return new Values(call.hasTextValues(), Integer.MAX_VALUE);
  }

  /** As the request says. */
  public static Values of(Call call) {
    return new Values(call.hasTextValues(), call.number("valueChars", 0, MOST, MOST));
  }

  /**
   * A value, spelled as it was stored; a text if it is no JSON, such as the trace of a failure, or
   * if it is encrypted.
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

  /** The beginning of a text, without half a character at its end. */
  static String cut(String text, int chars) {
    if (text.length() <= chars) {
      return text;
    }
    int end = chars > 0 && Character.isHighSurrogate(text.charAt(chars - 1)) ? chars - 1 : chars;
    return text.substring(0, end);
  }

  /**
   * A value of a workflow in an answer, as {@link Values} has made it.
   *
   * @param shown what is written for it
   */
  record Payload(@JsonValue Object shown) {

    /**
     * A value as text.
     *
     * @param text its JSON, or the beginning
     * @param length of all of it, in characters
     */
    record ValueText(String text, int length) {}
  }
}
