package io.raftoral.workflow.internal.engine.operation;

import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.internal.base.InheritedVariables;
import io.raftoral.workflow.internal.engine.limiter.EffectPermits;
import io.raftoral.workflow.internal.engine.replica.Branch;
import io.raftoral.workflow.internal.engine.replica.BranchEffects;
import io.raftoral.workflow.internal.engine.replica.WorkflowLog;
import io.raftoral.workflow.internal.engine.runtime.EngineRuntime;
import io.raftoral.workflow.internal.engine.state.model.Outcome.FailureHandling;
import io.raftoral.workflow.internal.spi.Current;
import io.raftoral.workflow.internal.wire.Result;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * One execution of a side effect's code, under the owner lease and the attempt's timeouts. It
 * observes how that code ends, and leaves the conclusion to {@link AttemptFacts}.
 *
 * <p>A subclass calls {@link BranchEffects#begin}, runs the code on a thread of its choice, and
 * calls {@link #finish}.
 */
abstract sealed class AttemptExecution<R extends @Nullable Object>
    permits BodyExecution, VerifierExecution {
  /** How the code ended. After a timeout, {@code thrown} is the engine's exception. */
  private record End<V>(@Nullable V value, @Nullable Throwable thrown, boolean timedOut) {}

  final RunEnvironment context;
  final EffectOptions<?> options;
  final ExecutableAttempt attempt;
  final Branch branch;
  final BranchEffects.RunningEffect running;

  private final long limitMs;
  private final ProgressReporter progress;
  private final RunCounts.AttemptCounts counts;

  /** What the code's thread has seen. An abandoned body still writes it. */
  private volatile End<R> codeEnd = new End<>(null, null, false);

  /** Confined to the branch's thread. */
  private End<R> end = codeEnd;

  AttemptExecution(
      RunEnvironment context,
      EffectOptions<?> options,
      ExecutableAttempt attempt,
      boolean cancellable,
      long limitMs,
      EffectPermits.@Nullable PermitRequest permit) {
    this.limitMs = limitMs;
    this.context = context;
    this.options = options;
    this.attempt = attempt;
    branch = context.branch();
    running =
        new BranchEffects.RunningEffect(
            attempt.description(), cancellable, limitMs, options.cancellationWaitMs(), permit);
    progress =
        new ProgressReporter(
            context,
            branch,
            running,
            branch.effects().epoch(),
            attempt.key(),
            attempt.firstPosition(),
            attempt.inheritsKey() ? attempt.operationKey() : null,
            options.readOnly());
    counts = attempt.newCounts();
  }

  /** Calls the code, with {@code effect} as the current effect. */
  abstract R invoke(EffectContext effect) throws Exception;

  /** Whether code that has thrown may have started, and so may have reached its service. */
  abstract boolean mayHaveStarted();

  /** Collects the result, after the code has ended or was abandoned. */
  final void finish() {
    branch.effects().end();
    String unreadable = progress.unreadableResult(codeEnd.thrown != null);
    if (unreadable != null) {
      if (options.delivery() == Delivery.AT_MOST_ONCE) {
        // Blocking would wait for this attempt's outcome. Its intent keeps it from being repeated.
        branch.effects().onAttemptEnded();
        unreadable +=
            ". The step is at-most-once, so only a verifier can then read it; without one its outcome is unknown";
      }
      throw new UnreadableHistory(
              context, "the committed result of effect " + options.name(), unreadable)
          .block();
    }
    end =
        running.isAbandoned()
            ? new End<>(null, new InterruptedException("it was cancelled, and did not end"), false)
            : codeEnd;
    // Reporting a timeout for a transaction that has committed would hide its rows from the
    // workflow.
    if (running.timedOut() && !(running.committedInTime() && end.thrown == null)) {
      end = new End<>(end.value, timeoutException(), true);
    }
  }

  @Nullable R value() {
    return end.value;
  }

  @Nullable Throwable thrown() {
    return end.thrown;
  }

  boolean timedOut() {
    return end.timedOut;
  }

  boolean cancelled() {
    return running.cancelled();
  }

  boolean hasReadIdempotencyKey() {
    return progress.hasReadIdempotencyKey;
  }

  boolean hasReadKey() {
    return progress.hasReadKey;
  }

  boolean hasSentKey() {
    return progress.hasReadKey && !progress.hasStoredKey;
  }

  /** Makes the code fail if it reads its key. */
  void expireKey() {
    progress.isKeyExpired = true;
  }

  boolean hasFailedForItsKey() {
    return progress.hasRefusedKey && end.thrown != null;
  }

  Map<String, Long> counts() {
    return counts.own();
  }

  TimeoutException timeoutException() {
    return new TimeoutException(
        progress.heartbeatTimedOut()
            ? "no progress"
            : "no outcome within " + Duration.ofMillis(limitMs));
  }

  final EffectContext newEffectContext() {
    String key = progress.attemptKey();
    String operationKey =
        attempt.firstPosition() == attempt.position() && !attempt.inheritsKey()
            ? key
            : attempt.operationKey();
    return new EffectContext(
        context.workflowId(),
        options.name(),
        attempt.number(),
        attempt.idempotencyKey(key, operationKey),
        operationKey,
        running.token(),
        context.services().config().node(),
        progress,
        context.workflowType(),
        context.headers(),
        attempt.number() > 1 || !attempt.isFirstExecution(),
        counts);
  }

  /** Runs the code on this thread. */
  final void runCode(EffectContext effect) {
    Runnable onTimeout = () -> branch.effects().onTimeout(running);
    EngineRuntime.@Nullable Cancellable timeoutTimer = startTimeout(onTimeout);
    progress.watchHeartbeat(options.heartbeatTimeoutMs(), onTimeout);
    runApplicationCode(() -> {
      try (WorkflowLog.MdcScope _ =
          WorkflowLog.MdcScope.open(context.info(), options.name(), attempt.number())) {
        codeEnd =
            new End<>(
                ScopedValue.where(Current.EFFECT, effect).call(() -> invoke(effect)), null, false);
      } catch (Throwable any) {
        codeEnd = new End<>(null, any, false);
      }
    });
    if (timeoutTimer != null) {
      timeoutTimer.cancel();
    }
    progress.end();
    Throwable thrown = codeEnd.thrown;
    boolean lostReply =
        thrown != null
            && running.hasQueuePermit()
            && new FailureFacts(toFailure(thrown), options.retry()).mayStillRun();
    branch.effects().onBodyReturned(running, thrown != null && mayHaveStarted(), lostReply);
  }

  Result.Failure toFailure(Throwable thrown) {
    return Result.Failure.of(thrown);
  }

  /** Runs the code on a separate thread while this thread handles signals and updates. */
  final void runCodeOnSeparateThread(EffectContext effect, boolean platform) {
    InheritedVariables inherited = attempt.variables();
    branch
        .effects()
        .runOnSeparateThread(
            running,
            context.workflowId() + "/" + options.name(),
            platform,
            () -> inherited.run(() -> runCode(effect)));
    attempt.handleSignalsUntil(running::isFinished, false);
  }

  void runApplicationCode(Runnable code) {
    context.services().runtime().runApplicationCode(code);
  }

  /** Returns null if there is no timeout. */
  EngineRuntime.@Nullable Cancellable startTimeout(Runnable onTimeout) {
    return limitMs == FailureHandling.NO_DEADLINE
        ? null
        : context.services().runtime().schedule(limitMs, onTimeout);
  }
}
