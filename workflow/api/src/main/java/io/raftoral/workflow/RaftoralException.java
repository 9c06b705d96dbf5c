package io.raftoral.workflow;

import org.jspecify.annotations.Nullable;

/**
 * The base class of the exceptions that Raftoral throws to application code. Messages state what
 * failed and what to do about it.
 */
public abstract sealed class RaftoralException extends RuntimeException
    permits BranchFailedException,
        ConfigurationException,
        LimitExceededException,
        NodeStoppedException,
        OutcomeUnknownException,
        PayloadException,
        RefusedException,
        RequestOutcomeUnknownException,
        SideEffectFailedException,
        UpdateFailedException,
        WorkflowCancelledException,
        WorkflowFailedException {
  private static final long serialVersionUID = 1L;

  RaftoralException(String message) {
    super(message);
  }

  RaftoralException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }
}
