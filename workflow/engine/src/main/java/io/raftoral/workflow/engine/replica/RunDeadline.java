package io.raftoral.workflow.engine.replica;

import io.raftoral.workflow.engine.runtime.EngineRuntime;
import io.raftoral.workflow.engine.runtime.ShortLock;
import io.raftoral.workflow.engine.state.model.Command;
import io.raftoral.workflow.engine.state.model.RunInfo;
import io.raftoral.workflow.wire.Format;
import org.jspecify.annotations.Nullable;

/**
 * Enforces a run's timeout on the active node. A run that exceeds it is ended, unless it has an open saga: then it is
 * cancelled and gets {@link #UNDO_MS} to compensate.
 *
 * <p>Only the run's threads know whether a saga is open, and only after they have replayed the journal. Once this
 * class has decided that none is open, no saga can be opened. Guarded by the run's lock.
 */
final class RunDeadline {
  /** How long a run may compensate after its timeout: one hour. */
  static final long UNDO_MS = 3_600_000;

  /** The delay before the expiry is proposed again. */
  private static final long AGAIN_MS = 1_000;

  /**
   * After this many checks (a few seconds), a thread that is still running past its last entry counts as caught up.
   */
  private static final int MAX_UNREADY = 10;

  private static final long NO_TERM = -1;

  private final RunHost host;
  private final RunServices services;
  private final RunInfo info;

  /** The number of checks at which the threads had not finished their replay. */
  private int unready;

  /** The epoch in which this node decided to end the run without compensation. */
  private long endsInTerm = NO_TERM;

  private EngineRuntime.@Nullable Cancellable next;

  RunDeadline(RunHost host, RunServices services, RunInfo info) {
    this.host = host;
    this.services = services;
    this.info = info;
  }

  /** Schedules the first check. Called when the replica starts or becomes active. */
  void watch() {
    if (host.isActive() && !host.isOver()) {
      unready = 0;
      watch(info.origin().deadlineMs());
    }
  }

  private void watch(long untilMs) {
    again(Math.clamp(untilMs - services.clock().nowMs(), 1, services.runtime().longestWaitMs()));
  }

  private void again(long delayMs) {
    long term = host.activeEpoch();
    cancel();
    next = services.runtime().schedule(delayMs, () -> look(term));
  }

  /** Cancels the scheduled check, whose task would otherwise keep the replica in memory. */
  void cancel() {
    if (next != null) {
      next.cancel();
      next = null;
    }
  }

  /** Whether a saga may be opened. It may not if the run is about to be ended, since it would not be compensated. */
  boolean allowsSaga() {
    return endsInTerm != host.activeEpoch();
  }

  private void look(long term) {
    try (ShortLock _ = host.hold()) {
      if (host.activeEpoch() == term && !host.isOver()) {
        look();
      }
    }
  }

  private void look() {
    long nowMs = services.clock().nowMs();
    long deadlineMs = info.origin().deadlineMs();
    if (nowMs < deadlineMs) {
      watch(deadlineMs);
      return;
    }
    boolean last = info.format() == Format.FIRST || nowMs - deadlineMs >= UNDO_MS;
    if (!last && host.isTimedOut()) {
      watch(deadlineMs + UNDO_MS);
      return;
    }
    // A blocked replica cannot tell whether a saga is open.
    Incarnation incarnation = host.incarnation();
    if (!last && host.residency().isQueued()) {
      again(AGAIN_MS);
      return;
    }
    if (!last && (incarnation == null || !isAtEnd(incarnation))) {
      again(services.backoffMs(unready++));
      return;
    }
    boolean undo = !last && incarnation != null && incarnation.openSagas() > 0;
    if (!undo) {
      endsInTerm = host.activeEpoch();
    }
    // If the command is refused or lost, the next check proposes it again. Older releases do not support its epoch.
    long epoch = services.capabilities().format() >= Format.THIRD ? host.activeEpoch() : 0;
    services.propose(new Command.Expire(nowMs, info.run(), info.slot(), undo, epoch));
    again(AGAIN_MS);
  }

  /**
   * Whether all threads have replayed the journal. A thread that is running past its last entry may be about to fork
   * branches that have journals of their own, so it counts only after {@link #MAX_UNREADY} checks.
   */
  private boolean isAtEnd(Incarnation incarnation) {
    boolean computing = unready > MAX_UNREADY;
    return incarnation.branches().stream()
        .allMatch(
            branch ->
                branch.isFinished()
                    || branch.journal().hasActed()
                    || !branch.busy()
                    || computing && branch.journal().hasPassedAll());
  }
}
