package io.raftoral.workflow.internal.engine;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftoral.raft.ProposalResult;
import io.raftoral.raft.driver.Group.ProposalListener;
import io.raftoral.workflow.internal.engine.cluster.ClusterCapabilities;
import io.raftoral.workflow.internal.engine.cluster.GroupClock;
import io.raftoral.workflow.internal.engine.cluster.Proposer;
import io.raftoral.workflow.internal.engine.runtime.EngineRuntime;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.wire.Format;
import io.raftoral.workflow.internal.wire.Request;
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

  /** How long a new cluster waits for initial members that are down. */
  private static final long DOWN_MEMBER_TIMEOUT_MS = 1_000;

  private final EngineRuntime runtime;
  private final Proposer proposer;
  private final ClusterCapabilities capabilities;
  private final GroupClock clock;
  private final BooleanSupplier needsRestoreId;
  private final BooleanSupplier hasRuns;

  /** The last format that was proposed and not rejected. Members may announce a newer one later. */
  @GuardedBy("this")
  private int proposedFormat;

  FormatUpgrader(
      EngineRuntime runtime,
      Proposer proposer,
      ClusterCapabilities capabilities,
      GroupClock clock,
      BooleanSupplier needsRestoreId,
      BooleanSupplier hasRuns) {
    this.hasRuns = hasRuns;
    this.needsRestoreId = needsRestoreId;
    this.runtime = runtime;
    this.proposer = proposer;
    this.capabilities = capabilities;
    this.clock = clock;
  }

  /**
   * Called when this node becomes the active leader, or the upgrader. A proposal from an earlier
   * term may have been lost.
   */
  void onActivated() {
    synchronized (this) {
      proposedFormat = 0;
    }
    maybeRaise();
    awaitDownMembers();
  }

  /** A member that is up is awaited without a limit, because a slow disk can delay it. */
  private void awaitDownMembers() {
    if (proposer.isUpgrader() && !hasRuns.getAsBoolean()) {
      runtime.schedule(
          DOWN_MEMBER_TIMEOUT_MS,
          () -> {
            if (!capabilities.expectsAnnouncement()) {
              raiseIfNew();
            }
            awaitDownMembers();
          });
    }
  }

  /** Proposes a newer format if every member has announced it, and a missing restore ID. */
  void maybeRaise() {
    raise(capabilities.announcedFormat());
    if (proposer.isLeader() && needsRestoreId.getAsBoolean()) {

      String id = HexFormat.of().toHexDigits(runtime.randomLong());
      var assign = new Request.ChangeRecovery(Request.ChangeRecovery.Kind.ASSIGN_ID, List.of(), id);
      proposer.propose(new Command.ChangeRecovery(clock.nowMs(), assign), this);
    }
  }

  /**
   * Like {@link #maybeRaise}, but a group without runs ignores the members that have never been up.
   * They must first start with a release that supports the format.
   */
  void raiseIfNew() {
    if (!hasRuns.getAsBoolean()) {
      raise(capabilities.formatOfSeenMembers());
    }
  }

  private void raise(int announced) {
    if (announced <= capabilities.format() || !(proposer.isLeader() || proposer.isUpgrader())) {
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
