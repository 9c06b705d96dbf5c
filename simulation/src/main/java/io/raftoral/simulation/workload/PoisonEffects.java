package io.raftoral.simulation.workload;

import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.check.Marks;
import io.raftoral.simulation.check.Marks.Mark;
import io.raftoral.simulation.workflow.SimRuntime;
import io.raftoral.simulation.workflow.WorkflowCluster;
import io.raftoral.simulation.world.SimRandom;
import io.raftoral.simulation.world.World;
import io.raftoral.simulation.world.World.EventKind;
import io.raftoral.workflow.RunProblem;
import io.raftoral.workflow.internal.engine.WorkflowEngine;
import io.raftoral.workflow.internal.engine.quarantine.CrashStore;
import io.raftoral.workflow.internal.engine.runtime.EngineRuntime.EffectRun;
import java.nio.LongBuffer;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * In some plans, one side effect kills every process that executes it. It must be quarantined after
 * a few crashes of each node. An operator then fixes it and releases every quarantined run, and
 * these runs must finish like all others.
 */
final class PoisonEffects {
  private static final double PLAN_CHANCE = 0.15;
  private static final double EFFECT_CHANCE = 0.3;

  /**
   * The most crashes that a node may need to quarantine the run. Three or four are usual, but a
   * crash does not identify its cause if other runs or branches were executing too.
   */
  private static final int MAX_CRASHES_PER_NODE = 8;

  /**
   * A poison effect that is not retried for this long is at-most-once, or its run has ended.
   * Another is then chosen.
   */
  private static final int POISON_EXPIRY_ELECTION_TIMEOUTS = 10;

  private static final long NANOS_PER_MS = 1_000_000;

  private final World world;
  private final WorkflowCluster cluster;
  private final Marks marks;
  private final SimRandom random;
  private final boolean enabled;
  private final Map<Integer, CrashStore> stores = new HashMap<>();
  private final Map<Integer, Integer> crashes = new HashMap<>();
  private @Nullable EffectRun poison;
  private long crashedNanos;
  private boolean healed;
  private boolean fixed;

  private static final class MemoryStore implements CrashStore {
    private static final int WORDS = 1_024;

    private long[] table = {};
    private String suspects = "";

    @Override
    public long[] previousTable() {
      return table;
    }

    @Override
    public LongBuffer newTable() {
      table = new long[WORDS];
      return LongBuffer.wrap(table);
    }

    @Override
    public String loadSuspects() {
      return suspects;
    }

    @Override
    public void saveSuspects(String text) {
      suspects = text;
    }
  }

  PoisonEffects(World world, WorkflowCluster cluster, Marks marks, boolean allowed) {
    this.world = world;
    this.cluster = cluster;
    this.marks = marks;
    random = world.random("poison");
    enabled = allowed && random.chance(PLAN_CHANCE);
  }

  /** Returns the crash records of a node; null if this plan has none. */
  @Nullable CrashStore store(int node) {
    return enabled ? stores.computeIfAbsent(node, _ -> new MemoryStore()) : null;
  }

  /** A thread is about to execute an effect. Does not return if the effect kills its process. */
  void beforeEffect(int node, SimRuntime runtime, EffectRun effect) {
    if (!enabled || fixed) {
      return;
    }
    boolean needsNewPoison =
        poison == null
            || world.nowNanos() - crashedNanos
                > POISON_EXPIRY_ELECTION_TIMEOUTS * cluster.electionTimeoutMs() * NANOS_PER_MS;
    if (needsNewPoison && !healed && !effect.equals(poison) && random.chance(EFFECT_CHANCE)) {
      poison = effect;
      crashes.clear();
    }
    if (effect.equals(poison)) {
      crashedNanos = world.nowNanos();
      cluster.traceWorkflow(node, effect + " kills the process");
      if (crashes.merge(node, 1, Integer::sum) > MAX_CRASHES_PER_NODE) {
        cluster.violated(
            Invariant.I12_BOUNDS,
            node,
            "a run to be quarantined after at most " + MAX_CRASHES_PER_NODE + " crashes",
            effect + " kills the process again");
      }
      world.after(
          0,
          World.NOBODY,
          EventKind.FAULT,
          () -> cluster.restartNode(node, random.between(1, cluster.electionTimeoutMs())));
      runtime.hold();
    }
  }

  /**
   * A node reports a quarantined run. It does so again after each restart, until the run is
   * released.
   */
  void quarantined(int node, String workflowId) {
    marks.hit(Mark.RUN_QUARANTINED);
    world.later(
        random.between(1, 4 * cluster.electionTimeoutMs()) * NANOS_PER_MS,
        () -> {
          fixed = true;
          cluster.onNode(node, engine -> release(node, engine, workflowId));
        });
  }

  private void release(int node, WorkflowEngine engine, String workflowId) {
    RunProblem problem = engine.views().resolveBlocked(workflowId, true).problem();
    if (problem != null && isQuarantine(problem.message())) {
      cluster.violated(
          Invariant.I9_JOURNAL,
          node,
          workflowId + " to be released from quarantine",
          problem.message());
    }
  }

  /** Whether the message of a blocked replica reports a quarantine. */
  static boolean isQuarantine(String problem) {
    return problem.startsWith("quarantined");
  }

  /**
   * Poisons no further effect. The current one stays, because most plans end before its quarantine.
   */
  void heal() {
    healed = true;
  }
}
