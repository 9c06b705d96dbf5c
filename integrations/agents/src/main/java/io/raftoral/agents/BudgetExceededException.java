package io.raftoral.agents;

/** A run or its tenant has used up what calls of models may take. The model was not asked. */
public final class BudgetExceededException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  BudgetExceededException(String message) {
    super(message);
  }
}
