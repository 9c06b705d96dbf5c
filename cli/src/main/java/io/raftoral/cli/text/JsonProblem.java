package io.raftoral.cli.text;

import tools.jackson.core.JacksonException;

/** Formats JSON parse errors for users. */
public final class JsonProblem {
  /** Marks the start of internal details in the parser's message. */
  private static final String INTERNALS = " (start marker at [Source";

  private JsonProblem() {}

  /** The parser's message: its first line, without its internals. */
  public static String of(JacksonException problem) {
    String message = problem.getOriginalMessage();
    return upTo(INTERNALS, upTo("\n", message));
  }

  private static String upTo(String end, String text) {
    int at = text.indexOf(end);
    return at < 0 ? text : text.substring(0, at);
  }
}
