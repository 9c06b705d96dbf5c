package io.raftoral.simulation.workflow;

import io.raftoral.raft.driver.StateMachine.Committed;
import io.raftoral.workflow.internal.engine.state.model.OwnerTable;

/** The expected replicated state of the engine, against which the nodes are checked. */
public interface ReferenceModel {
  /** Returns the owner table as of the latest entry that any node has applied. */
  OwnerTable owners();

  /**
   * Handles an entry that a node has applied. The digest is 0 if the node has not written it yet.
   */
  void onApplied(int node, Committed entry, long digest);

  /**
   * Checks that no timer, timeout, schedule or queue that was due before {@code limitMs} still
   * waits.
   */
  void checkDeadlines(long limitMs);
}
