package io.raftoral.workflow.internal.node;

import io.raftoral.node.ReplicatedMembership;
import io.raftoral.proto.Roster;
import io.raftoral.raft.membership.ConfState;
import io.raftoral.workflow.internal.engine.WorkflowEngine;
import io.raftoral.workflow.internal.engine.state.codec.CommandCodec;
import io.raftoral.workflow.internal.engine.state.model.Command;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Exposes the workflow engine's roster and configuration to the shared membership code. */
record EngineMembership(WorkflowEngine engine) implements ReplicatedMembership {
  @Override
  public Roster roster() {
    return engine.roster();
  }

  @Override
  public ConfState configuration() {
    return engine.configuration();
  }

  @Override
  public long leader() {
    return engine.leadership().role().leader();
  }

  @Override
  public byte[] rosterCommand(Roster next) {
    return CommandCodec.encode(new Command.UpdateRoster(0, next));
  }

  @Override
  public CompletableFuture<@Nullable Void> whenApplied(long index) {
    return engine.waits().awaitIndex(index);
  }

  @Override
  public void transferLeadership(long node) {
    engine.transferLeadership(node);
  }

  @Override
  public boolean isStandby(long node) {
    return engine.standbys().contains(node);
  }
}
