package io.raftoral.simulation.workflow;

import io.raftoral.raft.driver.StateMachine.Committed;
import io.raftoral.simulation.world.SimRandom;
import io.raftoral.workflow.HistoryExporter;
import io.raftoral.workflow.NodeListener;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.engine.WorkflowEngine;
import io.raftoral.workflow.internal.engine.cluster.EngineConfig;
import io.raftoral.workflow.internal.engine.quarantine.CrashStore;
import io.raftoral.workflow.internal.engine.runtime.EngineRuntime;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Configures the workflow engines of a simulated cluster, and receives their events. */
public interface EngineSetup {
  /** Returns the engine configuration for a node's new process. */
  EngineConfig config(int node, SimRandom random);

  /** Returns the workflow types of a node's new process. */
  List<WorkflowType<?, ?>> types(int node, SimRuntime runtime);

  /**
   * Returns the code fingerprint that a node announces for one of its workflow types. It cannot be
   * computed from class files, because the simulated builds in one JVM may share them.
   */
  default int fingerprint(int node, WorkflowType<?, ?> type) {
    return 1;
  }

  /** Returns the exporters of a process, by name. */
  default Map<String, HistoryExporter> exporters(SimRuntime runtime) {
    return Map.of();
  }

  NodeListener listener(int node);

  /** Called when the engine of a new process has been bound to its group. */
  default void bound(WorkflowEngine engine) {}

  /** Where a node records its crashes; null if it does not. */
  default @Nullable CrashStore crashStore(int node) {
    return null;
  }

  EngineThreads.Kind threads();

  /**
   * Returns the probability that a new process's threads are preempted after reading applied state.
   */
  default double preemptionChance(SimRandom random) {
    return 0;
  }

  /** Whether a node may now stall before it applies committed entries. */
  default boolean applyMayStall() {
    return true;
  }

  /** Whether followers commit entries before the leader, where the engine allows it. */
  default boolean followersCommit() {
    return true;
  }

  /** Whether wall clocks may jump while a timer is pending. */
  default boolean clocksAreSet() {
    return true;
  }

  /** A node is about to apply these entries together. */
  default void applying(int node, List<Committed> entries) {}

  /**
   * Whether the records of these entries must be {@linkplain #recordWritten written} before the
   * engine reacts to them.
   */
  default boolean watchesWrites(List<Committed> entries) {
    return true;
  }

  /** The node has applied these entries. */
  default void applied(int node, List<Committed> entries, WorkflowEngine engine) {}

  /**
   * Called before a thread runs the body of a side effect, and again after the body has returned.
   * To crash the node at this point, {@linkplain SimRuntime#hold() park} the thread and then kill
   * the node.
   */
  default void atEffect(
      int node, SimRuntime runtime, EngineRuntime.EffectRun effect, boolean returned) {}

  /** The leader of a term asks another node to take over. */
  default void onLeadershipTransfer(int node, long term) {}

  /**
   * A node has written or removed a record of a run.
   *
   * @param before the previous value, or null
   * @param value the new value, or null for a deletion
   */
  default void recordWritten(
      int node, StateKey key, byte @Nullable [] before, byte @Nullable [] value) {}

  /** Called when a node's process has exited, which ends its running effects. */
  default void died(int node) {}
}
