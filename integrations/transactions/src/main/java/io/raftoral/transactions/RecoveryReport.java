package io.raftoral.transactions;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * What {@link Transactions#reconcile} found in the database after a restore.
 *
 * @param stateTime the cluster time of the restored state; later messages must be sent again
 * @param lostSteps by workflow ID, the keys in {@code raftoral_steps} of the steps that have
 *     committed, but have no result in the restored journals
 * @param lostStarts by workflow ID, the reasons why outbox starts could not be repeated
 * @param resentStarts the number of outbox starts that were sent again
 * @param warnings the reasons why this report may be incomplete
 */
public record RecoveryReport(
    Instant stateTime,
    Map<String, List<String>> lostSteps,
    Map<String, List<String>> lostStarts,
    long resentStarts,
    List<String> warnings) {
  /** Returns the workflow IDs that must stay held until they are reviewed. */
  public Set<String> workflowIds() {
    Set<String> ids = new TreeSet<>(lostSteps.keySet());
    ids.addAll(lostStarts.keySet());
    return ids;
  }
}
