package io.raftoral.simulation.mutation;

import java.util.List;

/**
 * One small bytecode change to one method, for mutation testing.
 *
 * @param className binary name of the class
 * @param method name and descriptor of the method
 * @param instruction which instruction of the method is changed, counted from 0
 * @param change the mutation
 * @param line the source line, or 0 if unknown
 * @param subject a readable description of the instruction
 */
record Mutant(
    String className, String method, int instruction, Change change, int line, String subject) {
  /** What a mutation does to an instruction. */
  enum Change {
    /** A condition never jumps. */
    NEVER_JUMPS,
    /** A condition always jumps. */
    ALWAYS_JUMPS,
    /** Less than becomes less or equal, and so on. */
    MOVES_BOUNDARY,
    /** Swaps addition and subtraction. */
    SWAPS_SIGN,
    /** Swaps {@code min} and {@code max}. */
    SWAPS_BOUND,
    /** A call whose result is not used is left out. */
    SKIPS_CALL,
    /** Removes an assignment to a field. */
    SKIPS_ASSIGNMENT,
    /** A boolean method without branches returns true. */
    ANSWERS_TRUE,
    /** A boolean method without branches returns false. */
    ANSWERS_FALSE
  }

  /** Encodes the mutant as one line, for {@link #parse}. */
  String encoded() {
    return String.join(
        "\t", List.of(className, method, "" + instruction, change.name(), "" + line, subject));
  }

  static Mutant parse(String encoded) {
    String[] part = encoded.split("\t", -1);
    return new Mutant(
        part[0],
        part[1],
        Integer.parseInt(part[2]),
        Change.valueOf(part[3]),
        Integer.parseInt(part[4]),
        part[5]);
  }

  @Override
  public String toString() {
    String simple = className.substring(className.lastIndexOf('.') + 1);
    String name = method.substring(0, method.indexOf('('));
    return simple
        + ":"
        + line
        + " "
        + name
        + " "
        + change.name().toLowerCase(java.util.Locale.ROOT).replace('_', ' ')
        + (subject.isEmpty() ? "" : " " + subject);
  }
}
