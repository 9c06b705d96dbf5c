package io.raftoral.agents;

/**
 * An event in an {@link AnswerStream}: a chunk of a model's response, or a marker that restarts or
 * ends the response.
 *
 * @param text the chunk of text; empty unless the kind is {@link Kind#TEXT}
 */
public record AnswerPart(Kind kind, String text) {
  static final AnswerPart ANEW = new AnswerPart(Kind.ANEW, "");
  static final AnswerPart END = new AnswerPart(Kind.END, "");

  /** The kind of event in an answer stream. */
  public enum Kind {
    /** The next chunk of the response's text. */
    TEXT,
    /**
     * The response restarts because its node or the provider failed. Discard the text received
     * since the last {@link #END}.
     */
    ANEW,
    /** The response is complete and recorded. */
    END
  }

  static AnswerPart text(String text) {
    return new AnswerPart(Kind.TEXT, text);
  }
}
