package io.raftoral.workflow.internal.engine.replica;

/**
 * What is known about a step or child that a run may leave behind, which alone decides whether the
 * run gets an {@code outcome-unknown} warning. Pure.
 *
 * <p>The rule (decision 0119): work is <i>in doubt</i> if a request got no definite answer, and
 * <i>stranded</i> if it succeeded in code that was being stopped. A completed compensation settles
 * the stranded work that it covers, and a doubt only if the service rejects late requests. Whatever
 * no enclosing saga settles is reported. {@link #isDue} has the exemptions.
 *
 * @param cover the state of the compensation that covers the work
 * @param isEnclosed whether a saga of this run or of an ancestor stays open after this moment
 * @param wasDue whether an earlier moment has passed the work on to such a saga
 * @param isExempt whether the work matters only to a saga: it succeeded although the code lets it
 *     be interrupted, or a library handles its failure
 * @param inHandler whether a signal or update handler did the work
 * @param hasCleanup whether the code has run shielded code or a compensation since it was cancelled
 */
record WorkFacts(
    Cause cause,
    Moment moment,
    Cover cover,
    boolean rejectsLateRequests,
    boolean isEnclosed,
    boolean wasDue,
    boolean isExempt,
    boolean inHandler,
    boolean hasCleanup) {

  /** The points at which the ledger decides. */
  enum Moment {
    /** The work has just ended, or its branch or join has. */
    NOTICED,

    /** Code is about to run that may be meant to undo the work, but is not its compensation. */
    CLEANUP,

    /** Its saga has failed, and is about to run the compensations. */
    COMPENSATING,

    /** Its saga has run the compensations. */
    COMPENSATED,

    /** Its saga has succeeded, and dropped the compensations. */
    COMMITTED,

    /** The code of its handler or run has ended after a cancellation. */
    CANCELLED,

    /** That code has ended otherwise. */
    ENDED
  }

  enum Cover {
    NONE,
    REGISTERED,
    COMPLETED
  }

  enum Verdict {
    /** Nothing is left to report. */
    SETTLED,

    /** Nothing is wrong so far. Work that still waits when the run ends is not reported. */
    WAIT,

    /** The work is reported unless an enclosing saga settles it. */
    PASS,

    REPORT
  }

  Verdict verdict() {
    boolean canBeSettled = !cause.isDoubt() || rejectsLateRequests;
    if (canBeSettled && cover == Cover.COMPLETED) {
      return Verdict.SETTLED;
    }
    if (canBeSettled && cover == Cover.REGISTERED && moment == Moment.COMPENSATING) {
      return Verdict.WAIT;
    }
    if (wasDue || isDue()) {
      return canBeSettled && isEnclosed ? Verdict.PASS : Verdict.REPORT;
    }
    // Code that handles the failure of an all has to expect the steps of the other branches.
    return cause == Cause.SIBLING && moment == Moment.COMPENSATED ? Verdict.SETTLED : Verdict.WAIT;
  }

  /** Whether the work is a problem at this moment, unless a saga settles it. */
  private boolean isDue() {
    boolean sagaFails = moment == Moment.COMPENSATING || moment == Moment.COMPENSATED;
    boolean sagaEnds = sagaFails || moment == Moment.COMMITTED;
    boolean cleansUp = moment == Moment.CLEANUP;
    return switch (cause) {
      case FAILED, UNKNOWN -> !isExempt || cleansUp || sagaFails;
      case STOPPED -> !isExempt || cleansUp || sagaEnds;
      case CUT_OFF -> !isExempt || inHandler || cleansUp || sagaEnds;
      case INTERRUPTED -> inHandler || cleansUp || sagaEnds;
      case LATE -> sagaFails || moment == Moment.CANCELLED && !isExempt && !hasCleanup;
      case UNRECEIVED -> sagaFails || !isExempt && !hasCleanup;
      case LOST_RACE -> !isExempt || sagaEnds;
      case SIBLING -> moment == Moment.COMMITTED;
      case KEPT, KEPT_LATE -> false;
      case KEPT_BY_SIBLING -> !isExempt;
      case UNVERIFIED, OPEN_CHILD, CHILD_IN_DOUBT -> true;
      case UNPAIRED, FAILED_CHILD, OVERTAKEN, KEPT_BY_LOSER, KEPT_BY_SHIELD, PASSED -> true;
    };
  }
}
