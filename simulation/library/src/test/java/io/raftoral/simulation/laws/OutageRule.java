package io.raftoral.simulation.laws;

/** What must hold although a dependency is slow or down. */
enum OutageRule {
  RUN_ENDS_WITHOUT_DIVERGING,
  /** Unless an operator has confirmed a retry after its key expired. */
  ITEM_IS_CHARGED_AT_MOST_ONCE,
  PAID_ITEM_IS_CHARGED,
  /** Unless the step declares so, loses a race, reaches its limit or is failed by an operator. */
  SAGA_DOES_NOT_ABANDON_A_STEP,
  /** In those cases, a run warning suffices. */
  REFUND_FOLLOWS_ITS_CHARGE,
  RETRYING_REFUND_IS_NOT_ABANDONED,
  /**
   * If the refund has used up its attempts, or an operator has failed it, a run warning suffices.
   */
  FAILED_SAGA_IS_REFUNDED,
  /** A compensated charge timed out or lost its node, and was not repeated. */
  UNKNOWN_OUTCOME_IS_REPORTED,
  COMPENSATING_CHILD_IS_NOT_DELAYED,
  RETURNED_RUN_DOES_NOT_TIME_OUT,
  NO_PAYMENT_STARTS_AFTER_THE_DEADLINE,
  NO_ATTEMPT_STARTS_AFTER_THE_TOTAL_TIMEOUT,
  /** It neither fails nor starts another round of attempts by itself. */
  STEP_WAITS_FOR_THE_OPERATOR,
  DECISION_ENDS_THE_WAIT,
  /** Otherwise the bank would repeat its stored decline. */
  REJECTED_STEP_GETS_A_NEW_KEY
}
