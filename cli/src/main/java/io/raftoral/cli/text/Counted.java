package io.raftoral.cli.text;

/** Formats counts with singular or plural nouns. */
public final class Counted {
  private Counted() {}

  /**
   * A number and its noun: {@code 1 checkpoint}, {@code 2 checkpoints}.
   *
   * @param noun in the singular; its plural ends in s
   */
  public static String of(long number, String noun) {
    return number + " " + noun + (number == 1 ? "" : "s");
  }
}
