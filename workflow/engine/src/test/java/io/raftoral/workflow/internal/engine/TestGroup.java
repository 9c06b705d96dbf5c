package io.raftoral.workflow.internal.engine;

import io.raftoral.raft.ProposalResult;
import io.raftoral.raft.Status;
import io.raftoral.raft.driver.Group;
import io.raftoral.raft.driver.Group.ProposalListener;
import io.raftoral.raft.driver.Group.ReadListener;
import io.raftoral.raft.membership.ConfChange;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A fake Raft group handle that appends, delays, rejects or drops a node's proposals, as the test
 * chooses.
 */
final class TestGroup implements Group {
  /** How proposals are handled. */
  enum Mode {
    APPEND,
    HOLD,
    LOSE,
    REFUSE
  }

  /** A proposal that {@link Mode#HOLD} has kept out of the log. */
  record Held(byte[] command, long term, ProposalListener listener) {}

  private final TestCluster cluster;
  private final int node;
  private final List<Held> heldProposals = new ArrayList<>();
  private Mode mode = Mode.APPEND;
  private ProposalResult.Reason reason = ProposalResult.Reason.OVERLOADED;
  private @Nullable Long leaseUntilNanos;
  private long leaseTerm;
  private boolean quorumResponds;
  private int confirmationRequests;
  private long transferredTo;
  private int proposals;
  private int refusedForTerm;
  private long electionGraceMs;

  /** How long a quorum takes to confirm this node's leadership. */
  long confirmationDelayMs;

  TestGroup(TestCluster cluster, int node) {
    this.cluster = cluster;
    this.node = node;
  }

  void mode(Mode newMode) {
    mode = newMode;
  }

  void refuse(ProposalResult.Reason why) {
    mode = Mode.REFUSE;
    reason = why;
  }

  /**
   * Overrides the lease expiry. With null, the leader has an unlimited lease and other nodes have
   * none.
   */
  void lease(@Nullable Long untilNanos) {
    leaseUntilNanos = untilNanos;
  }

  /** Sets whether a quorum confirms leadership while the lease is overridden. */
  void quorum(boolean responds) {
    quorumResponds = responds;
  }

  /** Returns the number of leadership confirmation requests. */
  int questions() {
    return confirmationRequests;
  }

  /** Overrides the term in which the node holds its lease. Zero uses the engine's term. */
  void leaseTerm(long term) {
    leaseTerm = term;
  }

  List<Held> held() {
    return heldProposals;
  }

  int proposals() {
    return proposals;
  }

  /** Returns the number of commands that were rejected for a stale term. */
  int refusedForTerm() {
    return refusedForTerm;
  }

  long transferredTo() {
    return transferredTo;
  }

  long electionGraceMs() {
    return electionGraceMs;
  }

  @Override
  public void requestElectionGrace(long graceMs) {
    electionGraceMs = graceMs;
  }

  @Override
  public long id() {
    return TestCluster.GROUP;
  }

  @Override
  public void propose(byte[] command, ProposalListener listener) {
    send(command, ANY_TERM, listener);
  }

  private void send(byte[] command, long term, ProposalListener listener) {
    proposals++;
    switch (mode) {
      case APPEND -> cluster.append(node, command, listener);
      case HOLD -> heldProposals.add(new Held(command, term, listener));
      case LOSE -> {}
      case REFUSE -> cluster.later(() -> listener.refused(reason, 0));
    }
  }

  @Override
  public void propose(List<byte[]> commands, long term, ProposalListener listener) {
    for (byte[] command : commands) {
      if (cluster.term() == term) {
        send(command, term, listener);
      } else {
        refusedForTerm++;
        cluster.later(() -> listener.refused(ProposalResult.Reason.NOT_LEADER, 0));
      }
    }
  }

  @Override
  public void proposeChange(ConfChange change, ProposalListener listener) {
    throw new UnsupportedOperationException("membership is the node's business");
  }

  @Override
  public void read(ReadListener listener) {
    cluster.later(
        cluster.leader() == 0
            ? listener::failed
            : () -> listener.confirmed(cluster.committedIndex()));
  }

  @Override
  public void confirmLeadership(long term, ReadListener listener) {
    confirmationRequests++;
    if (!cluster.leads(node) || cluster.term() != term) {
      cluster.later(listener::failed);
    } else if (confirmationDelayMs > 0) {
      cluster.runtime.schedule(
          confirmationDelayMs, () -> listener.confirmed(cluster.committedIndex()));
    } else if (quorumResponds) {
      cluster.later(() -> listener.confirmed(cluster.committedIndex()));
    }
  }

  @Override
  public void transferLeadership(long to, long term) {
    transferredTo = to;
  }

  @Override
  public long leaseUntilNanos(long term) {
    if (leaseTerm != 0 && leaseTerm != term) {
      return Long.MIN_VALUE;
    }
    if (leaseUntilNanos != null) {
      return leaseUntilNanos;
    }
    return cluster.leads(node) ? Long.MAX_VALUE : Long.MIN_VALUE;
  }

  @Override
  public void status(Consumer<Status> consumer) {
    cluster.later(() -> consumer.accept(cluster.status(node)));
  }
}
