package io.raftoral.workflow.internal.engine.replica;

/**
 * Why a step or child is in the {@link WorkLedger}, with the text that follows its name in a
 * warning. Each text tells an operator what to check, and a developer what removes the warning.
 */
public enum Cause {
  // In doubt.

  /** The step gave up after a request without a definite answer. */
  FAILED(Text.doubt("failed without a definite response", Text.DECLARE)),

  /** The same, for an at-most-once step. */
  UNKNOWN(Text.doubt("is at-most-once, and its outcome is unknown", Text.VERIFY)),

  /** An at-most-once attempt threw an exception that proves nothing. */
  UNVERIFIED(Text.doubt("is at-most-once, and threw without a definite response", Text.VERIFY)),

  /** Like {@link #FAILED}, but the step was not allowed to find out by retrying. */
  STOPPED(
      Text.doubt(
          "failed to get a definite response before a cancellation or continueAsNew stopped it",
          Text.DECLARE)),

  /** A cancellation met an attempt that should have finished, but its node was lost. */
  CUT_OFF(Text.doubt("was cancelled before its outcome was recorded", Text.COMPENSATE)),

  /** A cancellation interrupted an attempt, as the code allows. */
  INTERRUPTED(
      Text.doubt(
          "was interrupted by a cancellation", "Set finishOnCancel, and call it with saga.step")),

  OPEN_CHILD(
      "was still open when its saga compensated or its race ended, so its steps may take effect afterwards;"
          + " check their outcome. Let the child end within 30 minutes of its cancellation"),

  /** A child has ended with a doubt that it has neither reported nor passed on. */
  CHILD_IN_DOUBT(
      "has an unknown outcome, and may take effect after the saga's compensations;"
          + " find it in the child's history, and check with its service. In a new run, the child names the step itself"),

  // Stranded, or about to be.

  /** The step succeeded while a cancellation was pending. The code may yet use its result. */
  LATE(
      Text.stranded(
          "succeeded after a cancellation",
          "Call it with saga.step, and pass its compensation if it needs one")),

  /** A child completed, but its parent was stopped before it received the result. */
  UNRECEIVED(
      Text.stranded(
          "completed, but the code never received its result",
          "Await it with saga.step, and pass its compensation if it needs one")),

  LOST_RACE(
      Text.stranded(
          "succeeded after its branch had lost a race",
          "Put a saga inside the branch, and call it with saga.step")),

  /** The step succeeded after another branch of its {@code all} had failed. */
  SIBLING(
      Text.stranded(
          "succeeded after another branch of its all had failed",
          "Let that failure end a saga that has a compensation for each step")),

  OVERTAKEN(
      Text.stranded(
          "succeeded after a handler had called continueAsNew, so the next run's input does not reflect it",
          "Let the handler set a flag, and continue as new in the entry method")),

  UNPAIRED(
      Text.stranded(
          "succeeded, but the rest of its action in saga.step failed",
          "Give each step its own saga.step")),

  FAILED_CHILD(
      Text.stranded(
          "failed after one of its steps had succeeded", "Put the child's steps in a saga")),

  /** Its saga has succeeded in a branch, whose result may yet be discarded. */
  KEPT(""),

  /** The same, although a join had already cancelled that branch. */
  KEPT_LATE(""),

  KEPT_BY_LOSER(
      Text.stranded(
          "was kept by a saga that succeeded although its branch lost a race",
          "Move the code that follows the saga into it")),

  KEPT_BY_SIBLING(
      Text.stranded(
          "was kept by a saga that succeeded although its all failed or was cancelled",
          "Put one saga around the all instead")),

  KEPT_BY_SHIELD(
      Text.stranded(
          "was kept by a saga that ended with shielded code after its branch was cancelled",
          "New runs compensate such a saga")),

  /** A child has passed it on, with the text of its warning. */
  PASSED("");

  private final String text;

  Cause(String text) {
    this.text = text;
  }

  String text() {
    return text;
  }

  boolean isDoubt() {
    return compareTo(CHILD_IN_DOUBT) <= 0;
  }

  /** Whether two warnings report one doubt. Each release may suggest another remedy. */
  static boolean isSameDoubt(String warning, String other) {
    int check = warning.lastIndexOf(Text.CHECK);
    return check < 0
        ? other.equals(warning)
        : other.startsWith(warning.substring(0, check + Text.CHECK.length()));
  }

  private static final class Text {
    /** Ends the part of a doubt's warning that identifies it in stored runs. */
    static final String CHECK = " check the outcome with its service. ";

    static final String COMPENSATE =
        "To have a saga wait for the answer, call it with saga.step, and pass its compensation";

    static final String DECLARE =
        "Raise its timeout if that expired, and list definite failures in notOn or notExecutedOn. "
            + COMPENSATE;

    static final String VERIFY =
        "List definite failures in notOn or notExecutedOn, and add a verifier if it has none;"
            + " stored runs of editions 1 and 2 call that only after a lost reply. "
            + COMPENSATE;

    static String doubt(String problem, String remedy) {
      return problem
          + ", so it may have taken effect or still do so, even after a compensation;"
          + CHECK
          + orReadOnly(remedy);
    }

    static String stranded(String problem, String remedy) {
      return problem
          + ", and no compensation has undone it; check whether it must be undone. "
          + orReadOnly(remedy);
    }

    private static String orReadOnly(String remedy) {
      return remedy + ". Declare steps that change nothing as readOnly";
    }
  }
}
