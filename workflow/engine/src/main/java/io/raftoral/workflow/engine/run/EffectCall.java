package io.raftoral.workflow.engine.run;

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
import io.raftoral.workflow.Verified;
import io.raftoral.workflow.base.InheritedVariables;
import io.raftoral.workflow.base.Texts;
import io.raftoral.workflow.engine.runtime.EngineRuntime;
import io.raftoral.workflow.engine.state.BranchPath;
import io.raftoral.workflow.engine.state.Outcome;
import io.raftoral.workflow.engine.state.Outcome.InboxEntry;
import io.raftoral.workflow.engine.state.RunHead;
import io.raftoral.workflow.payload.ArgumentPrints;
import io.raftoral.workflow.wire.Format;
import io.raftoral.workflow.wire.Result;
import java.io.InterruptedIOException;
import java.lang.reflect.Type;
import java.nio.channels.ClosedByInterruptException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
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
 * A side effect: what was said of it, its attempts, and what each of them does.
 *
 * <p>Each attempt occupies a position of its own; the wait before the next one takes two, for its start and its end. So attempts
 * and back-off survive whatever happens to nodes.
 */
final class EffectCall<T extends @Nullable Object> implements ArgumentPrints.Recorder<T> {
  /** Says that something may take as long as it does. */
  static final long NO_LIMIT = Long.MAX_VALUE;

  /** Type of the failure that stands for an effect which a verifier has ruled out. */
  static final String RULED_OUT = "io.raftoral.workflow.RuledOut";

  /**
   * Stands among the supertypes of a failure that came after the effect's body had returned: its outcome could not be kept. The
   * effect has happened, so no policy lets it run again. The same where no outcome could be kept, and it was not run at all.
   */
  static final String RETURNED = "io.raftoral.workflow.Returned";

  /** How often a verifier is asked that cannot answer, and how long it is left alone in between. */
  static final int VERIFICATIONS = 5;

  static final long VERIFY_AGAIN_MS = 1_000;

  private static final double MAX_HASH = 0xFFFF_FFFFL;

  private static final Logger LOG = QueuedLog.of(EffectCall.class);

  private final RunContext context;
  private final String name;
  private final Type type;
  private final EffectBody<T> body;

  // Set while a changed copy is made, and never again.
  private Delivery delivery = Delivery.AT_LEAST_ONCE;
  private RetryPolicy retry = RetryPolicy.NONE;

  /** Of one attempt. */
  private long timeoutMs = NO_LIMIT;

  /** After how long without a report an attempt is interrupted. */
  private long heartbeatMs = NO_LIMIT;

  /** Where it waits for a place before it runs; null if it needs none. */
  private @Nullable QueueEntry limit;

  /** Finds out what became of an attempt whose outcome was lost; null if that is not possible. */
  private @Nullable EffectVerifier<T> verifier;

  /** Of all attempts together. */
  private long totalTimeoutMs = NO_LIMIT;

  private Consumer<T> noOp = ignored -> {};
  private boolean platformThread;

  /** With what it is called, for people; null if that is not recorded. */
  private @Nullable RecordedInput input;

  private @Nullable IntFunction<ArgumentPrints> arguments;

  /** With what it was called, in the form that is compared; null if it is not. */
  private @Nullable ArgumentPrints calledWith;

  EffectCall(RunContext context, String name, Type type, EffectBody<T> body) {
    this.context = context;
    this.name = name;
    this.type = type;
    this.body = body;
  }

  // -------------------------------------------------------------------------------------- what is said of it

  private Effect<T> with(Consumer<EffectCall<T>> change) {
    EffectCall<T> changed = new EffectCall<>(context, name, type, body);
    changed.delivery = delivery;
    changed.retry = retry;
    changed.timeoutMs = timeoutMs;
    changed.totalTimeoutMs = totalTimeoutMs;
    changed.heartbeatMs = heartbeatMs;
    changed.limit = limit;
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
  public Effect<T> withTimeout(Duration changed) {
    return with(call -> call.timeoutMs = positiveMs("timeout", changed));
  }

  @Override
  public Effect<T> withTotalTimeout(Duration changed) {
    return with(call -> call.totalTimeoutMs = positiveMs("total timeout", changed));
  }

  @Override
  public Effect<T> withHeartbeatTimeout(Duration changed) {
    return with(call -> call.heartbeatMs = positiveMs("heartbeat timeout", changed));
  }

  @Override
  public Effect<T> withLimit(QueueEntry entry) {
    if (!entry.deduplicationKey().isEmpty()) {
      throw new IllegalArgumentException("effect " + name + " has a deduplication key, which only runs can have");
    }
    return with(call -> call.limit = entry);
  }

  private long positiveMs(String what, Duration time) {
    if (time.isNegative() || time.isZero()) {
      throw new IllegalArgumentException("the " + what + " of effect " + name + " must be positive, but is " + time);
    }
    return RunContext.saturatedMs(time);
  }

  @Override
  public Effect<T> withVerify(EffectVerifier<T> changed) {
    return with(call -> call.verifier = changed);
  }

  @Override
  public Effect<T> withPlatformThread() {
    return with(call -> call.platformThread = true);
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

  // -------------------------------------------------------------------------------------- its attempts

  @Override
  public T call() {
    if (arguments != null && context.services().capabilities().format() >= Format.THIRD) {
      calledWith = arguments.apply(context.branch().incarnation().host().code().print());
    }
    context.branch().waits();
    if (delivery == Delivery.AT_MOST_ONCE && context.signals().handles()) {
      // An intent is for the next position, which whatever is handled meanwhile would take: so it gets its own journal.
      return context.all(List.<Callable<T>>of(this::attempts)).getFirst();
    }
    return attempts();
  }

  private T attempts() {
    Attempt attempt = new Attempt(totalTimeoutMs == NO_LIMIT ? NO_LIMIT : nowMs() + totalTimeoutMs);
    while (true) {
      Result result = attempt.result();
      Attempt next = result instanceof Result.Failure failure ? next(attempt, failure) : null;
      if (next == null) {
        T value = context.value("effect " + name, type, result);
        if (!attempt.ranHere) {
          standIn(value);
        }
        return value;
      }
      attempt = next;
    }
  }

  /** Waits for the next attempt after one that has failed. Returns null if none is to follow. */
  private @Nullable Attempt next(Attempt failed, Result.Failure failure) {
    if (failed.number >= retry.maxAttempts() || !retryable(failure)) {
      return null;
    }
    long backoffMs = Math.max(spread(retry.backoffAfter(failed.number).toMillis(), failed.key(failed.position)), askedForMs(failure));
    if (failed.deadlineMs != NO_LIMIT && nowMs() + backoffMs >= failed.deadlineMs) {
      return null;
    }
    String error = Texts.cut(failure.causes().replaceAll("\\s+", " "), RunActivity.MAX_ERROR);
    long sinceMs = failed.failing == null ? failed.sinceMs : failed.failing.sinceMs();
    Operation.Failing failing = new Operation.Failing(failed.number, sinceMs, context.services().secret(error));
    context.waits().awaitRetry(name, failing, context.setTimer(backoffMs));
    return new Attempt(failed, failing, failure.isA(RETURNED) ? failure : null);
  }

  private long nowMs() {
    return context.now().toEpochMilli();
  }

  /** How long the target wants to be left alone. Members of older releases would wait for another time. */
  private long askedForMs(Result.Failure failure) {
    String delayMs = failure.origin().fields().get("delayMs");
    return delayMs != null && failure.type().equals(RetryLaterException.class.getName()) && context.info().format() >= Format.THIRD
        ? Long.parseLong(delayMs)
        : 0;
  }

  /** Longer by a part that follows from the attempt's key. */
  private long spread(long backoffMs, String key) {
    CRC32C hash = new CRC32C();
    hash.update(key.getBytes(StandardCharsets.UTF_8));
    return backoffMs + (long) (backoffMs * retry.jitter() * hash.getValue() / MAX_HASH);
  }

  /**
   * Whether another attempt may follow. After a failed effect that may run at most once, only if the failure proves
   * that it did not happen. After one whose body had returned none does; but a run of the first format has the positions of
   * further attempts, since members of release 0.1.0 expect them, and they only repeat what became of this one.
   */
  private boolean retryable(Result.Failure failure) {
    if (failure.isA(RETURNED) && context.info().format() != Format.FIRST) {
      return false;
    }
    return retry.nonRetryable().stream().noneMatch(failure::isA)
        && (delivery == Delivery.AT_LEAST_ONCE || provesNotExecuted(failure));
  }

  private void standIn(T value) {
    try {
      noOp.accept(value);
    } catch (Incarnation.ThreadDiscarded discarded) {
      throw discarded;
    } catch (Throwable failed) {
      // It has no say in the outcome, so it has none in what becomes of the run either.
      LOG.warn("the no-op of effect {} of {} failed", name, context.workflowId(), context.services().discreet(failed));
    }
  }

  private boolean provesNotExecuted(Result.Failure failure) {
    return failure.type().equals(RULED_OUT) || retry.notExecuted().stream().anyMatch(failure::isA);
  }

  // -------------------------------------------------------------------------------------- one of them

  /**
   * One attempt. Its outcome is taken from the journal, or, on the active node, its body runs here.
   *
   * <p>Where the branch handles signals or updates, the body has a thread of its own, and what is handled meanwhile takes the
   * positions before that of the outcome. A signal's handler that fails fails the workflow's code, but not before the journal has
   * the outcome: the effect happens all the same. Nothing more is handled until then.
   */
  private final class Attempt {
    private final int number;

    /** When all attempts have to be over, on the group's clock. */
    private final long deadlineMs;

    /** The attempts before it, null if it is the first. */
    private final Operation.@Nullable Failing failing;

    /** What it only repeats, since the body had returned in the attempt before; null if it is to run. */
    private final Result.@Nullable Failure lost;

    private final Branch branch = context.branch();
    private final long position = branch.journal().position() + 1;

    /** When it began, on the group's clock. */
    private final long sinceMs = branch.journal().sinceMs();

    /** Where the first attempt is, which names the effect. */
    private final long firstPosition;

    /** Names of the signals and updates that may be handled while it runs. */
    private final Set<String> signals = context.signals().handles() ? branch.scope().handled() : Set.of();

    /** What a handler has thrown meanwhile. */
    private @Nullable Throwable unhandled;

    private boolean ranHere;

    /** Whether its body has begun here: then that gives its place back. */
    private boolean begun;

    /** Whether the time of its body is being taken. Of all who see it end, the first says how. */
    private final AtomicBoolean timed = new AtomicBoolean();

    private volatile long beganNanos;

    /** What its body counts, if that runs here. */
    private volatile RunCounts.@Nullable OfAttempt counts;

    /** With what the effect is called, for people. Set before it begins. */
    private volatile byte[] shownInput = Outcome.EffectDone.NO_INPUT;

    /** The first one, at the branch's next position. */
    Attempt(long deadlineMs) {
      number = 1;
      this.deadlineMs = deadlineMs;
      failing = null;
      lost = null;
      firstPosition = position;
    }

    /** The one after {@code before}, at the branch's next position. */
    Attempt(Attempt before, Operation.Failing failing, Result.@Nullable Failure lost) {
      number = before.number + 1;
      deadlineMs = before.deadlineMs;
      this.failing = failing;
      this.lost = lost;
      firstPosition = before.firstPosition;
    }

    /** Names the attempt at a position outside. Made when it is needed, which on a shadow it seldom is. */
    private String key(long at) {
      return context.services().operationKey(context.info(), branch.path(), at);
    }

    /** What became of it. */
    Result result() {
      Operation.Span span =
          new Operation.Span(sinceMs, Math.min(Operation.Span.of(sinceMs, timeoutMs).untilMs(), deadlineMs));
      Outcome outcome =
          branch.perform(
              new Operation.Effect(name, number, signals, span, failing, number == 1 ? calledWith : null),
              () -> {
                ranHere = true;
                return lost == null ? run() : done(lost);
              },
              this::handle);
      Outcome.EffectDone done = (Outcome.EffectDone) outcome;
      context.counts().add(done.counts());
      if (unhandled != null) {
        throw Attempt.<RuntimeException>sneaked(unhandled);
      }
      return done.result();
    }

    @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"}) // a handler's own exception, checked or not
    private static <E extends Throwable> E sneaked(Throwable thrown) throws E {
      throw (E) thrown;
    }

    // ------------------------------------------------------------------------------------ what is handled meanwhile

    /** Calls the handler of what was received before the outcome. */
    private void handle(Outcome.Received received) {
      try {
        branch.scope().handleMeanwhile(() -> context.signals().handle(received));
      } catch (Incarnation.ThreadDiscarded discarded) {
        throw discarded;
      } catch (Throwable failed) {
        unhandled = failed;
      }
    }

    /**
     * Handles what comes until something has happened that another thread brings about.
     *
     * @param idle whether the run may sleep until then
     */
    private void handleUntil(BooleanSupplier over, boolean idle) {
      RunHost host = branch.incarnation().host();
      while (true) {
        long seen = host.changes();
        boolean handles = !signals.isEmpty() && unhandled == null && !branch.scope().journalIsFull();
        InboxEntry entry = handles ? context.signals().claim(signals) : null;
        if (entry != null) {
          Outcome.Received received = context.signals().taken(entry, context.signals().handledAs(entry));
          branch.journal().produce(received);
          handle(received);
        } else {
          branch.until(() -> over.getAsBoolean() || host.changes() != seen, RunHead.NEVER, idle);
          branch.moves();
          if (over.getAsBoolean()) {
            return;
          }
        }
      }
    }

    // ----------------------------------------------------------------------------------------- on the active node

    private Outcome run() {
      if (number == 1 && input != null) {
        shownInput = input.json(context, name);
      }
      return limit == null ? runWhenThreadIsFree(null, 0) : runInQueue(limit);
    }

    /** Waits for a place of a queue, and runs. */
    private Outcome runInQueue(QueueEntry entry) {
      Places places = context.services().places();
      RunHost host = branch.incarnation().host();
      boolean claims = host.hasKeptTurns() && !branch.journal().continuesOwn(position);
      // Were it to sleep again, it would be late for every place that wakes it.
      boolean late = claims && host.ageMs() > Places.LATE_CLAIM_MS;
      if (!claims && places.arePassedOn(entry)) {
        // Asking the group may go on beside that commit; a place that is there at once would be idle during it.
        branch.journal().outputCommit();
        if (branch.scope().pendingCancel() != null) {
          return cancelledInQueue();
        }
      }
      Places.Asked asked = places.ask(entry, context.info(), name, branch.path(), position, claims, branch::wakeUp);
      try {
        branch.effects().awaits(asked);
        handleUntil(() -> asked.isGiven() || branch.scope().pendingCancel() != null, !late);
        branch.effects().awaits(null);
        return asked.isGiven() || branch.scope().pendingCancel() == null
            // Another process may have waited for it before.
            ? runWhenThreadIsFree(asked, context.services().clock().nowMs() - sinceMs)
            : cancelledInQueue();
      } catch (Incarnation.ThreadDiscarded discarded) {
        if (!begun) {
          asked.leave();
        }
        throw discarded;
      } finally {
        if (!begun) {
          branch.effects().awaits(null);
          asked.giveBack();
        }
      }
    }

    /** Runs here, after waiting for a platform thread if the body needs one. That wait does not count towards timeouts. */
    private Outcome runWhenThreadIsFree(Places.@Nullable Asked asked, long waitedMs) {
      if (!platformThread) {
        return run(asked, waitedMs);
      }
      long requestedMs = context.services().clock().nowMs();
      try (EngineRuntime.PlatformPermit permit = context.services().runtime().requestPlatformPermit(branch::wakeUp)) {
        handleUntil(() -> permit.isGranted() || branch.scope().pendingCancel() != null, false);
        return branch.scope().pendingCancel() == null
            ? run(asked, waitedMs + context.services().clock().nowMs() - requestedMs)
            : cancelledInQueue();
      }
    }

    /** An attempt whose intent is recorded may have happened elsewhere: that is to be said first, and needs no place. */
    private Outcome cancelledInQueue() {
      if (!branch.journal().holdsIntent()) {
        return new Outcome.Cancelled(String.valueOf(branch.scope().pendingCancel()));
      }
      branch.journal().outputCommit();
      return done(verified());
    }

    /**
     * Runs here.
     *
     * @param asked the place that its body gives back when it has returned; null if it needs none
     * @param waitedMs how long it has waited for that, which is not a part of its time
     */
    private Outcome run(Places.@Nullable Asked asked, long waitedMs) {
      branch.journal().outputCommit();
      if (delivery == Delivery.AT_MOST_ONCE && !branch.effects().acquireExecution()) {
        return done(verified());
      }
      String unreadable = context.payloads().unreadable(type);
      if (unreadable != null) {
        String message = "what effect " + name + " returns could not be read back, so it was not run: " + unreadable;
        return done(lasting(failure(new PayloadException(message)), ""));
      }
      Ran<T> ran;
      try {
        ran = execute(body, limitMs(waitedMs), true, asked);
      } catch (Incarnation.ThreadDiscarded discarded) {
        ended(LatencyRecorder.EffectEnd.INTERRUPTED);
        throw discarded;
      }
      if (ran.cancelled() && ran.thrown() != null && delivery == Delivery.AT_LEAST_ONCE) {
        ended(LatencyRecorder.EffectEnd.CANCELLED);
        return new Outcome.Cancelled(String.valueOf(branch.scope().pendingCancel()));
      }
      Result result = result(ran);
      ended(end(result, ran.timedOut()));
      return done(result instanceof Result.Unknown ? verified() : result);
    }

    private Result result(Ran<T> ran) {
      Throwable thrown = ran.thrown();
      return thrown == null
          ? kept("what effect " + name + " returned", ran.value())
          : failed(failure(thrown), ran.timedOut() || ran.cancelled(), cutShort(thrown));
    }

    private static LatencyRecorder.EffectEnd end(Result result, boolean timedOut) {
      return switch (result) {
        case Result.Value _ -> LatencyRecorder.EffectEnd.COMPLETED;
        case Result.Failure _ -> timedOut ? LatencyRecorder.EffectEnd.TIMED_OUT : LatencyRecorder.EffectEnd.FAILED;
        case Result.Unknown _ -> LatencyRecorder.EffectEnd.UNKNOWN;
      };
    }

    /** What the journal keeps of an exception, which is logged. */
    private Result.Failure failure(Throwable thrown) {
      try (WorkflowLog.Context _ = WorkflowLog.Context.of(context.info(), name, number)) {
        return context.failure(shown(), thrown);
      }
    }

    private void begins() {
      beganNanos = context.services().runtime().nanoTime();
      timed.set(true);
    }

    private void ended(LatencyRecorder.EffectEnd how) {
      if (timed.compareAndSet(true, false)) {
        long tookNanos = context.services().runtime().nanoTime() - beganNanos;
        context.services().latencies().effectEnded(context.workflowType(), name, how, tookNanos);
      }
    }

    /** What the journal gets while the body still holds the branch's thread. */
    private Outcome late(Throwable overdue) {
      ended(LatencyRecorder.EffectEnd.TIMED_OUT);
      return done(failure(overdue));
    }

    private String shown() {
      return "attempt " + number + " of effect " + name;
    }

    private Outcome done(Result result) {
      ArgumentPrints prints = number == 1 ? calledWith : null;
      RunCounts.OfAttempt here = counts;
      Map<String, Long> counted = here == null || context.services().capabilities().format() < Format.THIRD ? Map.of() : here.own();
      return new Outcome.EffectDone(
          name, number, result, prints == null ? ArgumentPrints.UNKNOWN : prints.prints(), shownInput, counted);
    }

    /** The value as the journal keeps it, or a failure that says why it cannot, and that the effect has happened. */
    private Result kept(String what, @Nullable T value) {
      Result result = context.payload(what, type, value);
      return result instanceof Result.Failure lost
          ? lasting(lost, "; the effect was carried out, and is not run again")
          : result;
    }

    /** A failure after which no policy runs the effect again. */
    private static Result.Failure lasting(Result.Failure failure, String consequence) {
      List<String> supertypes = new ArrayList<>(failure.supertypes());
      supertypes.add(RETURNED);
      return new Result.Failure(failure.type(), failure.message() + consequence, supertypes, failure.origin());
    }

    /** What ran under the lease, and how it ended. */
    private record Ran<R>(@Nullable R value, @Nullable Throwable thrown, boolean timedOut, boolean cancelled) {}

    /**
     * Runs something that touches the outside world, while the lease lasts.
     *
     * @param cancellable true for the effect's body, false for its verifier
     * @param asked the place that it has; null if it needs none
     */
    private <R> Ran<R> execute(
        EffectBody<? extends @Nullable R> what, long limitMs, boolean cancellable, Places.@Nullable Asked asked) {
      long term = branch.effects().epoch();
      ReportedProgress progress = new ReportedProgress(context, branch, term, firstPosition);
      Supplier<TimeoutException> overdue =
          () -> new TimeoutException(progress.silent() ? "no progress" : "no outcome within " + Duration.ofMillis(limitMs));
      boolean repeatable = delivery == Delivery.AT_LEAST_ONCE;
      EffectSlot.RunningEffect running =
          branch.effects()
              .begin(shown(), cancellable, limitMs, progress, repeatable ? () -> late(overdue.get()) : null, asked);
      begun |= cancellable;
      RunCounts.OfAttempt counting = context.counts().new OfAttempt();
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
              number > 1 || !branch.journal().continuesOwn(position),
              counting);
      if (cancellable) {
        begins();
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
                    : runtime.schedule(limitMs, () -> branch.effects().timedOut(running));
            progress.watch(heartbeatMs, () -> branch.effects().timedOut(running));
            if (cancellable) {
              runtime.atEffect(here, false);
            }
            runtime.lend(
                () -> {
                  try (WorkflowLog.Context _ = WorkflowLog.Context.of(context.info(), name, number)) {
                    value.set(ScopedValue.where(Current.EFFECT, effect).call(() -> run(effect, what, cancellable)));
                  } catch (Throwable any) {
                    thrown.set(any);
                  }
                });
            if (cancellable) {
              runtime.atEffect(here, true);
            }
            if (alarm != null) {
              alarm.cancel();
            }
            progress.end();
            branch.effects().returned(running, thrown.get() != null);
          };
      boolean platform = platformThread && cancellable;
      if (platform || !signals.isEmpty() || !branch.path().equals(BranchPath.MAIN) || !cancellable) {
        // Other branches must not be rebuilt for one whose thread does not come back, and a verifier is not to begin anew.
        beside(running, platform, work);
      } else {
        work.run();
      }
      branch.effects().end();
      // Reporting a timeout for a transaction that has committed would hide its rows from the workflow.
      if (running.timedOut() && !(running.committedInTime() && thrown.get() == null)) {
        return new Ran<>(running.wasLeft() ? null : value.get(), overdue.get(), true, running.cancelled());
      }
      return running.wasLeft()
          ? new Ran<>(null, new InterruptedException("it was cancelled, and did not end"), false, true)
          : new Ran<>(value.get(), thrown.get(), false, running.cancelled());
    }

    private <R extends @Nullable Object> R run(EffectContext effect, EffectBody<R> what, boolean isBody) throws Exception {
      return isBody
          ? Interception.effect(context.services(), effect, () -> what.run(effect))
          : what.run(effect);
    }

    /** Runs it on a thread of its own, while this one handles what comes. */
    private void beside(EffectSlot.RunningEffect running, boolean platform, Runnable work) {
      InheritedVariables inherited = branch.scope().inherited();
      branch.effects().runBeside(running, context.workflowId() + "/" + name, platform, () -> inherited.run(work));
      handleUntil(running::isOver, false);
    }

    /** How long an attempt may take that begins now. */
    private long limitMs(long waitedMs) {
      long leftMs =
          deadlineMs == NO_LIMIT ? NO_LIMIT : Math.max(1, deadlineMs + waitedMs - context.services().clock().nowMs());
      return Math.min(timeoutMs, leftMs);
    }

    /**
     * What became of an attempt whose outcome was lost. Nothing here lets the effect run again but the verifier's word that
     * the attempt is ruled out: that the target does not know of it is no proof, as a request may still be under way.
     */
    private Result verified() {
      EffectVerifier<T> asking = verifier;
      if (asking == null) {
        return Result.UNKNOWN;
      }
      for (int asked = 1; ; asked++) {
        // A run that is to end needs to know what there is to undo.
        Ran<Verified<T>> ran = execute(asking::verify, timeoutMs, false, null);
        Throwable thrown = ran.thrown();
        Verified<T> answer = ran.value();
        if (answer != null) {
          return switch (answer) {
            case Verified.Happened<T> happened ->
                kept("what the verification of effect " + name + " returned", happened.value());
            case Verified.RuledOut<T> _ ->
                new Result.Failure(RULED_OUT, "it was begun, did not happen, and cannot happen any more", List.of());
            case Verified.Unknown<T> _ -> Result.UNKNOWN;
          };
        }
        LOG.warn(
            "effect {} of {} cannot be verified (attempt {})",
            name,
            context.workflowId(),
            asked,
            thrown == null ? null : context.services().discreet(thrown));
        if (asked == VERIFICATIONS) {
          return Result.UNKNOWN;
        }
        branch.pause(VERIFY_AGAIN_MS);
      }
    }

    /**
     * A timeout or an interrupt says nothing about what the world has seen of the effect. What the effect itself threw
     * may be named as proof that it did not happen; that its time was over proves nothing, whatever the policy names.
     */
    private Result failed(Result.Failure failure, boolean timedOut, boolean cutShort) {
      return delivery == Delivery.AT_MOST_ONCE && (timedOut || cutShort && !provesNotExecuted(failure))
          ? Result.UNKNOWN
          : failure;
    }

    private static boolean cutShort(Throwable thrown) {
      return thrown instanceof InterruptedException
          || thrown instanceof TimeoutException
          || thrown instanceof InterruptedIOException
          || thrown instanceof ClosedByInterruptException;
    }
  }
}
