package io.raftoral.simulation.workload;

import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.check.Marks;
import io.raftoral.simulation.check.Marks.Mark;
import io.raftoral.simulation.workflow.WorkflowCluster;
import io.raftoral.workflow.EffectContext;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Checks the idempotency keys that side effects receive.
 *
 * <ul>
 *   <li>Every execution of an attempt has the same key, whichever edition its node's code declares.
 *   <li>In an edition 3 run, all attempts of an at-least-once step have the operation key.
 *   <li>In an older run, a retry keeps the key only if edition 3 code has recorded the failure.
 *   <li>An at-most-once step has a key per attempt.
 * </ul>
 */
final class KeyRules {
  private record Attempt(long run, String operationKey, int number) {
    Attempt previous() {
      return new Attempt(run, operationKey, number - 1);
    }
  }

  /**
   * The executions of an attempt.
   *
   * @param safeDefaults whether their code had the defaults of edition 3; both values during a move
   */
  private record Executions(String key, Set<Boolean> safeDefaults) {}

  private final WorkflowCluster cluster;
  private final Marks marks;
  private final EditionRules editions;
  private final Map<Attempt, Executions> attempts = new HashMap<>();

  KeyRules(WorkflowCluster cluster, Marks marks, EditionRules editions) {
    this.cluster = cluster;
    this.marks = marks;
    this.editions = editions;
  }

  /** Checks an execution that begins. */
  void check(EffectContext effect, int node, boolean atMostOnce, StepOptions code) {
    Attempt attempt = attemptOf(effect);
    Executions executions =
        attempts.computeIfAbsent(
            attempt, _ -> new Executions(effect.idempotencyKey(), new HashSet<>()));
    require(effect, node, executions.key(), "the key of its earlier execution");
    if (executions.safeDefaults().add(code.hasSafeDefaults())
        && executions.safeDefaults().size() > 1) {
      marks.hit(Mark.ATTEMPT_REPEATED_IN_ANOTHER_EDITION);
    }
    if (atMostOnce) {
      require(effect, node, effect.attemptKey(), "a key of its own");
    } else if (editions.editionOf(attempt.run()) >= 3) {
      require(effect, node, effect.operationKey(), "the operation key");
    }
  }

  /**
   * Checks an at-least-once step that only its body can fail. A timeout may be recorded by code
   * that has not executed the attempt.
   */
  void checkWithoutTimeouts(EffectContext effect, int node, StepOptions code) {
    check(effect, node, false, code);
    Attempt attempt = attemptOf(effect);
    Executions previous = attempts.get(attempt.previous());
    if (previous == null || previous.safeDefaults().size() > 1) {
      return;
    }
    if (previous.safeDefaults().contains(true)) {
      require(effect, node, previous.key(), "the key of the previous attempt");
    } else if (editions.editionOf(attempt.run()) < 3) {
      require(effect, node, effect.attemptKey(), "a key of its own");
    }
  }

  private static Attempt attemptOf(EffectContext effect) {
    return new Attempt(EffectLedger.runOf(effect), effect.operationKey(), effect.attempt());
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
