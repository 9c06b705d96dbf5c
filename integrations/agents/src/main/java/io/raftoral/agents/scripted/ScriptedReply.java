package io.raftoral.agents.scripted;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What a {@link ScriptedProvider} answers.
 *
 * @param status HTTP's; 200 for an answer of the model
 * @param text what the model says, or the error's message
 * @param tools which tools it wants to be called, all at once
 * @param retryAfter the header of an error, null for none
 * @param delay how long the answer takes; one that is streamed comes word by word meanwhile
 * @param faults what comes before it, one for each time that the same is asked
 * @param thinking what the model thinks before it answers, in Anthropic's protocol alone; empty if it does not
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

  /** About as many characters make a token. */
  static final int TOKEN_CHARS = 4;

  /**
   * A tool that the model wants to be called.
   *
   * @param arguments as JSON
   */
  public record Tool(String name, String arguments) {}

  /** Copies the lists. */
  public ScriptedReply {
    tools = List.copyOf(tools);
    faults = List.copyOf(faults);
  }

  /** The model says something. */
  public static ScriptedReply text(String text) {
    return new ScriptedReply(OK, text, List.of(), null, Duration.ZERO, List.of(), "");
  }

  /** The model wants a tool to be called, with these arguments as JSON. */
  public static ScriptedReply tool(String name, String arguments) {
    return new ScriptedReply(OK, "", List.of(new Tool(name, arguments)), null, Duration.ZERO, List.of(), "");
  }

  /** The provider refuses, such as with 429 or 500. */
  public static ScriptedReply error(int status) {
    return new ScriptedReply(status, "scripted error " + status, List.of(), null, Duration.ZERO, List.of(), "");
  }

  /** The same, and one more tool. */
  public ScriptedReply andTool(String name, String arguments) {
    List<Tool> all = new ArrayList<>(tools);
    all.add(new Tool(name, arguments));
    return new ScriptedReply(status, text, all, retryAfter, delay, faults, thinking);
  }

  /** The same error, with the header that says when to ask again. */
  public ScriptedReply withRetryAfter(Duration time) {
    return new ScriptedReply(status, text, tools, time, delay, faults, thinking);
  }

  /** The same, but not at once. */
  public ScriptedReply withDelay(Duration time) {
    return new ScriptedReply(status, text, tools, retryAfter, time, faults, thinking);
  }

  /** The same, but who asks gets these first, one each time. */
  public ScriptedReply after(ScriptedReply... faultsBefore) {
    return new ScriptedReply(status, text, tools, retryAfter, delay, List.of(faultsBefore), thinking);
  }

  /** The same answer, with thoughts before it. */
  public ScriptedReply withThinking(String thoughts) {
    return new ScriptedReply(status, text, tools, retryAfter, delay, faults, thoughts);
  }

  int tokens() {
    return Math.max(1, (thinking + text + tools).length() / TOKEN_CHARS);
  }
}
