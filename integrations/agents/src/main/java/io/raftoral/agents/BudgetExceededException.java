package io.raftoral.agents;

/**
 * Thrown instead of calling a model when the run or its tenant has exhausted its {@link Budget}.
 */
public final class BudgetExceededException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  BudgetExceededException(String message) {
    super(message);
  }
}
