package io.raftoral.workflow;

import io.raftoral.workflow.internal.base.AttemptKeySource;
import java.util.Map;

/**
 * Identifies one execution of a side effect, and provides the keys to pass to external services.
 *
 * @param workflowId the run's workflow ID
 * @param effect the name of the side effect
 * @param attempt the attempt number, starting at 1
 * @param idempotencyKey the key by which a service should deduplicate. For an at-least-once side
 *     effect, all attempts share it. In stored runs of editions 1 and 2, and for at-most-once side
 *     effects, it is the {@link #attemptKey}
 * @param operationKey a key shared by all attempts of this side effect. It differs for every other
 *     side effect and run, including those of other clusters with the same name
 * @param fencingToken a number that never decreases for a workflow and increases when another node
 *     takes it over. A service that stores the highest token per workflow can reject requests from
 *     a previous owner
 * @param node the name of the node that executes the side effect
 * @param progress reports the progress of a long-running side effect and provides that of earlier
 *     attempts
 * @param workflowType the name of the run's workflow type
 * @param headers the run's headers, sorted by name; see {@link StartOptions#withHeader}
 * @param mayHaveBegun whether this side effect may already have started, in an earlier attempt or
 *     on a node that has since failed. If false, there is no need to check whether it was already
 *     performed. Always true if the cluster's state cannot rule it out, for example for the first
 *     side effect of a run
 * @param counts records the resources that this side effect consumes and provides the run's totals
 *     so far
 */
public record EffectContext(
    String workflowId,
    String effect,
    int attempt,
    String idempotencyKey,
    String operationKey,
    long fencingToken,
    String node,
    EffectProgress progress,
    String workflowType,
    Map<String, String> headers,
    boolean mayHaveBegun,
    EffectCounts counts) {

  /** Returns the key by which a service should deduplicate. */
  @Override
  public String idempotencyKey() {
    if (progress instanceof AttemptKeySource source) {
      source.onKeyRead(true);
    }
    return idempotencyKey;
  }

  /** Returns the key that all attempts of this side effect share. */
  @Override
  public String operationKey() {
    if (progress instanceof AttemptKeySource source) {
      source.onKeyRead(false);
    }
    return operationKey;
  }

  /**
   * Returns a key shared by every execution of this attempt, on any node, and by no other attempt.
   * Use it for a service that would answer every retry with the stored failure of the first
   * attempt. Such a service performs the call again if an attempt succeeded and its reply was lost.
   */
  public String attemptKey() {
    return progress instanceof AttemptKeySource source ? source.attemptKey() : idempotencyKey;
  }

  /**
   * Returns whether both contexts identify the same execution. Reported progress and counts are
   * ignored.
   */
  @Override
  public boolean equals(Object other) {
    return other instanceof EffectContext that
        && idempotencyKey.equals(that.idempotencyKey)
        && operationKey.equals(that.operationKey)
        && effect.equals(that.effect)
        && attempt == that.attempt
        && fencingToken == that.fencingToken
        && node.equals(that.node);
  }

  @Override
  public int hashCode() {
    return idempotencyKey.hashCode();
  }
}
