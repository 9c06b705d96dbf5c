package io.raftoral.workflow.internal.engine;

import io.raftoral.raft.Status;
import io.raftoral.raft.driver.Group;
import io.raftoral.raft.membership.ConfChange;
import java.util.List;
import java.util.function.Consumer;

/**
 * The group of an engine that only replays stored runs. It has no log and no peers, so nothing can
 * be proposed.
 */
record DetachedGroup(long id) implements Group {
  private static IllegalStateException detached() {
    return new IllegalStateException("an engine that only replays stored runs has no Raft group");
  }

  @Override
  public void propose(byte[] command, ProposalListener listener) {
    throw detached();
  }

  @Override
  public void propose(List<byte[]> commands, long term, ProposalListener listener) {
    throw detached();
  }

  @Override
  public void proposeChange(ConfChange change, ProposalListener listener) {
    throw detached();
  }

  @Override
  public void read(ReadListener listener) {
    throw detached();
  }

  @Override
  public void confirmLeadership(long term, ReadListener listener) {
    throw detached();
  }

  @Override
  public void transferLeadership(long node, long term) {
    throw detached();
  }

  @Override
  public long leaseUntilNanos(long term) {
    return Long.MIN_VALUE;
  }

  @Override
  public void status(Consumer<Status> consumer) {
    throw detached();
  }
}
