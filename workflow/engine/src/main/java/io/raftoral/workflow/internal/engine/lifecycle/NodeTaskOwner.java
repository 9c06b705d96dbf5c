package io.raftoral.workflow.internal.engine.lifecycle;

import io.raftoral.raft.driver.Group.ProposalListener;
import io.raftoral.workflow.internal.engine.cluster.ClusterCapabilities;
import io.raftoral.workflow.internal.engine.cluster.GroupClock;
import io.raftoral.workflow.internal.engine.cluster.Proposer;
import io.raftoral.workflow.internal.engine.owners.Ownership;
import io.raftoral.workflow.internal.engine.replica.EffectAdmission;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.model.Epoch;
import io.raftoral.workflow.internal.engine.task.TaskOwner;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Gives the task board, which offers tasks to workers, access to this node's slot ownership and to
 * the Raft log.
 */
record NodeTaskOwner(
    Ownership ownership,
    EffectAdmission admission,
    ClusterCapabilities capabilities,
    Proposer proposer,
    GroupClock clock,
    Supplier<CompletableFuture<?>> readBarriers)
    implements TaskOwner {
  @Override
  public Epoch epoch(int slot) {
    return ownership.epoch(slot);
  }

  @Override
  public boolean holdsLease(int slot, Epoch epoch) {
    return admission.holdsLease(slot, epoch);
  }

  @Override
  public boolean isMember(String node) {
    return capabilities.mayBeMember(node);
  }

  @Override
  public CompletableFuture<?> readBarrier() {
    return readBarriers.get();
  }

  @Override
  public void proposeEnd(String execution, Epoch epoch, boolean hasResult) {
    proposer.proposeAsOwner(
        new Command.EndExecution(clock.nowMs(), epoch, execution, hasResult),
        ProposalListener.IGNORE);
  }
}
