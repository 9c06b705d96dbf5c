package io.raftoral.workflow.engine.run;

import io.raftoral.workflow.engine.runtime.EngineRuntime;
import io.raftoral.workflow.engine.runtime.ShortLock;
import io.raftoral.workflow.engine.state.Command;
import io.raftoral.workflow.engine.state.RunInfo;
import io.raftoral.workflow.wire.Format;
import org.jspecify.annotations.Nullable;

/**
 * The limit of a run's time: the active node ends the run when it is over. One that has a saga open is cancelled instead, and
 * has {@link #UNDO_MS} more to undo what it has done.
 *
 * <p>Whether a saga is open is known by the run's threads alone, when they have gone through the journal. Once it was decided
 * that none is, none can be opened. Guarded by the run's lock.
 */
final class RunDeadline {
  /** For how long a run goes on after its time is over, if it has something to undo: an hour. */
  static final long UNDO_MS = 3_600_000;

  /** How soon it is proposed again that the run's time is over. */
  private static final long AGAIN_MS = 1_000;

  /** After so many looks, some seconds, a thread that has gone through its journal and computes is not waited for. */
  private static final int MAX_UNREADY = 10;

  private static final long NO_TERM = -1;

  private final RunHost host;
  private final RunServices services;
  private final RunInfo info;

  /** How often the run's threads were not ready to say whether a saga is open. */
  private int unready;

  /** The term in which this node has decided that the run ends at once. */
  private long endsInTerm = NO_TERM;

  private EngineRuntime.@Nullable Cancellable next;

  RunDeadline(RunHost host, RunServices services, RunInfo info) {
    this.host = host;
    this.services = services;
    this.info = info;
  }

  /** The run begins here, or this node became active. */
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

  /** Does not look again: the task would keep the replica in memory until then. */
  void cancel() {
    if (next != null) {
      next.cancel();
      next = null;
    }
  }

  /** Whether a saga may be opened: not when the run is about to be ended, since it would not be undone. */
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
    // A replica that is blocked cannot tell what there is to undo.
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
    // If it is refused or lost, the next look proposes it again.
    // Older releases do not know on whose behalf it was found out.
    long epoch = services.capabilities().format() >= Format.THIRD ? host.activeEpoch() : 0;
    services.propose(new Command.Expire(nowMs, info.run(), info.slot(), undo, epoch));
    again(AGAIN_MS);
  }

  /**
   * Whether all threads have gone through the journal. One that is in the workflow's code behind its last position may have just
   * come there, and be about to start branches that have journals of their own: so it counts only after a while.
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
