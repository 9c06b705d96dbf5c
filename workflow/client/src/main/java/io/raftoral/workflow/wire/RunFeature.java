package io.raftoral.workflow.wire;

/**
 * Names the behaviour that depends on the {@link Format} in which a run started. That format never
 * changes, so every replay of the run behaves the same. See {@link FormatFeature} for the group's
 * format.
 *
 * <p>A restart copies entries into a run of the current format. Features that change which entries
 * the code writes therefore use the journal's format.
 */
public enum RunFeature {
  /** Values are encoded by their declared type, including its type arguments. */
  DECLARED_TYPES(Format.SECOND),

  /** Failures record their origin. */
  FAILURE_ORIGINS(Format.SECOND),

  /** A child is refused if its workflow ID conflicts with another run. */
  CHILD_ID_CHECKS(Format.SECOND),

  /** A side effect is not retried if it returned a result that cannot be recorded. */
  FINAL_RESULT_FAILURES(Format.SECOND),

  /** Undecodable messages are distinguished from payload errors of their handlers. */
  MESSAGE_PAYLOAD_ERRORS(Format.SECOND),

  /** The run may compensate after its deadline or its journal limit. */
  COMPENSATION_AT_LIMITS(Format.SECOND),

  /** Idempotency keys include the cluster's ID. */
  CLUSTER_ID_IN_KEYS(Format.SECOND),

  /** A side effect may choose the delay before its next attempt. */
  REQUESTED_RETRY_DELAYS(Format.THIRD),

  /** A rebuilt exception has its causes and stack frames. */
  REBUILT_CAUSES(Format.THIRD),

  /** Recorded results were decodable when they were written. */
  READABLE_RESULTS(Format.FOURTH),

  /** The run detects input properties that its code does not know. */
  UNKNOWN_INPUT_CHECKS(Format.FOURTH),

  /** Stored values are checked for schema changes and decoding loss. */
  SCHEMA_CHECKS(Format.FIFTH),

  /** Failures record their readable fields even if others are unreadable. */
  PARTIAL_FAILURE_FIELDS(Format.FIFTH),

  /** Rebuilding an exception also checks its causes and unreadable values. */
  STRICT_REBUILDS(Format.FIFTH),

  /** Children may be cancelled with their parent. */
  CANCEL_WITH_PARENT(Format.FIFTH),

  /** The journal marks the failures of update validators. */
  MARKED_REJECTIONS(Format.FIFTH),

  /** Values may be as large as the payload store allows. */
  LARGE_VALUES(Format.FIFTH),

  /** Completion tokens name their run. */
  RUN_IN_TOKENS(Format.FIFTH),

  /** The run is only ever in the time-ordered expiry index, which may list its keys. */
  EXPIRY_MANIFEST(Format.FIFTH),

  /** The run records the format in which its journal was started. */
  JOURNAL_FORMAT(Format.SEVENTH),

  /** Calls of services' side effects with Kotlin's default arguments are always steps. */
  DEFAULT_ARGUMENT_STEPS(Format.SEVENTH),

  /** A bulk operation of a replicated list is one checkpoint. */
  BULK_CHECKPOINTS(Format.SEVENTH);

  private final int since;

  RunFeature(int since) {
    this.since = since;
  }

  /** Returns the first format that has this feature. */
  public int since() {
    return since;
  }

  /** Whether {@code format} has this feature. */
  public boolean isIn(int format) {
    return format >= since;
  }
}
