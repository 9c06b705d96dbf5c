package io.raftoral.workflow.internal.engine.operation;

import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.EffectBody;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.internal.engine.cluster.LatencyRecorder;
import io.raftoral.workflow.internal.engine.limiter.EffectPermits;
import io.raftoral.workflow.internal.engine.owners.EffectStats;
import io.raftoral.workflow.internal.engine.replica.BranchEffects;
import io.raftoral.workflow.internal.engine.runtime.EngineRuntime;
import io.raftoral.workflow.internal.engine.runtime.Invariants;
import io.raftoral.workflow.internal.engine.state.model.BranchPath;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.wire.Result;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** An execution of a side effect's body, which is cancellable, intercepted and measured. */
abstract sealed class BodyExecution<T extends @Nullable Object> extends AttemptExecution<T> {
  private final EffectPermits.@Nullable PermitRequest permit;

  /** Whether the latency is being measured. The first thread that sees the end records it. */
  private final AtomicBoolean timerRunning = new AtomicBoolean();

  private volatile long startNanos;

  /** Confined to the branch's thread. */
  private boolean begun;

  private BodyExecution(
      RunEnvironment context,
      EffectOptions<T> options,
      ExecutableAttempt attempt,
      long limitMs,
      EffectPermits.@Nullable PermitRequest permit) {
    super(context, options, attempt, /* cancellable= */ true, limitMs, permit);
    this.permit = permit;
  }

  /**
   * Waits for the lease, and runs the body until it ends or is abandoned.
   *
   * @param stuckOutcome see {@link BranchEffects#begin}
   */
  final void run(@Nullable Supplier<Outcome> stuckOutcome) {
    begin(stuckOutcome, options.delivery() == Delivery.AT_LEAST_ONCE);
    begun = true;
    if (Invariants.ENABLED) {
      branch.effects().checkBegun(attempt.position(), options.delivery() == Delivery.AT_MOST_ONCE);
    }
    EffectContext effect = newEffectContext();
    startTimer();
    if (options.platformThread()
        || attempt.handlesSignals()
        || attempt.number() > 1 && branch.turn() != null
        || !branch.path().equals(BranchPath.MAIN)) {
      // A stuck body on the branch's thread forces a rebuild of the run. That must not affect
      // other branches. Only a separate thread sees the variables as they were at the call.
      runCodeOnSeparateThread(effect, options.platformThread());
    } else {
      runCode(effect);
    }
    finish();
  }

  /** See {@link BranchEffects#begin}. */
  abstract void begin(@Nullable Supplier<Outcome> stuckOutcome, boolean isNewWork);

  /**
   * Whether it was cancelled, or its total timeout passed, while it waited for a lease or thread.
   */
  abstract boolean wasSkipped();

  /** Reports the attempt's end to the slow-node detector. */
  abstract void report(Consumer<EffectStats.Attempt> end);

  /** Whether this execution has taken over a permit, and releases it when the body returns. */
  final boolean releases(EffectPermits.PermitRequest request) {
    return begun && request.equals(permit);
  }

  @Override
  final void runApplicationCode(Runnable code) {
    EngineRuntime runtime = context.services().runtime();
    EngineRuntime.EffectRun effectRun =
        new EngineRuntime.EffectRun(
            options.name(), context.info().run(), branch.path().label(), attempt.position());
    runtime.onEffectBoundary(effectRun, false);
    runtime.runApplicationCode(code);
    runtime.onEffectBoundary(effectRun, true);
  }

  void startTimer() {
    startNanos = context.services().runtime().nanoTime();
    timerRunning.set(true);
  }

  final void recordLatency(LatencyRecorder.EffectEnd endKind) {
    if (timerRunning.compareAndSet(true, false)) {
      long durationNanos = context.services().runtime().nanoTime() - startNanos;
      context
          .services()
          .latencies()
          .effectEnded(context.workflowType(), options.name(), endKind, durationNanos);
    }
  }

  /** A body that runs on this node. */
  static final class Local<T extends @Nullable Object> extends BodyExecution<T> {
    private final EffectBody<T> body;
    private final String step;
    private volatile boolean skipped;

    /** The attempt as the slow-node detector sees it; null until it has begun. */
    private volatile EffectStats.@Nullable Attempt observed;

    Local(
        RunEnvironment context,
        EffectOptions<T> options,
        ExecutableAttempt attempt,
        EffectBody<T> body,
        long limitMs,
        EffectPermits.@Nullable PermitRequest permit) {
      super(context, options, attempt, limitMs, permit);
      this.body = body;
      step = options.qualifiedName(context.workflowType());
      running.setLocalStep(step);
    }

    @Override
    void begin(@Nullable Supplier<Outcome> stuckOutcome, boolean isNewWork) {
      branch.effects().begin(running, stuckOutcome, isNewWork);
    }

    @Override
    void startTimer() {
      super.startTimer();
      observed =
          context
              .services()
              .ownership()
              .effectStats()
              .begin(step, context.info().run(), attempt.number() == 1);
    }

    @Override
    T invoke(EffectContext effect) throws Exception {
      if (options.finishOnCancel()) {
        branch.effects().setFinishing(running, true);
      }
      if (running.cancelled() || attempt.isPastFinalDeadline()) {
        skipped = true;
        throw new InterruptedException("it was stopped while it waited to start");
      }
      return Interception.runEffect(context.services(), effect, () -> body.run(effect), true);
    }

    @Override
    boolean wasSkipped() {
      return skipped;
    }

    @Override
    boolean mayHaveStarted() {
      return !skipped;
    }

    @Override
    void report(Consumer<EffectStats.Attempt> end) {
      EffectStats.Attempt local = observed;
      if (local != null) {
        end.accept(local);
      }
    }
  }

  /** The body of a task, which waits on this node while a worker executes the task. */
  static final class Remote<T extends @Nullable Object> extends BodyExecution<T> {
    private final RemoteBody<T> task;

    Remote(
        RunEnvironment context,
        EffectOptions<T> options,
        ExecutableAttempt attempt,
        RemoteBody<T> task,
        long limitMs,
        EffectPermits.@Nullable PermitRequest permit) {
      super(context, options, attempt, limitMs, permit);
      this.task = task;
    }

    @Override
    void begin(@Nullable Supplier<Outcome> stuckOutcome, boolean isNewWork) {
      if (options.finishOnCancel()) {
        task.finishOnCancel(running);
      }
      branch.effects().begin(running, stuckOutcome, isNewWork && !task.isAdopted());
    }

    @Override
    EngineRuntime.Cancellable startTimeout(Runnable onTimeout) {
      return task.startTimeout(onTimeout);
    }

    @Override
    T invoke(EffectContext effect) throws Exception {
      return Interception.runEffect(
          context.services(), effect, () -> task.run(effect), !task.isAdopted());
    }

    /** A task that may no longer start is withdrawn instead. */
    @Override
    boolean wasSkipped() {
      return false;
    }

    @Override
    Result.Failure toFailure(Throwable thrown) {
      return thrown instanceof RemoteBody.WorkerFailure remote
          ? remote.failure()
          : super.toFailure(thrown);
    }

    /** Also withdraws the offer, so that no worker can start the task afterwards. */
    @Override
    boolean mayHaveStarted() {
      return !task.withdrawUnstarted();
    }

    @Override
    TimeoutException timeoutException() {
      String lost = task.timeoutReason();
      return lost == null ? super.timeoutException() : new TimeoutException(lost);
    }

    /** A worker's speed says nothing about this node. */
    @Override
    void report(Consumer<EffectStats.Attempt> end) {}
  }
}
