package io.raftoral.workflow;

import java.time.Instant;
import java.util.List;

/**
 * The failing steps that share a workflow type, a name and an exception class; see {@link
 * RaftoralClient#failingSteps()}. A step is failing from its first retryable failure until it
 * succeeds, fails for good or is cancelled. The group's oldest step serves as its sample.
 *
 * <p>A {@linkplain #isBug bug} that blocks a run is listed as a step that waits for an operator.
 *
 * @param workflowType the name of the workflow type
 * @param step the name of the side effect, task or compensation
 * @param failureType the class of the last attempt's exception. A {@link RetryLaterException}
 *     counts as its cause
 * @param count the number of steps. A run with several branches may have more than one
 * @param waiting how many of the steps have used their attempts, and wait for an operator
 * @param polling how many of the other steps last threw a {@link RetryLaterException}
 * @param since when the oldest step first failed, in cluster time
 * @param sampleWorkflowId the sample's workflow ID; empty if its run has just been deleted
 * @param sampleMessage the sample's last exception message, or a placeholder if this client lacks
 *     its key
 * @param sampleAttempt the number of the sample's last failed attempt; 0 if it is unknown
 * @param maxAttempts the number of the attempt after which the sample fails or waits for an
 *     operator; 0 if there is no limit, or it is unknown. It rises when an operator retries a
 *     waiting step
 * @param filter a filter for the runs that have one of the steps
 * @param messages the five most frequent messages, except encrypted ones. Only a sample of a large
 *     group is read, so their counts may add up to less than {@code count}
 */
public record FailingStepGroup(
    String workflowType,
    String step,
    String failureType,
    long count,
    long waiting,
    long polling,
    Instant since,
    String sampleWorkflowId,
    String sampleMessage,
    int sampleAttempt,
    int maxAttempts,
    RunFilter filter,
    List<Message> messages) {
  /**
   * The steps of a group that last failed with one message.
   *
   * @param text the start of the message. If the group has more than five, {@code #} replaces IDs
   *     and all numbers except HTTP error statuses
   * @param filter a filter for the runs that have such a step
   */
  public record Message(String text, long count, RunFilter filter) {}

  /**
   * Whether these runs are blocked by an exception of their own code; see {@link
   * WorkflowType#withSuspendOn}. The step is then {@code #code}, {@code #compensation} or {@code
   * #signal NAME}, and has no attempts.
   */
  public boolean isBug() {
    return step.startsWith("#") && sampleAttempt == 0;
  }

  @Override
  public String toString() {
    return count + " × step " + step + " of " + workflowType + ": " + failureType;
  }
}
