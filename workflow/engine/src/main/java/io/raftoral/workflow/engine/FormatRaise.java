package io.raftoral.workflow.engine;

import io.raftoral.raft.ProposalResult;
import io.raftoral.raft.driver.Group.ProposalListener;
import io.raftoral.workflow.engine.run.ClusterCapabilities;
import io.raftoral.workflow.engine.run.GroupClock;
import io.raftoral.workflow.engine.run.Proposer;
import io.raftoral.workflow.engine.runtime.EngineRuntime;
import io.raftoral.workflow.engine.state.Command;
import io.raftoral.workflow.wire.Format;
import java.util.HexFormat;

/**
 * Raises the group's {@link Format} as soon as every member has announced a newer one. The active node proposes it; a proposal
 * that is lost with its leader is made again by the next one. Any thread.
 */
final class FormatRaise implements ProposalListener {
  private static final long AGAIN_MS = 100;

  private final EngineRuntime runtime;
  private final Proposer proposer;
  private final ClusterCapabilities capabilities;
  private final GroupClock clock;

  /** Which format was proposed last, and not refused. Others may know a newer one later. */
  private int proposed;

  FormatRaise(EngineRuntime runtime, Proposer proposer, ClusterCapabilities capabilities, GroupClock clock) {
    this.runtime = runtime;
    this.proposer = proposer;
    this.capabilities = capabilities;
    this.clock = clock;
  }

  /** This node became active: what it proposed in an earlier term may be lost. */
  void activated() {
    synchronized (this) {
      proposed = 0;
    }
    look();
  }

  /** Something changed that may allow a newer format. */
  void look() {
    raise(capabilities.announcedFormat());
  }

  /** Counts members that have never been up as new: their first start has to be in a release that knows the format. */
  void lookAtThoseSeen() {
    raise(capabilities.formatOfThoseSeen());
  }

  private void raise(int announced) {
    if (announced <= capabilities.format() || !proposer.leads()) {
      return;
    }
    synchronized (this) {
      if (announced <= proposed) {
        return;
      }
      proposed = announced;
    }
    String clusterId = HexFormat.of().toHexDigits(runtime.randomLong());
    proposer.propose(new Command.Raise(clock.nowMs(), announced, clusterId), this);
  }

  @Override
  public void appended(long term, long index) {}

  @Override
  public void refused(ProposalResult.Reason reason, long leader) {
    synchronized (this) {
      proposed = 0;
    }
    runtime.schedule(AGAIN_MS, this::look);
  }
}
