package io.raftoral.simulation.workflow;

import io.raftoral.raft.membership.ConfState;
import io.raftoral.simulation.plan.Fault;
import io.raftoral.simulation.plan.SimPlan;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;

/**
 * A workload that sends requests to the workflow engine and checks the results. The implementations
 * test Raftoral itself, and are not part of this library.
 */
public interface EngineWorkload extends EngineSetup {
  /** Creates the workload of a cluster. */
  interface Factory {
    /**
     * Creates the workload before any node starts.
     *
     * @param members the initial members
     * @param leasesHold whether the clocks are accurate enough for leases
     */
    EngineWorkload create(WorkflowCluster cluster, ConfState members, boolean leasesHold);
  }

  /** Returns the model that receives every applied entry. */
  ReferenceModel reference();

  /** Called once, before the nodes first start. */
  default void beforeNodesStart(SimPlan plan) {}

  /** Called once, after the nodes have first started. */
  default void afterNodesStart(SimPlan plan) {}

  /** Sends a burst of requests. */
  default void rush(int requests) {}

  /** Lets side effects fail on a node, if the workload supports that. */
  default void failEffects(int node, Fault.EffectsFail fault) {}

  /**
   * Called when a leader has appended a reassignment of this node's slots (partitions of the
   * workflow IDs).
   */
  default void onHandoff(int node, BitSet slots) {}

  /** Stops starting new work. All started work must then finish. */
  void heal();

  /** Describes the work that has not finished, or returns null. */
  @Nullable String waitsFor();

  /** Checks the state of every engine after all work has finished. */
  void audit();

  /** Returns the number of finished runs. */
  long finished();
}
