package io.raftoral.cli.text;

/** A semantic text style, which a terminal shows as a colour. */
public enum Tone {
  PLAIN(""),
  GOOD("\033[32m"),
  BAD("\033[1;31m"),
  FAINT("\033[2m"),
  STRONG("\033[1m");

  private static final String RESET = "\033[0m";

  private final String sequence;

  Tone(String sequence) {
    this.sequence = sequence;
  }

  /** Returns {@code text} in this style, or unchanged if colours are disabled. */
  public String paint(String text, boolean colour) {
    return colour && !sequence.isEmpty() && !text.isEmpty() ? sequence + text + RESET : text;
  }
}
