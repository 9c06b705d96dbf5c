package io.raftoral.workflow;

/**
 * The delivery guarantee of a side effect, which determines whether it may be executed again after
 * a node failure.
 */
public enum Delivery {
  /**
   * Executes the side effect, then records its outcome. After a crash between the two, it is
   * executed again with the same idempotency key.
   */
  AT_LEAST_ONCE,
  /**
   * Records the intent, then executes the side effect. If the outcome is lost, it is not executed
   * again and the workflow receives an {@link OutcomeUnknownException}.
   */
  AT_MOST_ONCE
}
