package io.raftoral.workflow;

/**
 * A problem that did not fail a run, such as a message that it never handled. Warnings are stored
 * with the run.
 *
 * @param kind one of the constants of this class; later releases may add kinds
 * @param message what happened and what to do; contains no payload values
 * @param count how often it happened
 */
public record RunWarning(String kind, String message, long count) {
  /** An acknowledged message was not received, was rejected, or had its handler cancelled. */
  public static final String UNHANDLED_MESSAGE = "unhandled-message";

  /**
   * A handler started after the workflow's main code had returned, or finished after {@code
   * continueAsNew} had fixed the next run's input.
   */
  public static final String LATE_MESSAGE = "late-message";

  /** The target of a signal that this run sent ended before the signal arrived. */
  public static final String UNDELIVERED_MESSAGE = "undelivered-message";

  /** A signal handler threw an exception. */
  public static final String HANDLER_FAILED = "handler-failed";

  /** Cancelled code called a step outside {@code Workflow.shielded}. */
  public static final String STEP_REFUSED = "step-refused";

  /** {@code startChild} started nothing, because the ID was in use. */
  public static final String CHILD_NOT_STARTED = "child-not-started";

  /**
   * A cancelled run awaited a child that was cancelled with it, or a run's successful end cancelled
   * an open child.
   */
  public static final String CHILD_CANCELLED = "child-cancelled";

  /** A side effect changed a workflow field or an argument, which other replicas do not see. */
  public static final String EFFECT_WRITE = "effect-write";

  /** A repeated step has a new or possibly expired operation key, so it may take effect twice. */
  public static final String OPERATION_KEY = "operation-key";

  /** A step or child may have taken effect, or still may, without the run accounting for it. */
  public static final String OUTCOME_UNKNOWN = "outcome-unknown";

  /** A compensation failed, or was cut off. */
  public static final String COMPENSATION_INCOMPLETE = "compensation-incomplete";

  /**
   * The run is still cleaning up an hour after its timeout. This warning is removed when the run
   * ends.
   */
  public static final String CLEANUP_OVERDUE = "cleanup-overdue";

  /** Another problem of the workflow's code. */
  public static final String CODE = "code";
}
