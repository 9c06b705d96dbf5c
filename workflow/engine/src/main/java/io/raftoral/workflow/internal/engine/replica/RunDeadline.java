package io.raftoral.workflow.internal.engine.replica;

import io.raftoral.workflow.RunActivity;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.internal.base.RecordedRule;
import io.raftoral.workflow.internal.engine.runtime.EngineRuntime;
import io.raftoral.workflow.internal.engine.runtime.ShortLock;
import io.raftoral.workflow.internal.engine.state.model.BranchPath;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.model.Epoch;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Enforces a run's timeout on the active node. A run that exceeds it is cancelled, and gets a
 * warning if it is still cleaning up an hour later.
 *
 * <p>The rest of this class serves runs without {@link RecordedRule#UNLIMITED_CLEANUP}. Such a run
 * is ended, unless it has an open saga: then it is cancelled and gets {@link
 * DeadlineFacts#COMPENSATION_TIMEOUT_MS} to compensate.
 *
 * <p>That time only limits code that hangs. It restarts whenever something else delays the run: an
 * outage of its owner, a blocked replica, a wait for memory, or a compensation or its child that is
 * retrying. A run whose code has returned is cancelled too, which ends its handlers and keeps its
 * result.
 *
 * <p>Only the run's threads know whether a saga is open, and only after they have replayed the
 * journal. Once this class has decided that none is open, no saga can be opened. Guarded by the
 * run's lock.
 */
final class RunDeadline {

  /** How often a run is checked that is blocked or compensating after its deadline. */
  private static final long OVERDUE_CHECK_MS = 60_000;

  /** The delay before the expiry is proposed again. */
  private static final long RETRY_MS = 1_000;

  /** An evicted run queues for memory at its deadline, usually only for a moment. */
  private static final long FIRST_QUEUED_CHECK_MS = 100;

  /**
   * After this many checks (a few seconds), a thread that is still running past its last entry
   * counts as caught up.
   */
  private static final int MAX_REPLAY_CHECKS = 10;

  private final RunHost host;
  private final RunServices services;
  private final RunInfo info;

  /** The number of checks at which the threads had not finished their replay. */
  @GuardedByRun private int replayChecks;

  /** The number of consecutive checks at which threads were only running past their last entry. */
  @GuardedByRun private int computingChecks;

  /** The epoch in which this node decided to end the run without compensation, if any. */
  @GuardedByRun private @Nullable Epoch expiringEpoch;

  /**
   * When this replica was last found unable to compensate in time, on the group's clock; 0 if
   * never.
   */
  @GuardedByRun private long delayedUntilMs;

  /** When this replica became active, on the group's clock. */
  @GuardedByRun private long activatedMs;

  /**
   * Whether a replica that a {@link Suspension} blocks has been replayed since the run timed out.
   */
  @GuardedByRun private boolean resumed;

  @GuardedByRun private EngineRuntime.@Nullable Cancellable nextCheck;

  /** Whether {@link #nextCheck} is scheduled for the deadline itself. */
  @GuardedByRun private boolean awaitsDeadline;

  /** Whether the run is known to have the warning {@link RunWarning#CLEANUP_OVERDUE}. */
  private volatile boolean hasOverdueWarning;

  /** The number of steps that {@link #awaitIfOverdue} holds back, and that do not yield. */
  private final AtomicInteger heldShortSteps = new AtomicInteger();

  RunDeadline(RunHost host, RunServices services, RunInfo info) {
    this.host = host;
    this.services = services;
    this.info = info;
  }

  /** Schedules the first check. Called when the replica starts or becomes active. */
  void watch() {
    if (host.isActive() && !host.isClosed()) {
      replayChecks = 0;
      computingChecks = 0;
      activatedMs = services.clock().nowMs();
      awaitDeadline();
    }
  }

  private void awaitDeadline() {
    scheduleCheckAt(host.deadlineMs());
    awaitsDeadline = true;
  }

  /** Checks a run that is overdue, but whose timer has not fired, as after a jump of the clock. */
  void checkNow() {
    if (awaitsDeadline && host.isActive() && !host.isClosed()) {
      scheduleCheckIn(1);
    }
  }

  /** Restarts an overdue run's time to compensate, and enforces its timeout without delay. */
  void onUnblocked() {
    long nowMs = services.clock().nowMs();
    if (nowMs >= host.deadlineMs() && mayNeedCompensation()) {
      delayedUntilMs = nowMs;
      if (!host.isTimedOut()) {
        watch();
      }
    }
  }

  private void scheduleCheckAt(long untilMs) {
    scheduleCheckIn(
        Math.clamp(untilMs - services.clock().nowMs(), 1, services.runtime().longestWaitMs()));
  }

  private void scheduleCheckIn(long delayMs) {
    Epoch scheduledEpoch = host.activeEpoch();
    cancel();
    nextCheck = services.runtime().schedule(delayMs, () -> check(scheduledEpoch));
  }

  /** Cancels the scheduled check, whose task would otherwise keep the replica in memory. */
  void cancel() {
    awaitsDeadline = false;
    if (nextCheck != null) {
      nextCheck.cancel();
      nextCheck = null;
    }
  }

  /**
   * Whether a saga may be opened. It may not if the run is about to be ended, since it would not be
   * compensated.
   */
  boolean allowsSaga() {
    return !host.activeEpoch().equals(expiringEpoch);
  }

  /**
   * Holds back a new step of an overdue run until its timeout is applied, so that a run which
   * recovers after its deadline cannot outrun the timeout. Called on the branch's thread, without
   * the lock.
   *
   * @return false if {@code interrupted} ended the wait
   */
  boolean awaitIfOverdue(Branch branch, Operation operation, BooleanSupplier interrupted) {
    if (!isExternal(operation) || services.clock().nowMs() < host.deadlineMs()) {
      return true;
    }
    host.checkDeadlineNow();
    boolean[] timedOut = {false};
    int shortSteps = operation.isLongRunning() ? 0 : 1;
    heldShortSteps.addAndGet(shortSteps);
    try {
      branch.parkUntil(() -> {
        timedOut[0] = host.isTimedOut();
        return timedOut[0] || interrupted.getAsBoolean();
      });
    } finally {
      heldShortSteps.addAndGet(-shortSteps);
    }
    return timedOut[0];
  }

  /** Whether an operation acts on something outside the run, or consumes an event. */
  static boolean isExternal(Operation operation) {
    return switch (operation) {
      case Operation.Effect _,
          Operation.Wait _,
          Operation.Poll _,
          Operation.StartChild _,
          Operation.Send _ ->
          true;
      default -> false;
    };
  }

  private void check(Epoch scheduledEpoch) {
    boolean mayHaveWarned;
    try (ShortLock _ = host.hold()) {
      mayHaveWarned = !host.isClosed() && services.clock().nowMs() >= warningDueMs();
    }
    if (mayHaveWarned) {
      hasOverdueWarning =
          services.reader().warnings(info).stream()
              .anyMatch(each -> each.kind().equals(RunWarning.CLEANUP_OVERDUE));
    }
    long childrenDelayedUntilMs =
        ChildRetries.delayedUntilMs(
            services.reader(), childrenOfCleanup(), services.clock().nowMs());
    try (ShortLock _ = host.hold()) {
      if (host.activeEpoch().equals(scheduledEpoch) && !host.isClosed()) {
        delayedUntilMs = Math.max(delayedUntilMs, childrenDelayedUntilMs);
        check();
      }
    }
  }

  private void check() {
    long nowMs = services.clock().nowMs();
    delayedUntilMs = Math.max(delayedUntilMs, latestDelayMs(nowMs));
    DeadlineFacts facts = collectFacts(nowMs);
    switch (facts.phase()) {
      case NOT_DUE -> awaitDeadline();
      case BLOCKED -> awaitWorkingCode(nowMs);
      case EXPIRED -> endRun(nowMs);
      case COMPENSATING -> {
        warnIfOverdue(nowMs);
        scheduleCheckAt(Math.min(nowMs + OVERDUE_CHECK_MS, facts.compensationEndMs()));
      }
      case QUEUED ->
          scheduleCheckIn(Math.clamp(nowMs - facts.deadlineMs(), FIRST_QUEUED_CHECK_MS, RETRY_MS));
      case DUE -> timeOutAfterReplay(nowMs);
    }
  }

  /** When a run that is still cleaning up needs a warning. It must not sleep past that time. */
  long warningDueMs() {
    return host.isTimedOut() && !hasOverdueWarning
        ? host.requests().compensationStartMs(host.deadlineMs())
            + DeadlineFacts.COMPENSATION_TIMEOUT_MS
        : RunHead.NEVER;
  }

  private void warnIfOverdue(long nowMs) {
    if (nowMs >= warningDueMs()) {
      RunWarning warning =
          new RunWarning(
              RunWarning.CLEANUP_OVERDUE,
              "the run is still cleaning up an hour after its timeout; raftoral workflow describe shows"
                  + " what it waits for. Repair that service, or give up on the step",
              1);
      services.propose(
          new Command.Expire(
              nowMs, info.run(), info.slot(), true, host.activeEpoch(), false, List.of(warning)));
    }
  }

  /** Returns the IDs of the children that a timed-out run's cleanup awaits. Takes the lock. */
  @SuppressWarnings("MixedMutabilityReturnType")
  private List<String> childrenOfCleanup() {
    try (ShortLock _ = host.hold()) {
      if (host.isClosed() || !host.isTimedOut() || !limitsCleanup()) {
        return List.of();
      }
      Incarnation incarnation = host.incarnation();
      if (incarnation == null) {
        return host.residency().activities().stream()
            .filter(wait -> wait.kind().equals("child"))
            .map(RunActivity::name)
            .toList();
      }
      List<String> ids = new ArrayList<>();
      for (Branch branch : incarnation.branches()) {
        if (branch.currentOperation() instanceof Operation.Wait wait
            && wait.purpose() == Operation.Purpose.CHILD
            && branch.cancellation().isShielded()) {
          ids.add(wait.name());
        }
      }
      return ids;
    }
  }

  /**
   * Until when the run may have been retrying or blocked before this replica became active, asleep
   * or on another node. That is the activation, unless the run has only been waiting since an
   * earlier time, and its hour had not yet passed.
   */
  private long inheritedDelayMs(long nowMs) {
    Incarnation incarnation = host.incarnation();
    if (incarnation == null || !host.isTimedOut()) {
      return activatedMs;
    }
    long sinceMs = 0;
    for (Branch branch : incarnation.branches()) {
      Operation operation = branch.currentOperation();
      if (operation instanceof Operation.Wait wait && branch.idleUntilMs() > nowMs) {
        sinceMs = Math.max(sinceMs, wait.span().sinceMs());
      } else if (!branch.isFinished() && !(operation instanceof Operation.AwaitJoin)) {
        return activatedMs;
      }
    }
    return activatedMs - sinceMs < DeadlineFacts.COMPENSATION_TIMEOUT_MS
        ? Math.min(sinceMs, activatedMs)
        : activatedMs;
  }

  /** Until when the run's present state has kept it from compensating; 0 if it has not. */
  private long latestDelayMs(long nowMs) {
    // A wait for a key or for the payload store is reported as blocked too.
    if (mayNeedCompensation()
        && (!host.isTimedOut()
            || host.blockage().isReportedAsBlocked()
            || host.residency().isQueued())) {
      return nowMs;
    }
    Incarnation incarnation = host.incarnation();
    if (incarnation == null) {
      IdleWait evicted = host.residency().idleWait();
      return (evicted == null ? mayNeedCompensation() : evicted.retriesCleanup()) ? nowMs : 0;
    }
    boolean awaitsTimeout =
        !host.isTimedOut() && !host.blockage().isBlocked() && incarnation.openSagas() > 0;
    return awaitsTimeout || incarnation.hasFinishingAttempt()
        ? nowMs
        : incarnation.cleanupDelayedUntilMs(nowMs);
  }

  private boolean limitsCleanup() {
    return !info.has(RecordedRule.UNLIMITED_CLEANUP);
  }

  private DeadlineFacts collectFacts(long nowMs) {
    long deadlineMs = host.deadlineMs();
    return new DeadlineFacts(
        nowMs,
        deadlineMs,
        host.requests().compensationStartMs(deadlineMs),
        info.has(RecordedRule.COMPENSATION_AT_LIMITS),
        limitsCleanup(),
        mayNeedCompensation(),
        host.isTimedOut(),
        host.blockage().isBlocked(),
        Math.max(delayedUntilMs, inheritedDelayMs(nowMs)),
        host.residency().isQueued());
  }

  private void timeOutAfterReplay(long nowMs) {
    Incarnation incarnation = host.incarnation();
    if (incarnation == null || !isReplayComplete(incarnation)) {
      scheduleCheckIn(services.backoffMs(replayChecks++));
    } else if (!limitsCleanup() || incarnation.openSagas() > 0 || incarnation.hasMainReturned()) {
      proposeExpiry(nowMs, true);
    } else if (awaitsAttempt(incarnation)) {
      scheduleCheckIn(RETRY_MS);
    } else {
      endRun(nowMs);
    }
  }

  /**
   * Whether the timeout has to wait for an attempt. Waiting for one whose body has ended would
   * deadlock if a step that is blocked in {@link #awaitIfOverdue} holds the turn.
   */
  private boolean awaitsAttempt(Incarnation incarnation) {
    boolean isTurnKept = heldShortSteps.get() > 0;
    return incarnation.branches().stream()
        .map(Branch::effects)
        .anyMatch(effects -> effects.isFinishing() && !(isTurnKept && effects.hasBodyEnded()));
  }

  private void endRun(long nowMs) {
    Incarnation incarnation = host.incarnation();
    expiringEpoch = host.activeEpoch();

    if (incarnation != null) {
      // Otherwise the journal could lack the outcomes that have finished a saga.
      incarnation.branches().forEach(branch -> branch.journal().writer().flushBeforeEnd());
    }
    proposeExpiry(nowMs, false);
  }

  /**
   * Whether the run may have a saga to compensate, which requires a recorded outcome. Also true if
   * a {@link Suspension} blocks the run, because {@link #awaitWorkingCode} can end such a run at
   * once.
   */
  private boolean mayNeedCompensation() {
    return host.head(BranchPath.MAIN).next() > 1
        || host.blockage().isBlockedBy(BlockCause.SUSPENSION);
  }

  /**
   * Handles a blocked replica after its deadline. It cannot tell whether a saga is open, so its run
   * stays open. A replica that a {@link Suspension} blocks is replayed once the timeout is
   * recorded, and its exception then unwinds its sagas.
   */
  private void awaitWorkingCode(long nowMs) {
    boolean suspended = host.blockage().isBlockedBy(BlockCause.SUSPENSION);
    if (suspended && !host.isTimedOut()) {
      proposeExpiry(nowMs, true);
      return;
    }
    if (suspended && !resumed) {
      resumed = host.unblock(true);
    } else {
      services
          .capabilities()
          .types()
          .warnOnce(
              info,
              "stays open past its timeout, because it is blocked and may have to compensate."
                  + " Deploy code that can replay it, or end it with raftoral workflow terminate");
    }
    scheduleCheckIn(OVERDUE_CHECK_MS);
  }

  private void proposeExpiry(long nowMs, boolean compensate) {
    // If the command is refused or lost, the next check proposes it again.
    Epoch epoch = host.activeEpoch();
    boolean busy = mayBeInEffect();
    List<RunWarning> warnings = compensate ? List.of() : describeUnfinishedWork();

    services.propose(
        new Command.Expire(nowMs, info.run(), info.slot(), compensate, epoch, busy, warnings));
    scheduleCheckIn(RETRY_MS);
  }

  /** Returns warnings about the cleanup and the handlers that ending the run now cuts off. */
  private List<RunWarning> describeUnfinishedWork() {
    Incarnation incarnation = host.incarnation();
    List<BranchScope> open =
        incarnation == null
            ? List.of()
            : incarnation.branches().stream()
                .filter(branch -> !branch.isFinished())
                // Short steps do not set the current operation.
                .filter(branch -> branch.currentOperation() != null || heldShortSteps.get() > 0)
                .map(Branch::scope)
                .toList();
    List<RunWarning> warnings = new ArrayList<>();
    if (host.isTimedOut()) {
      warnings.add(
          new RunWarning(
              RunWarning.COMPENSATION_INCOMPLETE,
              "the run used up the hour after its timeout, so its remaining compensations were skipped;"
                  + " find them in its history, and undo their work by hand",
              1));
    } else if (open.stream().anyMatch(scope -> scope.cancellation().isShielded())) {
      warnings.add(
          new RunWarning(
              RunWarning.COMPENSATION_INCOMPLETE,
              "the run's timeout ended its shielded cleanup; complete that by hand."
                  + " A timeout waits only for the compensations of Workflow.saga",
              1));
    }
    if (open.stream().anyMatch(BranchScope::isHandler)) {
      warnings.add(
          new RunWarning(
              RunWarning.UNHANDLED_MESSAGE,
              "the run's timeout ended a handler before it finished; the history shows its steps",
              1));
    }
    return warnings;
  }

  /**
   * Whether all threads have replayed the journal. A thread that is running past its last entry may
   * be about to fork branches that have journals of their own, so it counts only after {@link
   * #MAX_REPLAY_CHECKS} checks.
   */
  private boolean isReplayComplete(Incarnation incarnation) {
    boolean computing = false;
    for (Branch branch : incarnation.branches()) {
      if (branch.isFinished() || branch.journal().hasBeenActive()) {
        continue;
      }
      boolean mayHideSaga = branch.isStalled() && incarnation.openSagas() == 0;
      if (mayHideSaga || branch.isRunning() && !branch.journal().reader().isAtEnd()) {
        computingChecks = 0;
        return false;
      }
      computing |= branch.isRunning();
    }
    return !computing || computingChecks++ > MAX_REPLAY_CHECKS;
  }

  /**
   * Whether ending the run now may interrupt a side effect or lose its outcome; true if unknown.
   */
  private boolean mayBeInEffect() {
    if (host.blockage().isReportedAsBlocked()) {
      return false;
    }
    var evicted = host.residency().activities();
    if (!evicted.isEmpty()) {
      return evicted.stream().anyMatch(activity -> activity.kind().equals("effect"));
    }
    Incarnation incarnation = host.incarnation();
    return incarnation == null
        || incarnation.branches().stream()
            .anyMatch(branch ->
                !branch.journal().writer().allConfirmed()
                    || !branch.isFinished() && mayBeInEffect(branch));
  }

  private static boolean mayBeInEffect(Branch branch) {
    return switch (branch.currentOperation()) {
      case Operation.Effect _ -> !branch.effects().isWaitingToStart();
      case Operation.Wait _, Operation.AwaitJoin _, Operation.Compute _ -> false;
      case null, default -> true;
    };
  }
}
