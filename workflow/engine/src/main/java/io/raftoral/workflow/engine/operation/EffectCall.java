package io.raftoral.workflow.engine.operation;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.workflow.Current;
import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.Effect;
import io.raftoral.workflow.EffectBody;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.EffectVerifier;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.RetryLaterException;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.RunActivity;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.Verified;
import io.raftoral.workflow.base.InheritedVariables;
import io.raftoral.workflow.base.Texts;
import io.raftoral.workflow.engine.cluster.LatencyRecorder;
import io.raftoral.workflow.engine.limiter.EffectPermits;
import io.raftoral.workflow.engine.replica.Branch;
import io.raftoral.workflow.engine.replica.BranchEffects;
import io.raftoral.workflow.engine.replica.BranchJournal;
import io.raftoral.workflow.engine.replica.Incarnation;
import io.raftoral.workflow.engine.replica.Operation;
import io.raftoral.workflow.engine.replica.RunHost;
import io.raftoral.workflow.engine.replica.WorkflowLog;
import io.raftoral.workflow.engine.runtime.EngineRuntime;
import io.raftoral.workflow.engine.state.model.BranchPath;
import io.raftoral.workflow.engine.state.model.Epoch;
import io.raftoral.workflow.engine.state.model.Outcome;
import io.raftoral.workflow.engine.state.model.Outcome.FailureHandling;
import io.raftoral.workflow.engine.state.model.Outcome.InboxEntry;
import io.raftoral.workflow.engine.state.model.RunHead;
import io.raftoral.workflow.payload.ArgumentPrints;
import io.raftoral.workflow.weave.ExceptionRebuilder;
import io.raftoral.workflow.wire.Format;
import io.raftoral.workflow.wire.Result;
import io.raftoral.workflow.wire.TaskProtocol;
import java.io.InterruptedIOException;
import java.lang.reflect.Type;
import java.nio.channels.ClosedByInterruptException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * A side effect call: its options, its retry loop and its attempts.
 *
 * <p>Each attempt takes one journal position, and the backoff before the next attempt takes two,
 * for its start and its end. Attempts and backoff therefore survive node failures.
 */
final class EffectCall<T extends @Nullable Object> implements ArgumentPrints.Recorder<T> {
  /** The value of a timeout that is not set. */
  static final long NO_LIMIT = FailureHandling.NO_DEADLINE;

  /** The type of the failure recorded when a verifier has ruled out that the effect happened. */
  static final String RULED_OUT = "io.raftoral.workflow.RuledOut";

  /**
   * Marker among the supertypes of a failure that no retry policy may retry. Either the body
   * returned but its result could not be recorded, or the body was not run because no result could
   * have been recorded.
   */
  static final String RETURNED = TaskProtocol.NOT_RETRYABLE;

  /** The maximum number of calls to a verifier that keeps failing. */
  static final int MAX_VERIFY_ATTEMPTS = 5;

  static final long VERIFY_RETRY_DELAY_MS = 1_000;

  private static final double MAX_HASH = 0xFFFF_FFFFL;

  private static final Logger LOG = QueuedLog.of(EffectCall.class);

  private final RunContext context;
  private final String name;
  private final Type type;

  /** The code of a local effect; null for a task. */
  private final @Nullable EffectBody<T> body;

  // Assigned only while with() builds a modified copy.
  private Delivery delivery = Delivery.AT_LEAST_ONCE;
  private RetryPolicy retry = RetryPolicy.NONE;

  /** The task that a worker executes; null for a local effect. */
  private RemoteBody.@Nullable Call task;

  /** Whether this is a task whose caller has not chosen a retry policy. */
  private boolean lacksRetryPolicy;

  /** The timeout of a single attempt. */
  private long timeoutMs = NO_LIMIT;

  /** An attempt is interrupted if it reports no progress for this long. */
  private long heartbeatTimeoutMs = NO_LIMIT;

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

  private @Nullable IntFunction<ArgumentPrints> arguments;

  /**
   * The argument fingerprints that are compared with the journal; null if arguments are not
   * compared.
   */
  private @Nullable ArgumentPrints argumentPrints;

  EffectCall(RunContext context, String name, Type type, @Nullable EffectBody<T> body) {
    this.context = context;
    this.name = name;
    this.type = type;
    this.body = body;
  }

  /** Creates the call of a task. */
  static <T extends @Nullable Object> Effect<T> ofTask(RunContext context, RemoteBody.Call task) {
    EffectCall<T> call =
        new EffectCall<>(context, task.type().name(), task.type().resultType(), null);
    call.task = task;
    call.retry = task.type().retry().orElse(RetryPolicy.NONE);
    call.lacksRetryPolicy = task.type().retry().isEmpty();
    return call;
  }

  // ----------------------------------------------------------------------------------------------
  // options

  private Effect<T> with(Consumer<EffectCall<T>> change) {
    EffectCall<T> changed = new EffectCall<>(context, name, type, body);
    changed.delivery = delivery;
    changed.retry = retry;
    changed.task = task;
    changed.lacksRetryPolicy = lacksRetryPolicy;
    changed.timeoutMs = timeoutMs;
    changed.totalTimeoutMs = totalTimeoutMs;
    changed.heartbeatTimeoutMs = heartbeatTimeoutMs;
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
    return with(
        call -> {
          call.retry = changed;
          call.lacksRetryPolicy = false;
        });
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
  public Effect<T> withArguments(IntFunction<ArgumentPrints> changed) {
    return with(call -> call.arguments = changed);
  }

  @Override
  public Effect<T> withRecordedInput(@Nullable Object changed) {
    return with(call -> call.input = new RecordedInput(changed));
  }

  // -------------------------------------------------------------------------------------------
  // retry loop

  @Override
  public T call() {
    if (lacksRetryPolicy) {
      throw new IllegalStateException(
          "task "
              + name
              + " has no retry policy, and would fail whenever its worker is lost: call withRetry on its"
              + " TaskType or on this call; RetryPolicy.NONE accepts such failures");
    }
    if (arguments != null && context.services().capabilities().format() >= Format.THIRD) {
      argumentPrints = arguments.apply(context.branch().incarnation().host().code().fingerprint());
    }
    context.branch().markWaited();
    if (delivery == Delivery.AT_MOST_ONCE && context.signals().canRunHandlers()) {
      // An intent refers to the next position, which a signal handled in the meantime would take.
      // So the effect runs
      // in a branch with its own journal.
      return context.all(List.<Callable<T>>of(this::runAttempts)).getFirst();
    }
    return runAttempts();
  }

  private T runAttempts() {
    Attempt attempt = new Attempt(totalTimeoutMs == NO_LIMIT ? NO_LIMIT : nowMs() + totalTimeoutMs);
    while (true) {
      Result result = attempt.perform();
      Attempt next =
          result instanceof Result.Failure failure ? awaitNextAttempt(attempt, failure) : null;
      if (next == null) {
        if (result instanceof Result.Failure failure) {
          checkRebuildable(attempt, failure);
        }
        T value = attempt.codec.decodeOrThrow(result);
        if (!attempt.ranHere) {
          runNoOp(value);
        }
        return value;
      }
      attempt = next;
    }
  }

  /**
   * Waits for the backoff after a failed attempt and returns the next attempt, or null if there is
   * no retry.
   */
  private @Nullable Attempt awaitNextAttempt(Attempt failed, Result.Failure failure) {
    FailureHandling handling = recordedOrCurrentHandling(failed, failure);
    if (!handling.allowsRetry()) {
      return null;
    }
    long backoffMs = handling.backoffMs();
    if (handling.deadlineMs() != FailureHandling.NO_DEADLINE
        && nowMs() + backoffMs >= handling.deadlineMs()) {
      return null;
    }
    String error = Texts.cut(failure.causes().replaceAll("\\s+", " "), RunActivity.MAX_ERROR);
    long sinceMs = failed.failing == null ? failed.sinceMs : failed.failing.sinceMs();
    Operation.FailedAttempts failing =
        new Operation.FailedAttempts(
            failed.number, sinceMs, context.services().sealOrRedact(error));
    context.waits().awaitRetry(name, failing, context.setTimer(backoffMs));
    return new Attempt(failed, failing, failure.isA(RETURNED) ? failure : null);
  }

  /**
   * A recorded decision stands, even if the retry policy has changed. Entries before format 4
   * record none.
   */
  private FailureHandling recordedOrCurrentHandling(Attempt failed, Result.Failure failure) {
    FailureHandling current = applyRetryPolicy(failed, failure, false);
    FailureHandling recorded = failed.handling;
    if (recorded == null) {
      return current;
    }
    // Jitter depends on the run, so it differs for the entries that a restart has copied.
    boolean sameBackoff = retry.jitter() > 0 || recorded.backoffMs() == current.backoffMs();
    if (recorded.allowsRetry() != current.allowsRetry()
        || !sameBackoff
        || recorded.deadlineMs() != current.deadlineMs()) {
      BranchJournal journal = context.branch().journal();
      journal.onToleratedDifference(
          () ->
              Operation.nonDeterminism(journal.position(), describe(recorded), describe(current)));
    }
    return recorded;
  }

  private FailureHandling applyRetryPolicy(
      Attempt failed, Result.Failure failure, boolean rebuildable) {
    if (failed.number >= retry.maxAttempts() || !isRetryable(failure)) {
      return new FailureHandling(
          FailureHandling.NO_RETRY, FailureHandling.NO_DEADLINE, rebuildable);
    }
    long backoffMs =
        addJitter(retry.backoffAfter(failed.number).toMillis(), failed.key(failed.position));
    return new FailureHandling(
        Math.max(backoffMs, requestedDelayMs(failure)), failed.deadlineMs, rebuildable);
  }

  private String describe(FailureHandling handling) {
    return !handling.allowsRetry()
        ? "no retry of effect " + name
        : "a retry of effect "
            + name
            + " after "
            + handling.backoffMs()
            + " ms"
            + (handling.deadlineMs() == FailureHandling.NO_DEADLINE
                ? ""
                : ", until " + Instant.ofEpochMilli(handling.deadlineMs()));
  }

  private boolean canRebuild(Result.Failure failure) {
    return body instanceof ExceptionRebuilder rebuilder
        && RunContext.toException("effect " + name, failure)
            instanceof SideEffectFailedException failed
        && rebuilder.canRebuild(failed);
  }

  /**
   * Blocks the replica if the code is about to receive another exception than the writer's code
   * did, for example because its class was renamed. Catch blocks would no longer match it.
   */
  private void checkRebuildable(Attempt failed, Result.Failure failure) {
    if (failed.ranHere || !(body instanceof ExceptionRebuilder rebuilder)) {
      return;
    }
    UnreadableHistory history =
        new UnreadableHistory(
            context,
            "the failure of effect " + name,
            failure.type() + " is missing or cannot be instantiated");
    FailureHandling handling = failed.handling;
    if (handling != null && handling.rebuildable() && !canRebuild(failure)) {
      throw history.block();
    }
    if (handling == null
        && !failure.type().equals(RULED_OUT)
        && !rebuilder.hasClass(failure.type())) {
      history.blockUnlessRecorded();
    }
  }

  private long nowMs() {
    return context.now().toEpochMilli();
  }

  /**
   * Returns the delay requested by a {@link RetryLaterException}, or 0. Runs of older formats
   * ignore it, because members of older releases would compute a different backoff.
   */
  private long requestedDelayMs(Result.Failure failure) {
    String delayMs = failure.origin().fields().get("delayMs");
    return delayMs != null
            && failure.type().equals(RetryLaterException.class.getName())
            && context.info().format() >= Format.THIRD
        ? Long.parseLong(delayMs)
        : 0;
  }

  /**
   * Adds jitter to a backoff. The jitter is derived from the attempt's key, so all replicas compute
   * the same value.
   */
  private long addJitter(long backoffMs, String key) {
    CRC32C hash = new CRC32C();
    hash.update(key.getBytes(StandardCharsets.UTF_8));
    return backoffMs + (long) (backoffMs * retry.jitter() * hash.getValue() / MAX_HASH);
  }

  /**
   * Returns whether the failure permits another attempt. An at-most-once effect is retried only if
   * the failure proves that it did not happen.
   *
   * <p>An effect whose body has returned is never run again. A run of the first format still
   * records further attempts, because members of release 0.1.0 expect their positions; these
   * attempts only repeat the failure.
   */
  private boolean isRetryable(Result.Failure failure) {
    if (failure.isA(RETURNED) && context.info().format() != Format.FIRST) {
      return false;
    }
    return retry.nonRetryable().stream().noneMatch(failure::isA)
        && (delivery == Delivery.AT_LEAST_ONCE || provesNotExecuted(failure));
  }

  private void runNoOp(T value) {
    try {
      noOp.accept(value);
    } catch (Incarnation.ThreadDiscarded discarded) {
      throw discarded;
    } catch (Throwable failed) {
      // The no-op cannot influence the outcome, so its failure must not affect the run either.
      LOG.warn(
          "the no-op of effect {} of {} failed",
          name,
          context.workflowId(),
          context.services().redact(failed));
    }
  }

  private boolean provesNotExecuted(Result.Failure failure) {
    return failure.type().equals(RULED_OUT) || retry.notExecuted().stream().anyMatch(failure::isA);
  }

  // ------------------------------------------------------------------------------------- a single
  // attempt

  /**
   * A single attempt. Its outcome is read from the journal or, on the active replica, produced by
   * running the body.
   *
   * <p>If the branch handles signals or updates, the body runs on a separate thread, and the
   * messages handled in the meantime take the positions before the outcome. An exception from a
   * signal handler is rethrown to the workflow code only once the outcome is in the journal,
   * because the effect happens regardless. No further messages are handled until then.
   */
  private final class Attempt {
    private final int number;

    /** The deadline for all attempts, on the group clock. */
    private final long deadlineMs;

    /** Describes the preceding failed attempts; null for the first attempt. */
    private final Operation.@Nullable FailedAttempts failing;

    /**
     * The failure to repeat because the body already returned in an earlier attempt; null if the
     * body is to run.
     */
    private final Result.@Nullable Failure failureToRepeat;

    private final Branch branch = context.branch();
    private final long position = branch.journal().position() + 1;

    /** When the attempt started, on the group clock. */
    private final long sinceMs = branch.journal().operationStartMs();

    /** The position of the first attempt, which identifies the effect. */
    private final long firstPosition;

    /** Names of the signals and updates that may be handled while it runs. */
    private final Set<String> signals =
        context.signals().canRunHandlers() ? branch.scope().handledNames() : Set.of();

    /** The exception that a signal handler threw during the attempt, if any. */
    private @Nullable Throwable handlerFailure;

    private final ResultCodec<T> codec = new ResultCodec<>(context, "effect", name, type);

    /** The recorded handling of the attempt's failure; null if there is none. */
    private @Nullable FailureHandling handling;

    private boolean ranHere;

    /** The body of a task, once the attempt has been offered to workers. */
    private volatile @Nullable RemoteBody<T> remote;

    /**
     * Whether the body has started on this node. From then on the permit is released when the body
     * returns.
     */
    private boolean bodyStarted;

    /**
     * Whether the body's latency is being measured. The first thread that sees the attempt end
     * records it.
     */
    private final AtomicBoolean timerRunning = new AtomicBoolean();

    private volatile long startNanos;

    /** The counters that the body updates; null unless it runs on this node. */
    private volatile RunCounts.@Nullable AttemptCounts counts;

    /** The input shown to operators. Set before the body starts. */
    private volatile byte[] recordedInputJson = Outcome.EffectDone.NO_INPUT;

    /** Creates the first attempt, at the branch's next position. */
    Attempt(long deadlineMs) {
      number = 1;
      this.deadlineMs = deadlineMs;
      failing = null;
      failureToRepeat = null;
      firstPosition = position;
    }

    /** Creates the attempt that follows {@code before}, at the branch's next position. */
    Attempt(Attempt before, Operation.FailedAttempts failing, Result.@Nullable Failure lost) {
      number = before.number + 1;
      deadlineMs = before.deadlineMs;
      this.failing = failing;
      this.failureToRepeat = lost;
      firstPosition = before.firstPosition;
    }

    /**
     * Returns the externally visible key of the attempt at a position. Computed on demand: shadows
     * rarely need it.
     */
    private String key(long at) {
      return context.services().operationKey(context.info(), branch.path(), at);
    }

    /** Runs or replays the attempt and returns its result. */
    Result perform() {
      Operation.Span span =
          new Operation.Span(
              sinceMs, Math.min(Operation.Span.of(sinceMs, timeoutMs).untilMs(), deadlineMs));
      Outcome outcome =
          branch.perform(
              new Operation.Effect(
                  name, number, signals, span, failing, number == 1 ? argumentPrints : null),
              () -> {
                ranHere = true;
                return failureToRepeat == null ? run() : toOutcome(failureToRepeat);
              },
              this::handleSignal);
      Outcome.EffectDone done = (Outcome.EffectDone) outcome;
      context.counts().add(done.counts());
      handling = done.handling();
      if (handlerFailure != null) {
        throw Attempt.<RuntimeException>sneakyThrow(handlerFailure);
      }
      return done.result();
    }

    @SuppressWarnings({
      "unchecked",
      "TypeParameterUnusedInFormals"
    }) // a handler's own exception, checked or not
    private static <E extends Throwable> E sneakyThrow(Throwable thrown) throws E {
      throw (E) thrown;
    }

    // ------------------------------------------------------------------------- signals during the
    // attempt

    /** Calls the handler of a signal or update that was received before the outcome. */
    private void handleSignal(Outcome.Received received) {
      try {
        branch.scope().runHandlerDuringEffect(() -> context.signals().handle(received));
      } catch (Incarnation.ThreadDiscarded discarded) {
        throw discarded;
      } catch (Throwable failed) {
        handlerFailure = failed;
      }
    }

    /**
     * Handles incoming signals and updates until another thread makes a condition true.
     *
     * @param maySuspend whether the run may be suspended while it waits
     */
    private void handleSignalsUntil(BooleanSupplier condition, boolean maySuspend) {
      RunHost host = branch.incarnation().host();
      while (true) {
        long seen = host.changeCount();
        boolean handles =
            !signals.isEmpty() && handlerFailure == null && !branch.scope().isJournalFull();
        InboxEntry entry = handles ? context.signals().claimNext(signals) : null;
        if (entry != null) {
          Outcome.Received received =
              context
                  .signals()
                  .receivedOutcome(entry, context.signals().handlerArgumentType(entry));
          branch.journal().produce(received);
          handleSignal(received);
        } else {
          branch.parkUntil(
              () -> condition.getAsBoolean() || host.changeCount() != seen,
              RunHead.NEVER,
              maySuspend);
          branch.markProgress();
          if (condition.getAsBoolean()) {
            return;
          }
        }
      }
    }

    // ----------------------------------------------------------------------------------------- on
    // the active node

    private Outcome run() {
      if (number == 1 && input != null) {
        recordedInputJson = input.json(context, name);
      }
      return queueEntry == null ? runWhenThreadIsFree(null, 0) : runInQueue(queueEntry);
    }

    /** Waits for a queue permit, then runs the attempt. */
    private Outcome runInQueue(QueueEntry entry) {
      EffectPermits permits = context.services().permits();
      RunHost host = branch.incarnation().host();
      boolean claimsPosition =
          host.hasRetainedQueuePositions() && !branch.journal().followsOwnOutcome(position);
      // A run that is slow to replay must not be suspended again: it would miss every permit that
      // wakes it.
      boolean late = claimsPosition && host.ageMs() > EffectPermits.LATE_CLAIM_MS;
      if (!claimsPosition && permits.isLikelyCached(entry)) {
        // A permit request can overlap with this commit, but a cached permit would be held unused
        // during it.
        branch.journal().awaitOutputCommit();
        if (branch.scope().pendingCancel() != null) {
          return cancelBeforeStart();
        }
      }
      EffectPermits.PermitRequest request =
          permits.request(
              entry, context.info(), name, branch.path(), position, claimsPosition, branch::wakeUp);
      try {
        branch.effects().setAwaitedPermit(request);
        handleSignalsUntil(
            () -> request.isGranted() || branch.scope().pendingCancel() != null, !late);
        branch.effects().setAwaitedPermit(null);
        return request.isGranted() || branch.scope().pendingCancel() == null
            // Includes the time for which a previous owner may have waited.
            ? runWhenThreadIsFree(request, context.services().clock().nowMs() - sinceMs)
            : cancelBeforeStart();
      } catch (Incarnation.ThreadDiscarded discarded) {
        if (!bodyStarted) {
          request.detach();
        }
        throw discarded;
      } finally {
        if (!bodyStarted) {
          branch.effects().setAwaitedPermit(null);
          request.release();
        }
      }
    }

    /**
     * Runs the attempt, first waiting for a platform thread if it needs one. Timeouts exclude that
     * wait.
     */
    private Outcome runWhenThreadIsFree(
        EffectPermits.@Nullable PermitRequest request, long waitedMs) {
      if (task != null) {
        return runWhenWorkerIsFree(task, request);
      }
      if (!platformThread) {
        return run(request, waitedMs);
      }
      long requestedMs = context.services().clock().nowMs();
      try (EngineRuntime.PlatformPermit permit =
          context.services().runtime().requestPlatformPermit(branch::wakeUp)) {
        handleSignalsUntil(
            () -> permit.isGranted() || branch.scope().pendingCancel() != null, false);
        return branch.scope().pendingCancel() == null
            ? run(request, waitedMs + context.services().clock().nowMs() - requestedMs)
            : cancelBeforeStart();
      }
    }

    /** Runs the attempt of a task, first waiting for a worker. Timeouts exclude that wait. */
    private Outcome runWhenWorkerIsFree(
        RemoteBody.Call call, EffectPermits.@Nullable PermitRequest request) {
      if (delivery == Delivery.AT_MOST_ONCE && branch.journal().hasIntent()) {
        // An earlier owner has started it, so it can only be verified.
        return cancelBeforeStart();
      }
      Result encoded =
          context.encodeResult("the input of task " + name, call.type().inputType(), call.input());
      if (!(encoded instanceof Result.Value json)) {
        return toOutcome(markNonRetryable((Result.Failure) encoded, "; the task was not run"));
      }
      // The queue has already ordered the attempts that hold its permits.
      long waitingSinceMs = request == null ? sinceMs : context.services().clock().nowMs();
      try (RemoteBody<T> offered =
          new RemoteBody<>(context, call.type(), json.json(), waitingSinceMs)) {
        remote = offered;
        // An evicted run would lose its permit.
        awaitWorker(offered, request == null);
        return branch.scope().pendingCancel() == null
            ? run(request, context.services().clock().nowMs() - sinceMs)
            : cancelBeforeStart();
      }
    }

    private void awaitWorker(RemoteBody<T> offered, boolean mayEvict) {
      handleSignalsUntil(
          () -> offered.hasWorker() || branch.scope().pendingCancel() != null, mayEvict);
    }

    /**
     * Returns the outcome of an attempt that was cancelled while waiting. If its intent is
     * recorded, it may have run on another node, so it is verified first; that needs no permit.
     */
    private Outcome cancelBeforeStart() {
      if (!branch.journal().hasIntent()) {
        return new Outcome.Cancelled(String.valueOf(branch.scope().pendingCancel()));
      }
      branch.journal().awaitOutputCommit();
      return toOutcome(verify());
    }

    /**
     * Runs the attempt on this node.
     *
     * @param asked the permit to release when the body returns; null if none is needed
     * @param waitedMs the time spent waiting to start, which does not count towards timeouts
     */
    private Outcome run(EffectPermits.@Nullable PermitRequest asked, long waitedMs) {
      branch.journal().awaitOutputCommit();
      if (delivery == Delivery.AT_MOST_ONCE && !branch.effects().acquireExecutionRight()) {
        return toOutcome(verify());
      }
      String unreadable = context.payloads().unreadable(type);
      if (unreadable != null) {
        String message =
            "effect "
                + name
                + " was not run because its return type cannot be deserialized: "
                + unreadable;
        return toOutcome(markNonRetryable(logFailure(new PayloadException(message)), ""));
      }
      Execution<T> ran;
      try {
        ran =
            execute(
                Objects.requireNonNull(body == null ? remote : body),
                effectiveTimeoutMs(waitedMs),
                true,
                asked);
      } catch (Incarnation.ThreadDiscarded discarded) {
        recordLatency(LatencyRecorder.EffectEnd.INTERRUPTED);
        throw discarded;
      }
      if (ran.cancelled() && ran.thrown() != null && delivery == Delivery.AT_LEAST_ONCE) {
        recordLatency(LatencyRecorder.EffectEnd.CANCELLED);
        return new Outcome.Cancelled(String.valueOf(branch.scope().pendingCancel()));
      }
      Result result = toResult(ran);
      recordLatency(classifyEnd(result, ran.timedOut()));
      return toOutcome(result instanceof Result.Unknown ? verify() : result);
    }

    private Result toResult(Execution<T> ran) {
      Throwable thrown = ran.thrown();
      if (thrown != null) {
        return classifyFailure(
            logFailure(thrown), ran.timedOut() || ran.cancelled(), isInterruptOrTimeout(thrown));
      }
      Result result = encodeResult("what effect " + name + " returned", ran.value());
      RemoteBody<T> offered = remote;
      return offered == null ? result : offered.withUnknownProperties(result);
    }

    private static LatencyRecorder.EffectEnd classifyEnd(Result result, boolean timedOut) {
      return switch (result) {
        case Result.Value _ -> LatencyRecorder.EffectEnd.COMPLETED;
        case Result.Failure _ ->
            timedOut ? LatencyRecorder.EffectEnd.TIMED_OUT : LatencyRecorder.EffectEnd.FAILED;
        case Result.Unknown _ -> LatencyRecorder.EffectEnd.UNKNOWN;
      };
    }

    /** Logs an exception and converts it to the form that the journal stores. */
    private Result.Failure logFailure(Throwable thrown) {
      try (WorkflowLog.MdcScope _ = WorkflowLog.MdcScope.open(context.info(), name, number)) {
        return context.logFailure(description(), thrown);
      }
    }

    private void startTimer() {
      startNanos = context.services().runtime().nanoTime();
      timerRunning.set(true);
    }

    private void recordLatency(LatencyRecorder.EffectEnd how) {
      if (timerRunning.compareAndSet(true, false)) {
        long tookNanos = context.services().runtime().nanoTime() - startNanos;
        context.services().latencies().effectEnded(context.workflowType(), name, how, tookNanos);
      }
    }

    /**
     * Returns the outcome to record after a timeout while the body still occupies the branch's
     * thread.
     */
    private Outcome recordTimeout(Throwable overdue) {
      recordLatency(LatencyRecorder.EffectEnd.TIMED_OUT);
      return toOutcome(logFailure(overdue));
    }

    private String description() {
      return "attempt " + number + " of effect " + name;
    }

    private Outcome toOutcome(Result result) {
      ArgumentPrints prints = number == 1 ? argumentPrints : null;
      RunCounts.AttemptCounts here = counts;
      Map<String, Long> counted =
          here == null || context.services().capabilities().format() < Format.THIRD
              ? Map.of()
              : here.own();
      FailureHandling decided =
          result instanceof Result.Failure failure
                  && context.services().capabilities().format() >= Format.FOURTH
              ? applyRetryPolicy(this, failure, canRebuild(failure))
              : null;
      return new Outcome.EffectDone(
          name,
          number,
          result,
          prints == null ? ArgumentPrints.UNKNOWN : prints.prints(),
          recordedInputJson,
          counted,
          decided);
    }

    /**
     * Encodes a value for the journal. If that fails, returns a failure stating that the effect has
     * happened.
     */
    private Result encodeResult(String what, @Nullable T value) {
      Result result = codec.encode(what, value);
      return result instanceof Result.Failure lost
          ? markNonRetryable(lost, "; the effect was carried out, and is not run again")
          : result;
    }

    /** Marks a failure so that no retry policy runs the effect again. */
    private static Result.Failure markNonRetryable(Result.Failure failure, String consequence) {
      List<String> supertypes = new ArrayList<>(failure.supertypes());
      supertypes.add(RETURNED);
      return new Result.Failure(
          failure.type(), failure.message() + consequence, supertypes, failure.origin());
    }

    /** How the execution of a body or verifier ended. */
    private record Execution<R>(
        @Nullable R value, @Nullable Throwable thrown, boolean timedOut, boolean cancelled) {}

    /**
     * Runs the body or the verifier under the lease.
     *
     * @param cancellable true for the body, false for the verifier
     * @param request the queue permit; null if none is needed
     */
    private <R> Execution<R> execute(
        EffectBody<? extends @Nullable R> what,
        long limitMs,
        boolean cancellable,
        EffectPermits.@Nullable PermitRequest request) {
      Epoch epoch = branch.effects().epoch();
      ProgressReporter progress = new ProgressReporter(context, branch, epoch, firstPosition);
      Supplier<TimeoutException> overdue =
          () -> new TimeoutException(timeoutReason(progress, limitMs));
      boolean repeatable = delivery == Delivery.AT_LEAST_ONCE;
      BranchEffects.RunningEffect running =
          branch
              .effects()
              .begin(
                  description(),
                  cancellable,
                  limitMs,
                  progress,
                  repeatable ? () -> recordTimeout(overdue.get()) : null,
                  request);
      bodyStarted |= cancellable;
      RunCounts.AttemptCounts counting = context.counts().new AttemptCounts();
      if (cancellable) {
        counts = counting;
      }
      String key = key(position);
      EffectContext effect =
          new EffectContext(
              context.workflowId(),
              name,
              number,
              key,
              firstPosition == position ? key : key(firstPosition),
              running.token(),
              context.services().config().node(),
              progress,
              context.workflowType(),
              context.headers(),
              number > 1 || !branch.journal().followsOwnOutcome(position),
              counting);
      if (cancellable) {
        startTimer();
      }
      EngineRuntime runtime = context.services().runtime();
      EngineRuntime.EffectRun here =
          new EngineRuntime.EffectRun(name, context.info().run(), branch.path().label(), position);
      AtomicReference<@Nullable R> value = new AtomicReference<>();
      AtomicReference<@Nullable Throwable> thrown = new AtomicReference<>();
      Runnable work =
          () -> {
            EngineRuntime.@Nullable Cancellable alarm =
                limitMs == NO_LIMIT
                    ? null
                    : runtime.schedule(limitMs, () -> branch.effects().onTimeout(running));
            progress.watchHeartbeat(heartbeatTimeoutMs, () -> branch.effects().onTimeout(running));
            if (cancellable) {
              runtime.onEffectBoundary(here, false);
            }
            runtime.runApplicationCode(
                () -> {
                  try (WorkflowLog.MdcScope _ =
                      WorkflowLog.MdcScope.open(context.info(), name, number)) {
                    value.set(
                        ScopedValue.where(Current.EFFECT, effect)
                            .call(() -> invoke(effect, what, cancellable)));
                  } catch (Throwable any) {
                    thrown.set(any);
                  }
                });
            if (cancellable) {
              runtime.onEffectBoundary(here, true);
            }
            if (alarm != null) {
              alarm.cancel();
            }
            progress.end();
            branch.effects().onBodyReturned(running, thrown.get() != null);
          };
      boolean platform = platformThread && cancellable;
      if (platform
          || !signals.isEmpty()
          || !branch.path().equals(BranchPath.MAIN)
          || !cancellable) {
        // A stuck body on the branch's thread forces a rebuild of the run. That must not affect
        // other branches or
        // restart a verifier.
        runOnSeparateThread(running, platform, work);
      } else {
        work.run();
      }
      branch.effects().end();
      // Reporting a timeout for a transaction that has committed would hide its rows from the
      // workflow.
      if (running.timedOut() && !(running.committedInTime() && thrown.get() == null)) {
        return new Execution<>(
            running.isAbandoned() ? null : value.get(), overdue.get(), true, running.cancelled());
      }
      return running.isAbandoned()
          ? new Execution<>(
              null, new InterruptedException("it was cancelled, and did not end"), false, true)
          : new Execution<>(value.get(), thrown.get(), false, running.cancelled());
    }

    private String timeoutReason(ProgressReporter progress, long limitMs) {
      RemoteBody<T> offered = remote;
      String lost = offered == null ? null : offered.timeoutReason();
      return lost != null
          ? lost
          : progress.heartbeatTimedOut()
              ? "no progress"
              : "no outcome within " + Duration.ofMillis(limitMs);
    }

    private <R extends @Nullable Object> R invoke(
        EffectContext effect, EffectBody<R> what, boolean isBody) throws Exception {
      return isBody
          ? Interception.runEffect(context.services(), effect, () -> what.run(effect))
          : what.run(effect);
    }

    /** Runs {@code work} on a separate thread while this thread handles signals and updates. */
    private void runOnSeparateThread(
        BranchEffects.RunningEffect running, boolean platform, Runnable work) {
      InheritedVariables inherited = branch.scope().captureInheritedVariables();
      branch
          .effects()
          .runOnSeparateThread(
              running, context.workflowId() + "/" + name, platform, () -> inherited.run(work));
      handleSignalsUntil(running::isFinished, false);
    }

    /** Returns the timeout of an attempt that starts now. */
    private long effectiveTimeoutMs(long waitedMs) {
      long leftMs =
          deadlineMs == NO_LIMIT
              ? NO_LIMIT
              : Math.max(1, deadlineMs + waitedMs - context.services().clock().nowMs());
      return Math.min(timeoutMs, leftMs);
    }

    /**
     * Asks the verifier for the result of an attempt whose outcome was lost. The effect can run
     * again only if the verifier rules the attempt out. That the target has no record of it is no
     * proof, because a request may still be in flight.
     */
    private Result verify() {
      EffectVerifier<T> effectVerifier = verifier;
      if (effectVerifier == null) {
        return Result.UNKNOWN;
      }
      for (int verifyAttempt = 1; ; verifyAttempt++) {
        // Not cancellable: a cancelled run needs to know what to compensate.
        Execution<Verified<T>> ran = execute(effectVerifier::verify, timeoutMs, false, null);
        Throwable thrown = ran.thrown();
        Verified<T> answer = ran.value();
        if (answer != null) {
          return switch (answer) {
            case Verified.Happened<T> happened ->
                encodeResult(
                    "what the verification of effect " + name + " returned", happened.value());
            case Verified.RuledOut<T> _ ->
                new Result.Failure(
                    RULED_OUT,
                    "it was begun, did not happen, and cannot happen any more",
                    List.of());
            case Verified.Unknown<T> _ -> Result.UNKNOWN;
          };
        }
        LOG.warn(
            "effect {} of {} cannot be verified (attempt {})",
            name,
            context.workflowId(),
            verifyAttempt,
            thrown == null ? null : context.services().redact(thrown));
        if (verifyAttempt == MAX_VERIFY_ATTEMPTS) {
          return Result.UNKNOWN;
        }
        branch.pause(VERIFY_RETRY_DELAY_MS);
      }
    }

    /**
     * Returns the result to record for a failure. After a timeout or an interrupt, the result of an
     * at-most-once effect is unknown. The retry policy may declare an exception thrown by the body
     * as proof that the effect did not happen, but a timeout or cancellation by the engine never
     * counts as proof.
     */
    private Result classifyFailure(Result.Failure failure, boolean timedOut, boolean cutShort) {
      return delivery == Delivery.AT_MOST_ONCE
              && (timedOut || cutShort && !provesNotExecuted(failure))
          ? Result.UNKNOWN
          : failure;
    }

    private static boolean isInterruptOrTimeout(Throwable thrown) {
      return thrown instanceof InterruptedException
          || thrown instanceof TimeoutException
          || thrown instanceof InterruptedIOException
          || thrown instanceof ClosedByInterruptException
          || thrown instanceof RemoteBody.WorkerFailure remote && remote.isInterruptOrTimeout();
    }
  }
}
