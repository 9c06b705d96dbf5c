package io.raftoral.examples.samples;

/** The bank has declined the card. A later attempt may succeed. */
public final class CardDeclinedException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  public CardDeclinedException(String message) {
    super(message);
  }
}
