package io.raftoral.workflow.internal.engine.operation;

import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.Effect;
import io.raftoral.workflow.EffectBody;
import io.raftoral.workflow.EffectVerifier;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.RunProblem;
import io.raftoral.workflow.internal.base.LibraryStep;
import io.raftoral.workflow.internal.base.RecordedRule;
import io.raftoral.workflow.internal.engine.operation.EffectOptions.KeyScope;
import io.raftoral.workflow.internal.engine.replica.BranchEffects;
import io.raftoral.workflow.internal.engine.state.model.Outcome.FailureHandling;
import io.raftoral.workflow.internal.payload.ArgumentFingerprints;
import io.raftoral.workflow.internal.weave.ExceptionRebuilder;
import java.lang.reflect.Type;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The options of a side effect call, and their defaults. {@link EffectRetries} executes it. */
final class EffectCall<T extends @Nullable Object> implements ArgumentFingerprints.Recorder<T> {
  /** The value of a timeout that is not set. */
  static final long NO_LIMIT = FailureHandling.NO_DEADLINE;

  /** The policy of a step that states none. Its attempts span over three hours. */
  private static final RetryPolicy DEFAULT_RETRY =
      RetryPolicy.exponential(30, Duration.ofSeconds(1)).withMaxBackoff(Duration.ofMinutes(10));

  private final RunContext context;
  private final String name;
  private final Type type;

  /** The code of a local effect; null for a task. */
  private final @Nullable EffectBody<T> body;

  // Assigned only while with() builds a modified copy.
  private Delivery delivery = Delivery.AT_LEAST_ONCE;

  /** Null unless the code states a policy. */
  private @Nullable RetryPolicy retry;

  /** The names of the business failures, in addition to the policy's. */
  private List<String> notOn = List.of();

  /** The names of the exceptions that rule out an execution, in addition to the policy's. */
  private List<String> notExecutedOn = List.of();

  private boolean thenWait;
  private boolean readOnly;
  private boolean rejectsLateRequests;

  /** The task that a worker executes; null for a local effect. */
  private RemoteBody.@Nullable Call task;

  /** The timeout of a single attempt. */
  private long timeoutMs = NO_LIMIT;

  /** An attempt is interrupted if it reports no progress for this long. */
  private long heartbeatTimeoutMs = NO_LIMIT;

  /** How long a cancellation waits for a running attempt; 0 for the default. */
  private long cancellationWaitMs;

  /** Null unless the code states it. */
  private @Nullable Boolean finishOnCancel;

  /** The queue from which each attempt needs a permit; null if it needs none. */
  private @Nullable QueueEntry queueEntry;

  /**
   * Determines the result of an attempt whose outcome was lost; null if the effect has no verifier.
   */
  private @Nullable EffectVerifier<T> verifier;

  /** The timeout of all attempts together. */
  private long totalTimeoutMs = NO_LIMIT;

  private Consumer<T> noOp = ignored -> {};
  private boolean platformThread;

  /** The input shown to operators; null if it is not recorded. */
  private @Nullable RecordedInput input;

  private @Nullable IntFunction<ArgumentFingerprints> arguments;

  EffectCall(RunContext context, String name, Type type, @Nullable EffectBody<T> body) {
    this.context = context;
    this.name = name;
    this.type = type;
    this.body = body;
  }

  /** Creates the call of a task. */
  static <T extends @Nullable Object> EffectCall<T> ofTask(
      RunContext context, RemoteBody.Call task) {
    EffectCall<T> call =
        new EffectCall<>(context, task.type().name(), task.type().resultType(), null);
    call.task = task;
    call.retry = task.type().retry().orElse(null);
    call.timeoutMs = task.type().timeout().map(RunContext::saturatedMs).orElse(NO_LIMIT);
    return call;
  }

  private Effect<T> with(Consumer<EffectCall<T>> change) {
    EffectCall<T> changed = new EffectCall<>(context, name, type, body);
    changed.delivery = delivery;
    changed.retry = retry;
    changed.thenWait = thenWait;
    changed.task = task;
    changed.notOn = notOn;
    changed.notExecutedOn = notExecutedOn;
    changed.readOnly = readOnly;
    changed.rejectsLateRequests = rejectsLateRequests;
    changed.timeoutMs = timeoutMs;
    changed.totalTimeoutMs = totalTimeoutMs;
    changed.heartbeatTimeoutMs = heartbeatTimeoutMs;
    changed.cancellationWaitMs = cancellationWaitMs;
    changed.finishOnCancel = finishOnCancel;
    changed.queueEntry = queueEntry;
    changed.verifier = verifier;
    changed.noOp = noOp;
    changed.platformThread = platformThread;
    changed.arguments = arguments;
    changed.input = input;
    change.accept(changed);
    return changed;
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public Effect<T> withDelivery(Delivery changed) {
    return with(call -> call.delivery = changed);
  }

  @Override
  public Effect<T> withRetry(RetryPolicy changed) {
    return with(call -> call.retry = changed);
  }

  @Override
  public Effect<T> notOn(List<Class<? extends Throwable>> exceptions) {
    return with(call -> call.notOn = withNames(notOn, exceptions));
  }

  @Override
  public Effect<T> notExecutedOn(List<Class<? extends Throwable>> exceptions) {
    return with(call -> call.notExecutedOn = withNames(notExecutedOn, exceptions));
  }

  private static List<String> withNames(
      List<String> names, List<Class<? extends Throwable>> added) {
    return Stream.concat(names.stream(), added.stream().map(Class::getName)).toList();
  }

  @Override
  public Effect<T> readOnly() {
    return with(call -> call.readOnly = true);
  }

  @Override
  public Effect<T> rejectsLateRequests() {
    return with(call -> call.rejectsLateRequests = true);
  }

  @Override
  public Effect<T> thenWait() {
    return with(call -> call.thenWait = true);
  }

  @Override
  public Effect<T> withTimeout(Duration changed) {
    return with(call -> call.timeoutMs = positiveMs("timeout", changed));
  }

  @Override
  public Effect<T> withTotalTimeout(Duration changed) {
    return with(call -> call.totalTimeoutMs = positiveMs("total timeout", changed));
  }

  @Override
  public Effect<T> withHeartbeatTimeout(Duration changed) {
    return with(call -> call.heartbeatTimeoutMs = positiveMs("heartbeat timeout", changed));
  }

  @Override
  public Effect<T> withCancellationWait(Duration limit) {
    return with(call -> call.cancellationWaitMs = positiveMs("cancellation wait", limit));
  }

  @Override
  public Effect<T> withFinishOnCancel() {
    return withFinishOnCancel(true);
  }

  @Override
  public Effect<T> withFinishOnCancel(boolean finishes) {
    return with(call -> call.finishOnCancel = finishes);
  }

  @Override
  public Effect<T> withLimit(QueueEntry entry) {
    if (!entry.deduplicationKey().isEmpty()) {
      // The wording is fixed: workflow code may store this message, and replays must reproduce it.
      throw new IllegalArgumentException(
          "effect " + name + " has a deduplication key, which only runs can have");
    }
    return with(call -> call.queueEntry = entry);
  }

  private long positiveMs(String what, Duration time) {
    if (time.isNegative() || time.isZero()) {
      throw new IllegalArgumentException(
          "the " + what + " of effect " + name + " must be positive, but is " + time);
    }
    return RunContext.saturatedMs(time);
  }

  @Override
  public Effect<T> withVerify(EffectVerifier<T> changed) {
    return with(call -> call.verifier = changed);
  }

  @Override
  public Effect<T> withPlatformThread() {
    return with(call -> call.platformThread = task == null);
  }

  @Override
  public Effect<T> withNoOp(Consumer<T> changed) {
    return with(call -> call.noOp = changed);
  }

  @Override
  public Effect<T> withArguments(IntFunction<ArgumentFingerprints> changed) {
    return with(call -> call.arguments = changed);
  }

  @Override
  public Effect<T> withRecordedInput(@Nullable Object changed) {
    return with(call -> call.input = new RecordedInput(changed));
  }

  @Override
  public T call() {
    if (thenWait && totalTimeoutMs != NO_LIMIT) {
      throw new IllegalStateException(
          "effect "
              + name
              + " cannot combine thenWait with a total timeout; limit each attempt with withTimeout");
    }
    if (Boolean.TRUE.equals(finishOnCancel) && timeoutMs == NO_LIMIT) {
      throw new IllegalStateException(
          "effect "
              + name
              + " could delay a cancellation forever: withFinishOnCancel requires withTimeout");
    }
    if (readOnly && verifier != null) {
      throw new IllegalStateException(
          "effect "
              + name
              + " is read-only, so it has no outcome to verify: remove readOnly if it changes something, or else withVerify");
    }
    boolean isLocalStep = task == null && !(body instanceof LibraryStep);
    boolean isTaskOrJob = task != null || body instanceof LibraryStep.Job;
    boolean hasDefaults =
        isLocalStep
            ? context.hasStepDefaults()
            : isTaskOrJob && context.has(RecordedRule.TASK_DEFAULTS);
    if (hasDefaults) {
      requireTimeLimit();
    }
    RetryPolicy policy = retry;
    boolean waits = thenWait;
    // Older releases threw for a task without a policy. Stored runs get the default too, because
    // code that has dropped its policy is likelier than code that caught that exception.
    boolean hasDefaultRetry =
        policy == null && (hasDefaults || isTaskOrJob) && delivery == Delivery.AT_LEAST_ONCE;
    boolean delaysUpdate = hasDefaultRetry && !thenWait && context.branch().scope().delaysUpdate();
    boolean isBrief =
        delaysUpdate && (readOnly || !context.has(RecordedRule.UPDATES_RESOLVE_DOUBT));
    if (hasDefaultRetry) {
      policy = isBrief ? EffectOptions.UPDATE_RETRY : DEFAULT_RETRY;
      waits = !isBrief && totalTimeoutMs == NO_LIMIT;
    }
    ArgumentFingerprints fingerprints =
        arguments != null
            ? arguments.apply(context.branch().incarnation().host().code().fingerprint())
            : null;
    boolean resolvesDoubt = hasDefaults && context.has(RecordedRule.SAGAS_RESOLVE_DOUBT);
    boolean mayFinish = hasDefaults && !readOnly && cancellationWaitMs == 0;
    boolean finishes = finishOnCancel != null ? finishOnCancel : mayFinish && timeoutMs != NO_LIMIT;
    long stopWaitMs = cancellationWaitMs;
    if (resolvesDoubt
        && mayFinish
        && finishOnCancel == null
        && timeoutMs == NO_LIMIT
        && context.ledger().isEnclosed(context.work())) {
      // A total timeout limits the attempt too, but a heartbeat does not.
      finishes = heartbeatTimeoutMs == NO_LIMIT;
      stopWaitMs = finishes ? 0 : BranchEffects.UNTIL_BODY_ENDS;
    }
    return new EffectRetries<>(
            context,
            new EffectOptions<T>(
                name,
                type,
                body,
                task,
                delivery,
                withListedExceptions(policy == null ? RetryPolicy.NONE : policy),
                waits,
                readOnly,
                rejectsLateRequests,
                timeoutMs,
                totalTimeoutMs,
                heartbeatTimeoutMs,
                stopWaitMs,
                finishes,
                queueEntry,
                verifier,
                noOp,
                platformThread,
                input,
                fingerprints,
                keyScope(isLocalStep),
                hasDefaults,
                hasDefaultRetry,
                delaysUpdate && !isBrief,
                resolvesDoubt && finishes && !readOnly,
                resolvesDoubt && !readOnly && context.branch().sagas().hasUndo()))
        .call();
  }

  /**
   * Blocks the run instead of throwing. An exception would start compensations, which may lack a
   * limit too, and would change the replay of open runs.
   */
  private void requireTimeLimit() {
    if (timeoutMs == NO_LIMIT && totalTimeoutMs == NO_LIMIT && heartbeatTimeoutMs == NO_LIMIT) {
      context.branch().scope().checkNotNested();
      throw context
          .branch()
          .journal()
          .blocker()
          .block(
              RunProblem.of(
                  RunProblem.Kind.DIVERGED,
                  (task == null ? "side effect " : "task ")
                      + name
                      + " has no time limit: add "
                      + (body instanceof ExceptionRebuilder
                          ? "timeout = \"10s\" to its @SideEffect"
                          : ".withTimeout(Duration.ofSeconds(10)) before call()")
                      + ", or a heartbeat timeout. The run continues when the corrected code is deployed"));
    }
  }

  private RetryPolicy withListedExceptions(RetryPolicy policy) {
    return notOn.isEmpty() && notExecutedOn.isEmpty()
        ? policy
        : new RetryPolicy(
            policy.maxAttempts(),
            policy.initialBackoff(),
            policy.maxBackoff(),
            Stream.concat(policy.nonRetryable().stream(), notOn.stream()).toList(),
            Stream.concat(policy.notExecuted().stream(), notExecutedOn.stream()).toList(),
            policy.jitter());
  }

  private KeyScope keyScope(boolean isLocalStep) {
    if (delivery == Delivery.AT_MOST_ONCE || isLocalStep && !context.hasStepDefaults()) {
      return KeyScope.ATTEMPT;
    }
    return context.has(isLocalStep ? RecordedRule.STEP_DEFAULTS : RecordedRule.TASK_DEFAULTS)
        ? KeyScope.CALL
        : KeyScope.REMAINING_ATTEMPTS;
  }
}
