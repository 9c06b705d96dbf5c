package io.raftoral.simulation.laws;

/** What must hold although a dependency is slow or down. */
enum OutageRule {
  RUN_ENDS_WITHOUT_DIVERGING,
  ITEM_IS_CHARGED_AT_MOST_ONCE,
  PAID_ITEM_IS_CHARGED,
  /** Without {@code finishOnCancel}, a run warning suffices. */
  REFUND_FOLLOWS_ITS_CHARGE,
  RETRYING_REFUND_IS_NOT_ABANDONED,
  /** If the refund has used up its attempts, a run warning suffices. */
  FAILED_SAGA_IS_REFUNDED
}
