package io.raftoral.workflow.internal.engine.replica;

import io.raftoral.proto.v1.WorkflowProto.Bug;
import io.raftoral.proto.v1.WorkflowProto.StepState;
import io.raftoral.workflow.internal.engine.runtime.EngineRuntime;
import io.raftoral.workflow.internal.engine.runtime.ShortLock;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.wire.Format;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the replicated state informed of the bug that blocks a run on its owner, so that every node
 * can list it among the failing steps. Replays the run once an operator has decided. Guarded by the
 * run's lock.
 */
final class BugReporter {
  /** Usually long enough for a replay to reach its bug again. */
  private static final long SETTLE_MS = 10;

  /** The delay before a report is proposed again. */
  private static final long RETRY_MS = 1_000;

  /** What the reporter needs from its run. */
  interface Replica extends RunLock {
    RunInfo info();

    RunHead.Requests requests();

    boolean isActive();

    boolean isClosed();

    boolean isReplaying();

    boolean isBlockedByBug();

    boolean unblock(boolean retry);
  }

  private final Replica host;
  private final RunServices services;

  /** The bug that has last blocked this replica. */
  @GuardedByRun private Bug latest = Bug.getDefaultInstance();

  @GuardedByRun private EngineRuntime.@Nullable Cancellable nextCheck;

  BugReporter(Replica host, RunServices services) {
    this.host = host;
    this.services = services;
  }

  /** A position identifies a bug only if all branches share one journal. */
  static boolean canReport(Replica host, RunServices services) {
    return host.info().cooperative() && services.capabilities().format() >= Format.ELEVENTH;
  }

  void onBlocked(Bug bug) {
    latest = bug;
    onChanged();
  }

  /** Called when the stored report, or the run's owner, may have changed. */
  void onChanged() {
    scheduleCheck(SETTLE_MS);
  }

  private void scheduleCheck(long delayMs) {
    if (nextCheck != null) {
      nextCheck.cancel();
    }
    nextCheck = services.runtime().schedule(delayMs, this::check);
  }

  private void check() {
    try (ShortLock _ = host.hold()) {
      StepState stored = host.requests().steps();
      boolean isBlocked = host.isBlockedByBug();
      if (isBlocked && latest.getDecisions() != stored.getBugDecisions()) {
        var _ = host.unblock(true);
        return;
      }

      boolean isStored = isBlocked ? stored.getBug().equals(latest) : !stored.hasBug();
      if (isStored || host.isClosed() || !host.isActive() || !canReport(host, services)) {
        return;
      }
      if (!isBlocked && host.isReplaying()) {
        scheduleCheck(SETTLE_MS);
        return;
      }

      Bug none =
          Bug.newBuilder()
              .setSlot(host.info().slot())
              .setRun(host.info().run())
              .setDecisions(stored.getBugDecisions())
              .build();
      services.propose(new Command.ReportBug(services.clock().nowMs(), isBlocked ? latest : none));
      scheduleCheck(RETRY_MS);
    }
  }
}
