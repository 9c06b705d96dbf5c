package io.raftoral.cli.text;

/** Formats counts with singular or plural nouns. */
public final class Counted {
  private Counted() {}

  /**
   * Formats a count, as in {@code 1 checkpoint} or {@code 2 checkpoints}.
   *
   * @param noun a singular noun whose plural adds an s
   */
  public static String of(long number, String noun) {
    return number + " " + noun + (number == 1 ? "" : "s");
  }
}
