package io.raftoral.agents;

/**
 * A part of what a model says, for those who hear it while it speaks.
 *
 * @param text empty unless it is {@link Kind#TEXT}
 */
public record AnswerPart(Kind kind, String text) {
  static final AnswerPart ANEW = new AnswerPart(Kind.ANEW, "");
  static final AnswerPart END = new AnswerPart(Kind.END, "");

  /** What a part is. */
  public enum Kind {
    /** More text. */
    TEXT,
    /** What was heard since the last end does not count: the answer begins anew, since its node died, or the provider failed. */
    ANEW,
    /** The answer is complete and recorded. */
    END
  }

  static AnswerPart text(String text) {
    return new AnswerPart(Kind.TEXT, text);
  }
}
