package io.raftoral.simulation.workload;

import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.check.Marks;
import io.raftoral.simulation.check.Marks.Mark;
import io.raftoral.simulation.workflow.WorkflowCluster;
import io.raftoral.simulation.world.SimRandom;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.internal.engine.WorkflowEngine;
import io.raftoral.workflow.internal.wire.Request;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Pauses and resumes {@link OperatedWorkflow} at random, and checks that no body starts during a
 * pause, except for attempts that were in flight when their node applied it.
 */
final class PauseOperator {
  private final WorkflowCluster cluster;
  private final PauseRules rules;
  private final Marks marks;
  private final SimRandom random;
  private final Consumer<Request.Command> sender;
  private final double pauseChance;
  private final double resumeChance;

  /**
   * For each running node and the last index of each batch that it has applied, how many effects
   * were in flight afterwards, less the bodies that have started since.
   */
  private final Map<Integer, TreeMap<Long, Integer>> inFlight = new HashMap<>();

  private long requests;
  private boolean healed;

  PauseOperator(
      WorkflowCluster cluster,
      PauseRules rules,
      Marks marks,
      SimRandom random,
      Consumer<Request.Command> sender) {
    this.cluster = cluster;
    this.rules = rules;
    this.marks = marks;
    this.random = random;
    this.sender = sender;
    pauseChance = random.pick(0.05, 0.2);
    resumeChance = random.pick(0.03, 0.1, 0.3);
  }

  /** May send a request. Once the faults have ended, it only releases the held steps. */
  void poll() {
    if (healed ? rules.holdsSteps() : random.chance(resumeChance)) {
      send(true, healed ? 0 : random.pick(0, 0, 2, 20));
    } else if (!healed && random.chance(pauseChance)) {
      send(false, 0);
    }
  }

  private void send(boolean resume, int rate) {
    sender.accept(
        new Request.PauseType(OperatedWorkflow.TYPE, resume, rate, 1_000, "pause" + ++requests));
  }

  void heal() {
    healed = true;
  }

  void onApplied(int node, long index, WorkflowEngine engine) {
    inFlight
        .computeIfAbsent(node, _ -> new TreeMap<>())
        .put(index, engine.status().effectsInFlight());
  }

  void onDied(int node) {
    inFlight.remove(node);
  }

  /**
   * Checks a body that is starting. An at-most-once attempt is in flight from when it proposes its
   * intent, which the node's count does not show.
   */
  void onBodyStarted(int node, EffectContext effect, boolean atMostOnce) {
    if (rules.pauseIndex() == PauseRules.NOT_PAUSED) {
      if (rules.holdsSteps()) {
        marks.hit(Mark.STEP_RESUMED_AT_A_RATE);
      }
      return;
    }
    TreeMap<Long, Integer> batches = inFlight.getOrDefault(node, new TreeMap<>());
    Long batch = atMostOnce ? null : batches.ceilingKey(rules.pauseIndex());
    if (rules.becameDueInPause(EffectLedger.runOf(effect))
        || batch != null && batches.merge(batch, -1, Integer::sum) < 0) {
      cluster.violated(
          Invariant.COMMANDS,
          node,
          "no body to start during the pause that began in entry " + rules.pauseIndex(),
          "it starts: " + effect);
    }
  }
}
