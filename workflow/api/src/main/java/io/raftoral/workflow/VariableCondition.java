package io.raftoral.workflow;

/**
 * A condition on a replicated variable, for filtering runs; see {@link RunFilter#where}. A run that
 * never assigned the variable matches no condition on it.
 *
 * @param json the value to compare with, as JSON. It is read as the kind of value that a run has,
 *     so 4711 equals 4711.0 and the string "4711", and times are compared as instants in any zone.
 *     If it cannot be, as "tomorrow" for a time, the search is refused; an equality only if it
 *     finds nothing
 */
public record VariableCondition(String variable, Comparison comparison, String json) {

  /** How to compare the variable's value with the given one. */
  public enum Comparison {
    /** The values are equal. */
    EQUAL("="),
    /** The values are not equal. */
    NOT_EQUAL("!="),
    /** The variable's value is less, or earlier. */
    LESS("<"),
    /** The variable's value is less, earlier or equal. */
    AT_MOST("<="),
    /** The variable's value is greater, or later. */
    GREATER(">"),
    /** The variable's value is greater, later or equal. */
    AT_LEAST(">=");

    private final String sign;

    Comparison(String sign) {
      this.sign = sign;
    }

    /** Returns the operator symbol, such as {@code >=}. */
    public String sign() {
      return sign;
    }
  }

  @Override
  public String toString() {
    return variable + " " + comparison.sign + " " + json;
  }
}
