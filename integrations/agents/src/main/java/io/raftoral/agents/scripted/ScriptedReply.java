package io.raftoral.agents.scripted;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A scripted model response or error that a {@link ScriptedProvider} returns.
 *
 * @param status the HTTP status; 200 for a model response
 * @param text the text of the response, or the error message
 * @param tools the tool calls that the model requests, all in this one response
 * @param retryAfter the {@code Retry-After} header of an error, or null for none
 * @param delay how long the response takes; a streamed response is sent word by word over this time
 * @param faults the replies to return before this one, one for each repetition of the same request
 * @param thinking the model's reasoning, which only the Anthropic protocol returns; empty for none
 */
public record ScriptedReply(
    int status,
    String text,
    List<Tool> tools,
    @Nullable Duration retryAfter,
    Duration delay,
    List<ScriptedReply> faults,
    String thinking) {
  private static final int OK = 200;

  /** The approximate number of characters per token. */
  static final int TOKEN_CHARS = 4;

  /**
   * A tool call that the scripted model requests.
   *
   * @param arguments the tool's arguments as JSON
   */
  public record Tool(String name, String arguments) {}

  /** Creates a reply with immutable copies of the lists. */
  public ScriptedReply {
    tools = List.copyOf(tools);
    faults = List.copyOf(faults);
  }

  /** Returns a reply in which the model responds with the given text. */
  public static ScriptedReply text(String text) {
    return new ScriptedReply(OK, text, List.of(), null, Duration.ZERO, List.of(), "");
  }

  /** Returns a reply in which the model requests a tool call, with its arguments given as JSON. */
  public static ScriptedReply tool(String name, String arguments) {
    return new ScriptedReply(
        OK, "", List.of(new Tool(name, arguments)), null, Duration.ZERO, List.of(), "");
  }

  /** Returns a reply that fails the request with an HTTP status, such as 429 or 500. */
  public static ScriptedReply error(int status) {
    return new ScriptedReply(
        status, "scripted error " + status, List.of(), null, Duration.ZERO, List.of(), "");
  }

  /** Returns a copy that requests one more tool call. */
  public ScriptedReply andTool(String name, String arguments) {
    List<Tool> all = new ArrayList<>(tools);
    all.add(new Tool(name, arguments));
    return new ScriptedReply(status, text, all, retryAfter, delay, faults, thinking);
  }

  /** Returns a copy of this error reply with a {@code Retry-After} header. */
  public ScriptedReply withRetryAfter(Duration time) {
    return new ScriptedReply(status, text, tools, time, delay, faults, thinking);
  }

  /** Returns a copy whose response takes the given time. */
  public ScriptedReply withDelay(Duration time) {
    return new ScriptedReply(status, text, tools, retryAfter, time, faults, thinking);
  }

  /**
   * Returns a copy that is sent only after the given replies, one for each repetition of the same
   * request. Use it to script errors that precede a successful retry.
   */
  public ScriptedReply after(ScriptedReply... faultsBefore) {
    return new ScriptedReply(
        status, text, tools, retryAfter, delay, List.of(faultsBefore), thinking);
  }

  /** Returns a copy in which the given reasoning precedes the response. */
  public ScriptedReply withThinking(String thoughts) {
    return new ScriptedReply(status, text, tools, retryAfter, delay, faults, thoughts);
  }

  int tokens() {
    return Math.max(1, (thinking + text + tools).length() / TOKEN_CHARS);
  }
}
