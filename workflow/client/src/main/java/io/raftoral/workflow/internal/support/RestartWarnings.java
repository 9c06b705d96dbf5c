package io.raftoral.workflow.internal.support;

/** The messages about operation keys in restarts, which clients, nodes and the console share. */
public final class RestartWarnings {
  /** The activity kind of a waiting step whose attempt may have begun under an earlier owner. */
  public static final String UNRECORDED = "unrecorded";

  private static final String NEW_KEY = "restart of workflow \"";

  private RestartWarnings() {}

  /** Returns the warning that a restart repeats a step which may have succeeded. */
  public static String newKey(String workflowId, String step) {
    return NEW_KEY
        + workflowId
        + "\" repeats "
        + step
        + " with a new operation key, although a failed attempt may have succeeded; retryStep (raftoral workflow retry-step) keeps the key, if no other step has followed";
  }

  /** Returns the warning that a restart repeats a step which may have begun before a failover. */
  public static String unrecordedAttempt(String workflowId, String step) {
    return NEW_KEY
        + workflowId
        + "\" repeats step "
        + step
        + " with a new operation key, although an attempt may have begun before a failover; check that it does not take effect twice. A run that is not restarted keeps the key";
  }

  /** Returns the warning that a restart repeats a saga which may not be fully undone. */
  public static String unknownOutcome(String workflowId) {
    return NEW_KEY
        + workflowId
        + "\" repeats a saga with new operation keys, although one of its steps may have taken effect after its compensation; check the outcome-unknown warnings of the run and its children";
  }

  /** Returns the warning that a restart repeats a saga whose compensation did not finish. */
  public static String incompleteCompensation(String workflowId) {
    return NEW_KEY
        + workflowId
        + "\" repeats a saga with new operation keys, although a compensation did not finish; check the run's compensation-incomplete warning, and undo the step by hand first";
  }

  /** Returns the warning that an ancestor has acted on the failure of a restarted run. */
  public static String ancestorContinued(String workflowId, String conflict) {
    return NEW_KEY
        + workflowId
        + "\" may do work that was repeated or compensated elsewhere: "
        + conflict
        + "; check that workflow's history";
  }

  /** Returns the warning that an ancestor may still act on the failure of a retried run. */
  public static String unnoticedRetry(String workflowId, String conflict) {
    return "retry of workflow \""
        + workflowId
        + "\" does not replace the failure that it has reported: "
        + conflict
        + ". Make sure that no workflow or caller repeats or refunds the failed work: a repeat has a new operation key, so the step would take effect twice";
  }

  /** Returns the message that refuses to retry a step of a finished run. */
  public static String notRetried(String workflowId, String reason) {
    return "workflow \""
        + workflowId
        + "\" was not retried: "
        + reason
        + ". Check its history; restart repeats steps with new operation keys";
  }
}
