package io.raftoral.simulation.workload;

import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.workflow.WorkflowCluster;
import io.raftoral.workflow.EffectContext;
import java.util.HashMap;
import java.util.Map;

/**
 * Checks the idempotency keys that side effects receive.
 *
 * <ul>
 *   <li>Every execution of an attempt has the same key.
 *   <li>All attempts of an at-least-once step have the operation key.
 *   <li>An at-most-once step has a key per attempt.
 * </ul>
 */
final class KeyRules {
  private record Attempt(long run, String operationKey, int number) {}

  private final WorkflowCluster cluster;
  private final Map<Attempt, String> keys = new HashMap<>();

  KeyRules(WorkflowCluster cluster) {
    this.cluster = cluster;
  }

  /** Checks an execution that begins. */
  void check(EffectContext effect, int node, boolean atMostOnce) {
    Attempt attempt =
        new Attempt(EffectLedger.runOf(effect), effect.operationKey(), effect.attempt());
    String first = keys.computeIfAbsent(attempt, _ -> effect.idempotencyKey());
    require(effect, node, first, "the key of its earlier execution");
    if (atMostOnce) {
      require(effect, node, effect.attemptKey(), "a key of its own");
    } else {
      require(effect, node, effect.operationKey(), "the operation key");
    }
  }

  private void require(EffectContext effect, int node, String key, String meaning) {
    if (!effect.idempotencyKey().equals(key)) {
      cluster.violated(
          Invariant.I9_JOURNAL,
          node,
          "attempt "
              + effect.attempt()
              + " of "
              + effect.operationKey()
              + " to have "
              + meaning
              + ", "
              + key,
          "it has " + effect.idempotencyKey());
    }
  }
}
