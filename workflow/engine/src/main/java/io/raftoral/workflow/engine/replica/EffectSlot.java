package io.raftoral.workflow.engine.replica;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.engine.limiter.Places;
import io.raftoral.workflow.engine.operation.ReportedProgress;
import io.raftoral.workflow.engine.runtime.EngineRuntime;
import io.raftoral.workflow.engine.runtime.ShortLock;
import io.raftoral.workflow.engine.state.model.Outcome;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Tracks the side effect that a branch is running, and the branch's right to run an at-most-once effect.
 *
 * <p>All state is guarded by the run's lock. The methods of the first section are called on the branch's thread.
 */
public final class EffectSlot {
  /** How long an interrupted effect has to return before the workflow abandons it. */
  static final long LISTEN_MS = 250;

  /** The delay before another try to abandon an effect, if too many are abandoned already. */
  private static final long AGAIN_MS = 1_000;

  private static final Logger LOG = QueuedLog.of(EffectSlot.class);

  private final RunHost host;
  private final RunServices services;
  private final Branch branch;

  private Right right = Right.NONE;

  /** The position of the effect to which the execution right applies; 0 if none was ever requested. */
  private long rightAt;

  /** The position of the outcome of the most recently started effect. */
  private long lastAt;

  private @Nullable RunningEffect running;

  /** The queue permit that the next effect is waiting for, or null. */
  private Places.@Nullable Asked awaited;

  /** The state of the right to run an at-most-once effect. */
  private enum Right {
    NONE,
    PROPOSED,
    HELD,
    /** The effect has started and must not run again, even if an error prevented its outcome from being recorded. */
    USED
  }

  /** An effect in flight. */
  public static final class RunningEffect {
    private final String name;
    private final boolean cancellable;
    private final long limitMs;
    private final ReportedProgress progress;

    /**
     * Supplies the outcome to record if the effect times out and does not return; null if the next incarnation
     * determines the outcome.
     */
    private final @Nullable Supplier<Outcome> late;

    /** The effect's own thread; null if it runs on the branch's thread. */
    private EngineRuntime.@Nullable EngineThread beside;

    /** The start time and the deadline. */
    private Operation.@Nullable Span span;

    /** The queue permit to release when the body returns; null if there is none. */
    private final Places.@Nullable Asked place;

    private long token;
    private volatile boolean over;
    private boolean timedOut;
    private boolean cancelled;

    /** Whether the workflow stopped waiting for the effect while the body was still running. */
    private boolean left;

    private boolean returned;

    /** By how long an interrupt may be deferred while the body commits a transaction; null if no commit is in flight. */
    private @Nullable Long commitGraceMs;

    private boolean interruptDeferred;
    private boolean committed;

    private RunningEffect(
        String name,
        boolean cancellable,
        long limitMs,
        ReportedProgress progress,
        @Nullable Supplier<Outcome> late,
        Places.@Nullable Asked place) {
      this.place = place;
      this.name = name;
      this.cancellable = cancellable;
      this.limitMs = limitMs;
      this.progress = progress;
      this.late = late;
    }

    /** Returns the fencing token. */
    public long token() {
      return token;
    }

    /** Returns whether the branch has stopped waiting for the body to return. */
    public boolean wasLeft() {
      return left;
    }

    /** Returns whether the effect's own thread has ended or the effect was abandoned. Any thread. */
    public boolean isOver() {
      return over;
    }

    public boolean timedOut() {
      return timedOut;
    }

    /** Whether the body has committed a transaction while the workflow was still waiting for it. */
    public boolean committedInTime() {
      return committed && !left;
    }

    /** Returns whether the effect was interrupted because its branch was cancelled. */
    public boolean cancelled() {
      return cancelled;
    }
  }

  EffectSlot(RunHost host, RunServices services, Branch branch) {
    this.host = host;
    this.services = services;
    this.branch = branch;
  }

  // -------------------------------------------------------------------------------- on the branch's thread

  /**
   * Waits for the right to run an at-most-once effect. Rule <b>At most once</b>: only the incarnation that proposed
   * the intent may run the effect, once, after the intent has been applied. The rule does not depend on clocks.
   *
   * @return false if another incarnation holds the right, so the outcome is unknown
   */
  public boolean acquireExecution() {
    branch.until(this::isRightDecided);
    return rightHere() == Right.HELD;
  }

  /** Returns the state of the execution right for the branch's next position. */
  private Right rightHere() {
    return rightAt == branch.journal().position() + 1 ? right : Right.NONE;
  }

  private boolean isRightDecided() {
    return switch (rightHere()) {
      case NONE -> {
        if (branch.journal().holdsIntent()) {
          yield true;
        }
        long next = branch.journal().position() + 1;
        if (!services.lease().parts(branch) && services.lease().admitsOnce(branch) && branch.journal().intent(next)) {
          right = Right.PROPOSED;
          rightAt = next;
        }
        yield false;
      }
      case PROPOSED -> false;
      case HELD -> branch.journal().allConfirmed();
      case USED -> true;
    };
  }

  /**
   * Waits for the lease and registers an effect as running. All earlier outcomes must be committed.
   *
   * @param name describes the effect in log messages
   * @param cancellable whether cancelling the branch interrupts the effect
   * @param limitMs the timeout, or {@code EffectCall.NO_LIMIT}
   * @param late supplies the outcome to record if the effect times out and its body keeps this thread; null if the
   *     next incarnation determines the outcome
   * @param place the queue permit to release when the body returns; null if none is needed
   */
  public RunningEffect begin(
      String name,
      boolean cancellable,
      long limitMs,
      ReportedProgress progress,
      @Nullable Supplier<Outcome> late,
      Places.@Nullable Asked place) {
    RunningEffect effect = new RunningEffect(name, cancellable, limitMs, progress, late, place);
    branch.until(() -> begins(effect));
    return effect;
  }

  /** Records the queue permit that the next effect is waiting for; null clears it. */
  public void awaits(Places.@Nullable Asked place) {
    try (ShortLock _ = host.hold()) {
      awaited = place;
    }
  }

  private boolean begins(RunningEffect effect) {
    // Read on every try, because other tokens grow during the wait. Read before the lease check, because a token read
    // afterwards could be the next owner's.
    long token = services.ownership().token(epoch());
    if (effect.place != null && !effect.place.isCurrent()
        || !isUnderWay() && (services.lease().drainsAll() || services.lease().parts(branch))
        || !services.lease().tryStart(branch, epoch())) {
      return false;
    }
    if (effect.place != null) {
      effect.place.begins();
    }
    effect.token = branch.incarnation().effectBegins(token);
    effect.span = Operation.Span.of(services.clock().nowMs(), effect.limitMs);
    running = effect;
    lastAt = branch.journal().position() + 1;
    if (right == Right.HELD) {
      right = Right.USED;
    }
    cancel();
    return true;
  }

  /** Runs a started effect on a separate thread, and wakes the branch when it has finished. */
  public void runBeside(RunningEffect effect, String name, boolean platform, Runnable body) {
    Runnable task =
        () -> {
          if (isWanted(effect)) {
            branch.lend(body);
          } else {
            returned(effect, false);
          }
          try (ShortLock _ = host.hold()) {
            effect.over = true;
            branch.wakeUp();
          }
        };
    try (ShortLock _ = host.hold()) {
      effect.beside = platform ? services.runtime().spawnPlatform(name, task) : services.runtime().spawn(name, task);
      if (effect.cancelled || effect.timedOut) {
        effect.beside.interrupt();
        clearInterrupt();
      }
    }
  }

  /**
   * Returns whether the workflow still waits for the effect. A busy machine may take so long to start the thread that
   * another node owns the run by then.
   */
  private boolean isWanted(RunningEffect effect) {
    try (ShortLock _ = host.hold()) {
      return !effect.left;
    }
  }

  /**
   * Records that the body has returned, and releases its queue permit. Any thread.
   *
   * @param failed whether the body threw; after an interrupt, the remote service may still be processing the call
   */
  public void returned(RunningEffect effect, boolean failed) {
    boolean cutShort;
    try (ShortLock _ = host.hold()) {
      cutShort = failed && (effect.timedOut || effect.cancelled || effect.left);
      effect.returned = true;
      if (effect.left) {
        services.lease().leftHasEnded();
      }
    }
    if (effect.place != null && cutShort && effect.span != null) {
      effect.place.giveBackLater(effect.span.sinceMs());
    } else if (effect.place != null) {
      effect.place.passOn();
    }
  }

  /** Returns the epoch of the run's slot, or the leader's term if the cluster has no owners. */
  public long epoch() {
    try (ShortLock _ = host.hold()) {
      return branch.journal().author().epoch();
    }
  }

  /** Ends the running effect. Afterwards this thread receives no more interrupts meant for the effect. */
  public void end() {
    try (ShortLock _ = host.hold()) {
      running = null;
      branch.incarnation().effectEnds();
      // Signals and updates handled during the effect have taken the preceding positions.
      lastAt = branch.journal().position() + 1;
      branch.moves();
      services.lease().finished(branch);
      clearInterrupt();
      branch.incarnation().checkAlive();
    }
  }

  /** An interrupt was meant for the effect, not for the workflow. */
  private static void clearInterrupt() {
    boolean ignored = Thread.interrupted();
  }

  // -------------------------------------------------------------------------------- under the run's lock

  /**
   * Returns whether this node has proposed the intent of an at-most-once effect whose outcome is not confirmed yet. No
   * other node can know that outcome.
   */
  boolean owesOutcome() {
    return !branch.journal().isConfirmed(rightAt);
  }

  /** Returns whether an effect would be lost or repeated if another process resumed from the current journal. */
  boolean isUnderWay() {
    return running != null || owesOutcome() || !branch.journal().isConfirmed(lastAt);
  }

  /** Returns the queue permit that the next effect is waiting for, or null. */
  public Places.@Nullable Asked awaited() {
    return awaited;
  }

  /** Returns the start time and deadline of the running effect, or null if none is running. */
  public Operation.@Nullable Span span() {
    return running == null ? null : running.span;
  }

  /** Returns the effect's own thread, or null if no effect is running or it runs on the branch's thread. */
  EngineRuntime.@Nullable EngineThread beside() {
    return running == null ? null : running.beside;
  }

  /** Whether an effect runs on the branch's thread. */
  public boolean occupiesThread() {
    return running != null && running.beside == null;
  }

  private void interrupt(RunningEffect effect) {
    if (effect.beside == null) {
      branch.interrupt();
    } else {
      effect.beside.interrupt();
    }
  }

  /** Called when this incarnation's intent has been applied. */
  void intentHeld() {
    right = Right.HELD;
  }

  /** Called when the lease has ended or leadership is being transferred. Does nothing if no effect is running. */
  void mandateLost() {
    try (ShortLock _ = host.hold()) {
      if (running != null) {
        branch.incarnation().mandateLost();
      }
    }
  }

  /** Interrupts an effect that has exceeded its timeout, if it is still running. */
  public void timedOut(RunningEffect late) {
    try (ShortLock _ = host.hold()) {
      if (running == late && !late.timedOut) {
        late.timedOut = true;
        stop(late);
      }
    }
  }

  /** Interrupts the running effect if this branch has a cancellation that has not been delivered yet. */
  void cancel() {
    try (ShortLock _ = host.hold()) {
      if (running != null && running.cancellable && !running.cancelled && branch.scope().pendingCancel() != null) {
        running.cancelled = true;
        stop(running);
      }
    }
  }

  /** Interrupts an effect and abandons it if it does not return. A commit in flight defers both. */
  private void stop(RunningEffect effect) {
    if (effect.commitGraceMs == null) {
      interrupt(effect);
      leaveLater(effect, LISTEN_MS);
    } else if (!effect.interruptDeferred) {
      effect.interruptDeferred = true;
      services.runtime().schedule(effect.commitGraceMs, () -> endCommit(effect.progress, false));
    }
  }

  /** Implements {@link ReportedProgress#beginCommit} for the attempt that owns {@code progress}. Any thread. */
  public boolean beginCommit(ReportedProgress progress, long graceMs) {
    try (ShortLock _ = host.hold()) {
      if (running == null || running.progress != progress || running.left) {
        return false;
      }
      running.commitGraceMs = graceMs;
      return true;
    }
  }

  /** Implements {@link ReportedProgress#endCommit} for the attempt that owns {@code progress}. Any thread. */
  public void endCommit(ReportedProgress progress, boolean committed) {
    try (ShortLock _ = host.hold()) {
      RunningEffect effect = running;
      if (effect == null || effect.progress != progress) {
        return;
      }
      effect.committed |= committed;
      effect.commitGraceMs = null;
      if (effect.interruptDeferred && !effect.returned) {
        effect.interruptDeferred = false;
        stop(effect);
      }
    }
  }

  private void leaveLater(RunningEffect effect, long delayMs) {
    services.runtime().schedule(delayMs, () -> leave(effect));
  }

  /** Lets the branch continue without an effect that was interrupted and has not returned. */
  private void leave(RunningEffect effect) {
    try (ShortLock _ = host.hold()) {
      if (running != effect || effect.returned || !host.isCurrent(branch.incarnation())) {
        return;
      }
      if (effect.commitGraceMs != null) {
        // The body ignored the interrupt and has started to commit since.
        stop(effect);
        return;
      }
      String id = host.info().workflowId();
      if (!services.lease().mayLeave()) {
        LOG.warn(
            "{} is blocked by {}, which ignores its interrupt: the limit of {} abandoned effects is reached",
            id, effect.name, EffectGuard.MAX_LEFT);
        leaveLater(effect, AGAIN_MS);
        return;
      }
      LOG.warn("{} abandons {}, which has not returned after an interrupt", id, effect.name);
      left(effect);
      if (effect.beside == null) {
        // The body keeps the branch's thread. Rebuild the run on a new thread, which replays the journal.
        if (effect.timedOut && effect.late != null) {
          record(effect.late.get());
        }
        host.discardAndRebuild("an effect does not end");
      } else {
        effect.over = true;
        branch.wakeUp();
      }
    }
  }

  private void record(Outcome late) {
    try {
      branch.journal().add(services.sealed(late).encode());
      branch.journal().flush();
    } catch (PayloadException withoutKey) {
      LOG.warn("{}; {} resumes as after a failover", withoutKey.getMessage(), host.info().workflowId());
    }
  }

  private void left(RunningEffect effect) {
    if (!effect.left && !effect.returned) {
      effect.left = true;
      effect.progress.leave();
      services.lease().leftToItself();
      if (effect.beside != null) {
        effect.beside.discard(false);
      }
    }
  }

  /** Abandons and interrupts the running effect, if there is one. */
  void die() {
    services.lease().finished(branch);
    if (running != null) {
      left(running);
      interrupt(running);
    }
  }
}
