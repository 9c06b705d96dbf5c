package io.raftoral.workflow.engine.run;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.engine.runtime.EngineRuntime;
import io.raftoral.workflow.engine.runtime.ShortLock;
import io.raftoral.workflow.engine.state.Outcome;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * A branch's right to run an effect, and the effect that runs. Everything is guarded by the run's lock; the methods of
 * the first half are called on the branch's thread.
 */
final class EffectSlot {
  /** How long an effect may take to end that was interrupted. After that its workflow goes on without it. */
  static final long LISTEN_MS = 250;

  /** How soon it is asked again whether that may be. */
  private static final long AGAIN_MS = 1_000;

  private static final Logger LOG = QueuedLog.of(EffectSlot.class);

  private final RunHost host;
  private final RunServices services;
  private final Branch branch;

  private Right right = Right.NONE;

  /** The position for which the right is, and where the effect has its outcome; 0 if there never was one. */
  private long rightAt;

  /** Where the last effect that began has its outcome. */
  private long lastAt;

  private @Nullable RunningEffect running;

  /** What the effect that is to begin waits for; null if none does. */
  private Places.@Nullable Asked awaited;

  /** Where an at-most-once effect's right to run stands. */
  private enum Right {
    NONE,
    PROPOSED,
    HELD,
    /** It was used. The position may still lack its outcome, if an error got in the way; it is not run again. */
    USED
  }

  /** An effect in flight. */
  static final class RunningEffect {
    private final String name;
    private final boolean cancellable;
    private final long limitMs;
    private final ReportedProgress progress;

    /** What the journal gets if its time is over and it does not end; null if whoever comes next finds out. */
    private final @Nullable Supplier<Outcome> late;

    /** Its own thread; null if it runs on the branch's. */
    private EngineRuntime.@Nullable EngineThread beside;

    /** When it began, and when it is interrupted. */
    private Operation.@Nullable Span span;

    /** Free when the body has returned; null if it has none. */
    private final Places.@Nullable Asked place;

    private long token;
    private volatile boolean over;
    private boolean timedOut;
    private boolean cancelled;

    /** Whether its body still runs although the workflow does not wait for it any more. */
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

    /** Its fencing token. */
    long token() {
      return token;
    }

    /** Whether the branch goes on without it. */
    boolean wasLeft() {
      return left;
    }

    /** Whether its own thread has ended, or the branch goes on without it. Any thread. */
    boolean isOver() {
      return over;
    }

    /** Whether its time was over. */
    boolean timedOut() {
      return timedOut;
    }

    /** Whether the body has committed a transaction while the workflow was still waiting for it. */
    boolean committedInTime() {
      return committed && !left;
    }

    /** Whether it was interrupted because its branch is to end. */
    boolean cancelled() {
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
   * Rule <b>At most once</b>: the right to run belongs to the incarnation that proposed the intent, once, after it was
   * applied. Uses no clock.
   *
   * @return false if another incarnation holds it: the outcome is unknown
   */
  boolean acquireExecution() {
    branch.until(this::isRightDecided);
    return rightHere() == Right.HELD;
  }

  /** Where the right for the branch's next position stands. */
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
   * Waits for the lease and begins an effect. All outcomes have to be committed already.
   *
   * @param name for people
   * @param cancellable whether it is interrupted when its branch is to end
   * @param limitMs how long it may take, {@link EffectCall#NO_LIMIT} if as long as it does
   * @param late what the journal gets if its time is over and its body holds this thread; null if whoever comes next finds out
   * @param place that it has, and gives back when its body has returned; null if it needs none
   */
  RunningEffect begin(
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

  /** The effect that is to begin waits for this; null if for nothing any more. */
  void awaits(Places.@Nullable Asked place) {
    try (ShortLock _ = host.hold()) {
      awaited = place;
    }
  }

  private boolean begins(RunningEffect effect) {
    // At each try, as others' tokens grow while it waits. And first: one that is read later may be the next owner's.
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

  /** Runs an effect that has begun on a thread of its own, and tells the branch's when it is over. */
  void runBeside(RunningEffect effect, String name, boolean platform, Runnable body) {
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

  /** Whether its workflow still waits for it: a busy machine may take long to start a thread, and others may act by then. */
  private boolean isWanted(RunningEffect effect) {
    try (ShortLock _ = host.hold()) {
      return !effect.left;
    }
  }

  /**
   * The body of an effect has returned, on whichever thread it ran.
   *
   * @param failed whether it has thrown something: if it was interrupted, that tells nothing of those whom it has called
   */
  void returned(RunningEffect effect, boolean failed) {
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

  /** On whose behalf this thread acts: the epoch of the run's slot, or the leader's term where there are no owners. */
  long epoch() {
    try (ShortLock _ = host.hold()) {
      return branch.journal().author().epoch();
    }
  }

  /** Ends an effect. After it nothing interrupts this thread on the effect's account. */
  void end() {
    try (ShortLock _ = host.hold()) {
      running = null;
      branch.incarnation().effectEnds();
      // What was handled meanwhile has taken the positions before.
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

  /** Whether an effect that runs at most once has begun here, and only this node could know what became of it. */
  boolean owesOutcome() {
    return !branch.journal().isConfirmed(rightAt);
  }

  /** Whether an effect would be lost or repeated if another process went on from the journal as it is. */
  boolean isUnderWay() {
    return running != null || owesOutcome() || !branch.journal().isConfirmed(lastAt);
  }

  /** What the effect that is to begin waits for; null if none does. */
  Places.@Nullable Asked awaited() {
    return awaited;
  }

  /** When the effect began that runs here, and when it is interrupted; null if none runs. */
  Operation.@Nullable Span span() {
    return running == null ? null : running.span;
  }

  /** The effect's own thread, null if none runs or if it runs on the branch's. */
  EngineRuntime.@Nullable EngineThread beside() {
    return running == null ? null : running.beside;
  }

  /** Whether an effect runs on the branch's thread. */
  boolean occupiesThread() {
    return running != null && running.beside == null;
  }

  private void interrupt(RunningEffect effect) {
    if (effect.beside == null) {
      branch.interrupt();
    } else {
      effect.beside.interrupt();
    }
  }

  /** The own intent was applied. */
  void intentHeld() {
    right = Right.HELD;
  }

  /** The lease ended, or leadership is handed over, while the effect ran. */
  void mandateLost() {
    try (ShortLock _ = host.hold()) {
      if (running != null) {
        branch.incarnation().mandateLost();
      }
    }
  }

  /** An effect takes too long. */
  void timedOut(RunningEffect late) {
    try (ShortLock _ = host.hold()) {
      if (running == late && !late.timedOut) {
        late.timedOut = true;
        stop(late);
      }
    }
  }

  /** The run or the branch is to end: interrupts the effect if it is this branch, which does not know it yet. */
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
  boolean beginCommit(ReportedProgress progress, long graceMs) {
    try (ShortLock _ = host.hold()) {
      if (running == null || running.progress != progress || running.left) {
        return false;
      }
      running.commitGraceMs = graceMs;
      return true;
    }
  }

  /** Implements {@link ReportedProgress#endCommit} for the attempt that owns {@code progress}. Any thread. */
  void endCommit(ReportedProgress progress, boolean committed) {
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

  /** The branch goes on without an effect that was to end and does not. */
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
            "{} waits for {}, which was interrupted and does not end: {} others do not either", id, effect.name, EffectGuard.MAX_LEFT);
        leaveLater(effect, AGAIN_MS);
        return;
      }
      LOG.warn("{} goes on without {}, which was interrupted and does not end", id, effect.name);
      left(effect);
      if (effect.beside == null) {
        // The branch's thread does not come back: another one takes its place, and finds the outcome in the journal.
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
      LOG.warn("{}; {} goes on as after a failover", withoutKey.getMessage(), host.info().workflowId());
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

  /** An effect in flight is interrupted. */
  void die() {
    services.lease().finished(branch);
    if (running != null) {
      left(running);
      interrupt(running);
    }
  }
}
