package io.raftoral.simulation.laws;

/**
 * A checked consequence of a law. Law 0 stands for other guarantees of the manual. The comment on a
 * rule that only later editions must follow states the documented behaviour of the earlier ones.
 */
enum Rule {
  VALID_PROGRAM_IS_ACCEPTED(0, 1),
  RUN_ENDS_WITHOUT_DIVERGING(0, 1),
  VALIDATOR_GUARDS_UPDATE(0, 1),
  AT_MOST_ONCE_CALL_IS_NOT_REPEATED(0, 1),
  RESTART_KEEPS_NO_COMPENSATED_CALL(0, 1),
  RESTART_REPEATS_NO_HANDLED_FAILURE(0, 1),
  RESTART_REPEATS_ONLY_UNDONE_CALLS(0, 1),

  MESSAGE_IS_HANDLED_OR_REPORTED(1, 1),
  MESSAGE_IS_HANDLED_AT_MOST_ONCE(1, 1),
  COMPLETED_RUN_HANDLED_ITS_MESSAGES(1, 1),
  DRAINING_LOOP_PROCESSES_EVERY_MESSAGE(1, 1),
  AWAITED_HANDLERS_FINISH(1, 1),
  /** The exception is thrown into the main code, and waiting handlers are cancelled at the end. */
  UNFINISHED_HANDLER_IS_REPORTED(1, 2),
  SENT_MESSAGE_IS_HANDLED_OR_REPORTED(1, 1),
  DEPOSIT_IS_PASSED_ON_OR_REPORTED(1, 1),
  /** Handlers still start during the cleanup that follows {@code continueAsNew}. */
  DEPOSIT_IS_PASSED_ON(1, 3),

  COMPENSATION_FINISHES(2, 1),
  SUCCESSFUL_SAGA_IS_NOT_COMPENSATED(2, 1),
  INTERRUPTED_SAGA_IS_REFUNDED_OR_REPORTED(2, 1),
  /** A handler's {@code continueAsNew} skips the compensations of the main code. */
  INTERRUPTED_SAGA_IS_REFUNDED(2, 3),
  /** A branch may catch its cancellation, and finish its saga. */
  LOSING_SAGA_IS_REFUNDED_OR_REPORTED(2, 2),
  /** A saga succeeds if its branch loses a race during shielded code at its end. */
  LOSING_SAGA_IS_REFUNDED(2, 3),
  /** A {@code finally} block is not shielded. */
  SHIELDED_CLEANUP_IS_NOT_CANCELLED(2, 2),

  CALL_HAS_ITS_OWN_OUTCOME(3, 1),
  UPDATE_HAS_ITS_OWN_OUTCOME(3, 1),
  /** A handler's {@code throw} interrupts the main code, and its failed step does so at a wait. */
  HANDLER_FAILURE_STAYS_IN_HANDLER(3, 2),
  /** The lint only warns. */
  CATCH_CAN_MATCH(3, 2),

  CANCELLATION_STOPS_RUN(4, 1),
  /** A cancellation is thrown once per branch. */
  CANCELLED_CODE_STAYS_CANCELLED(4, 2),
  /** The child keeps working until its parent ends. */
  CANCELLED_BRANCH_STOPS_ITS_CHILD(4, 2),

  CHILD_STARTS_OR_IS_REPORTED(5, 1),
  /** Repeating a start returns the existing child, and is reported. */
  CHILD_STARTS_OR_THROWS(5, 2),

  CALL_KEEPS_ITS_KEY_AND_ARGUMENTS(6, 1),
  FAULT_KEEPS_OUTCOME(6, 1),
  DEPLOYMENT_KEEPS_THE_PAST(6, 1),
  QUERY_SEES_FINAL_STATE(6, 1),
  /** A side effect may write to fields and arguments, which only its own node sees. */
  EFFECT_WRITES_ARE_NOT_LOST(6, 2),
  /** A shared service's method is a plain call on every replica, after a warning. */
  SERVICE_CALL_IS_A_SIDE_EFFECT(6, 2);

  final int law;
  final int sinceEdition;

  Rule(int law, int sinceEdition) {
    this.law = law;
    this.sinceEdition = sinceEdition;
  }
}
