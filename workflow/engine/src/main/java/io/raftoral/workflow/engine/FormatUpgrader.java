package io.raftoral.workflow.engine;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftoral.raft.ProposalResult;
import io.raftoral.raft.driver.Group.ProposalListener;
import io.raftoral.workflow.engine.cluster.ClusterCapabilities;
import io.raftoral.workflow.engine.cluster.GroupClock;
import io.raftoral.workflow.engine.cluster.Proposer;
import io.raftoral.workflow.engine.runtime.EngineRuntime;
import io.raftoral.workflow.engine.state.model.Command;
import io.raftoral.workflow.wire.Format;
import io.raftoral.workflow.wire.FormatFeature;
import io.raftoral.workflow.wire.Request;
import java.util.HexFormat;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * Raises the group's {@link Format} as soon as every member has announced a newer one. The leader
 * proposes the change. If the proposal is lost in a leader change, the next leader repeats it.
 * Thread-safe.
 */
final class FormatUpgrader implements ProposalListener {
  private static final long RETRY_MS = 100;

  private final EngineRuntime runtime;
  private final Proposer proposer;
  private final ClusterCapabilities capabilities;
  private final GroupClock clock;
  private final BooleanSupplier needsRestoreId;

  /** The last format that was proposed and not rejected. Members may announce a newer one later. */
  @GuardedBy("this")
  private int proposedFormat;

  FormatUpgrader(
      EngineRuntime runtime,
      Proposer proposer,
      ClusterCapabilities capabilities,
      GroupClock clock,
      BooleanSupplier needsRestoreId) {
    this.needsRestoreId = needsRestoreId;
    this.runtime = runtime;
    this.proposer = proposer;
    this.capabilities = capabilities;
    this.clock = clock;
  }

  /**
   * Called when this node becomes the active leader. A proposal from an earlier term may have been
   * lost.
   */
  void onActivated() {
    synchronized (this) {
      proposedFormat = 0;
    }
    maybeRaise();
  }

  /** Proposes a newer format if every member has announced it, and a missing restore ID. */
  void maybeRaise() {
    raise(capabilities.announcedFormat());
    if (proposer.isLeader()
        && FormatFeature.RECOVERY.isIn(capabilities.format())
        && needsRestoreId.getAsBoolean()) {
      String id = HexFormat.of().toHexDigits(runtime.randomLong());
      var assign = new Request.ChangeRecovery(Request.ChangeRecovery.Kind.ASSIGN_ID, List.of(), id);
      proposer.propose(new Command.ChangeRecovery(clock.nowMs(), assign), this);
    }
  }

  /**
   * Like {@link #maybeRaise}, but ignores members that have never been up. They must first start
   * with a release that supports the format.
   */
  void maybeRaiseIgnoringUnseenMembers() {
    raise(capabilities.formatOfSeenMembers());
  }

  private void raise(int announced) {
    if (announced <= capabilities.format() || !proposer.isLeader()) {
      return;
    }
    synchronized (this) {
      if (announced <= proposedFormat) {
        return;
      }
      proposedFormat = announced;
    }
    String clusterId = HexFormat.of().toHexDigits(runtime.randomLong());
    proposer.propose(new Command.RaiseFormat(clock.nowMs(), announced, clusterId), this);
  }

  @Override
  public void appended(long term, long index) {}

  @Override
  public void refused(ProposalResult.Reason reason, long leader) {
    synchronized (this) {
      proposedFormat = 0;
    }
    runtime.schedule(RETRY_MS, this::maybeRaise);
  }
}
