package io.raftoral.workflow.internal.engine.replica;

import org.jspecify.annotations.Nullable;

/** An entry of the {@link WorkLedger}: a step or child that the run may leave behind. */
public final class Work {
  /**
   * Names a step or child, with its declarations.
   *
   * @param isExpected whether the code has accepted this end: see {@link WorkFacts#isExempt}
   */
  public record Subject(
      String name, boolean isChild, boolean rejectsLateRequests, boolean isExpected) {
    static Subject child(String id) {
      return new Subject(id, true, false, false);
    }
  }

  final Subject subject;

  /** Null outside sagas. */
  final Coverage.@Nullable Unit unit;

  Cause cause;
  boolean wasDue;

  /** For {@link Cause#PASSED}, what the child has passed on. */
  ChildWork.@Nullable Passed passed;

  Work(Subject subject, Cause cause, Coverage.@Nullable Unit unit) {
    this.subject = subject;
    this.cause = cause;
    this.unit = unit;
  }

  /** Returns the text of the warning, in which {@code ofChild} follows the name of a step. */
  String warning(String ofChild) {
    if (passed != null) {
      return passed.warning();
    }
    String child = cause == Cause.CHILD_IN_DOUBT ? "a step of child \"" : "child \"";
    return (subject.isChild ? child + subject.name + "\" " : "step " + subject.name + ofChild + " ")
        + cause.text();
  }
}
