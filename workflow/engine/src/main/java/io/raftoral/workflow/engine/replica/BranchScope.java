package io.raftoral.workflow.engine.replica;

import io.raftoral.proto.v1.WorkflowProto.Compensation;
import io.raftoral.proto.v1.WorkflowProto.EntryNotes;
import io.raftoral.workflow.Current;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.LimitExceededException;
import io.raftoral.workflow.ReplicatedVar;
import io.raftoral.workflow.RunLimits;
import io.raftoral.workflow.RunProblem;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.Saga;
import io.raftoral.workflow.Shielded;
import io.raftoral.workflow.WorkflowCancelledException;
import io.raftoral.workflow.base.ApplicationFrames;
import io.raftoral.workflow.base.EditionFeature;
import io.raftoral.workflow.base.InheritedVariables;
import io.raftoral.workflow.engine.state.model.Outcome;
import io.raftoral.workflow.wire.Result;
import io.raftoral.workflow.wire.RunFeature;
import java.lang.reflect.Type;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The workflow-level state of one branch: its variables, handlers, versions, sagas and cancellation
 * status.
 *
 * <p>It also decides which operations are allowed: none inside another operation, none that waits
 * inside a handler, and none beyond the journal limit. Confined to the branch's thread unless noted
 * otherwise.
 *
 * <p>A <i>bounded</i> {@code all} has more branches than its concurrency limit. Those branches are
 * its <i>items</i>, and get extra journal capacity.
 */
public final class BranchScope {
  /**
   * The positions that items of bounded {@code all} calls may use, as a multiple of the journal
   * limit.
   */
  private static final int ITEM_ALLOWANCE = 20;

  /** How often cancelled code may catch its cancellation in edition 2. */
  private static final int MAX_REFUSALS = 100;

  /** Why a branch was started. */
  enum Kind {
    BRANCH,
    ITEM,
    HANDLER
  }

  private final Branch branch;
  private final RunHost host;
  private final RunLimits limits;
  private final @Nullable BranchScope parent;

  /**
   * The scope that stores this branch's variables, handlers and versions. For a handler's branch,
   * that is the scope that registered the handler; otherwise it is this scope.
   */
  private final BranchScope home;

  /** Whether the branch is, or descends from, an item of a bounded {@code all}. */
  private final boolean item;

  /**
   * An exception that a signal handler has thrown, and that has yet to be rethrown in this branch.
   */
  private volatile @Nullable Throwable handlerFailure;

  /**
   * Like {@link #handlerFailure}, for a handler's failed step. It must not pass for the failure of
   * one of this branch's steps, so only a wait or the end of a saga body or branch rethrows it.
   */
  private @Nullable Throwable handlerStepFailure;

  /** Whether a wait for a child rethrows {@link #handlerStepFailure} too. */
  public boolean stepFailureEndsChildWait;

  /**
   * Also read by an effect that runs on a separate thread, and by queries. Allocated on first use.
   */
  private volatile Map<String, ReplicatedVar<?>> variables = Map.of();

  /** Keyed by signal or update name. Copied on write, read by any thread. */
  private volatile Map<String, Handler> handlers = Map.of();

  /**
   * The versions that the branch has looked up, by change ID. Allocated on first use, since few
   * workflows have any.
   */
  private Map<String, Integer> versions = Map.of();

  private final MarkerAnswers markerAnswers;

  /**
   * The signals and updates that an ancestor handles. It continues to do so while it waits for this
   * branch.
   */
  private final Set<String> handledByAncestors;

  /** The latest time that this branch has observed, so that its clock never goes backwards. */
  public long latestMs;

  /** The operation being executed, inside which no other may start; or null. */
  private @Nullable Operation executingOperation;

  /** Whether the thread is in an interceptor, rather than in the code that it wraps. */
  public boolean inInterceptor;

  /** The signal or update that is being handled, or null. */
  public @Nullable String runningHandler;

  /** Whether this branch handles an update, or was forked by one that does. */
  public boolean answersUpdate;

  /** Records the changes of the bulk operations in progress; null if there are none. */
  public @Nullable Runnable deferredCheckpoint;

  /**
   * The request ID of the last message that this branch, or its parent before the fork, received.
   */
  public String lastRequestId;

  /** The error message, set once the journal is full. */
  private @Nullable String limitReached;

  /**
   * The error message, set once the extra journal capacity for saga compensation is exhausted too.
   */
  private @Nullable String compensationLimitReached;

  /**
   * Whether the cancellation of the run or an ancestor has been delivered. It does not interrupt
   * later operations.
   */
  private boolean outerCancelDelivered;

  /** Whether this branch's own cancellation has been delivered. */
  private boolean ownCancelDelivered;

  /** The reason of the cancellation that this branch's code has received, or null. */
  private @Nullable String observedCancel;

  private int refusals;
  private boolean hasRefusedStep;

  /** The number of nested sagas that are compensating. */
  private int compensationDepth;

  /**
   * The number of nested compensations and shielded blocks. No cancellation is delivered until it
   * is zero.
   */
  private int shieldDepth;

  /** Whether this branch is part of a compensation or a shielded block of an ancestor. */
  private final boolean forkedInShield;

  /** Whether this branch was forked by a compensation in an ancestor. */
  private final boolean forkedByCompensation;

  /** The outermost compensation that this branch is executing or was forked by, or null. */
  private @Nullable Compensation compensation;

  /** The steps of the innermost saga or compensation of this branch; null outside them. */
  private @Nullable UnsettledSteps sagaSteps;

  private @Nullable FailedStep failedStep;

  /**
   * The latest successful side effect of this branch, or of threads that it has joined; or null.
   */
  public @Nullable String lastStep;

  /** Like {@link #lastStep}, at the end of the latest saga that has dropped its compensations. */
  public @Nullable String lastSagaStep;

  /** Why this branch was cancelled, or null. Written by the parent's thread. */
  private volatile @Nullable String ownCancelReason;

  /**
   * A side effect call that ended after a failed attempt.
   *
   * @param cancelled whether a cancellation ended its retries
   */
  public record FailedStep(String name, boolean cancelled) {}

  /**
   * The handler for the signals or updates of one name.
   *
   * @param update whether it handles updates
   * @param argument the payload type
   * @param result the result type of an update; {@code Void.class} for a signal
   */
  public record Handler(
      boolean update,
      Type argument,
      Type result,
      Consumer<@Nullable Object> validator,
      Function<@Nullable Object, @Nullable Object> code) {}

  BranchScope(
      Branch branch,
      RunHost host,
      RunServices services,
      @Nullable BranchScope parent,
      long latestMs,
      Kind kind) {
    home = kind == Kind.HANDLER && parent != null ? parent : this;
    item = kind == Kind.ITEM || parent != null && parent.item;
    this.branch = branch;
    this.host = host;
    limits = services.config().limits();
    this.parent = parent;
    this.latestMs = latestMs;
    lastRequestId = parent == null ? "" : parent.lastRequestId;
    if (parent == null) {
      handledByAncestors = Set.of();
    } else {
      handledByAncestors = new TreeSet<>(parent.handledByAncestors);
      handledByAncestors.addAll(parent.handledNames());
    }
    if (parent != null && host.info().cooperative() && kind != Kind.ITEM) {
      markerAnswers = parent.markerAnswers;
    } else {
      markerAnswers = new MarkerAnswers();
      if (parent != null) {
        markerAnswers.addAll(parent.markerAnswers);
      }
    }
    answersUpdate = parent != null && kind != Kind.HANDLER && parent.answersUpdate;
    forkedByCompensation = parent != null && parent.isCompensating();
    compensation = parent == null || kind == Kind.HANDLER ? null : parent.compensation;
    sagaSteps = parent == null || kind == Kind.HANDLER ? null : parent.sagaSteps;
    // In edition 2, a handler is not part of the cleanup during which its message arrives.
    BranchScope enclosing =
        kind == Kind.HANDLER && host.info().has(EditionFeature.UNSHIELDED_HANDLERS) ? null : parent;
    forkedInShield =
        parent != null && (parent.forkedInShield || enclosing != null && enclosing.shieldDepth > 0);
    outerCancelDelivered = forkedInShield || enclosing != null && enclosing.wasCancelled();
  }

  /** Throws if {@code operation} is not allowed now. */
  void checkAllowed(Operation operation) {
    checkNotNested();
    BranchTurn turn = branch.turn();
    if (turn != null && operation instanceof Operation.AwaitJoin && operation.signals().isEmpty()) {
      // This wait records nothing, and must not be skipped: no branch outlives its parent.
      return;
    }
    String limitMessage =
        hasCompensationCapacity() ? home.compensationLimitReached : home.limitReached;
    if (limitMessage != null) {
      throw new LimitExceededException(limitMessage);
    }
    if (turn != null && (operation.isCancellable() || operation instanceof Operation.SetTimer)) {
      turn.beforeWait();
    } else if (runningHandler != null && operation.isCancellable()) {
      throw new IllegalStateException(
          "\""
              + operation.describe()
              + "\" in the handler of \""
              + runningHandler
              + "\" of "
              + host.info().workflowId()
              + ": a handler may change variables but must not wait; move this call to the workflow's main code");
    }
  }

  /** Throws if called inside an effect, a computation or an interceptor. */
  public void checkNotNested() {
    String enclosingCall = describeEnclosingCall();
    if (enclosingCall != null) {
      throw new IllegalStateException(
          "a durable operation was called inside \""
              + enclosingCall
              + "\" of "
              + host.info().workflowId()
              + "; effects, computations and interceptors may not use the workflow's context");
    }
  }

  /** Whether the caller is inside an effect, a computation or an interceptor. */
  public boolean isNested() {
    return describeEnclosingCall() != null;
  }

  private @Nullable String describeEnclosingCall() {
    if (Current.EFFECT.isBound()) {
      // The effect may be on a separate thread, while the branch executes something else.
      EffectContext effect = Current.EFFECT.get();
      return Operation.Effect.describe(effect.effect(), effect.attempt());
    }
    return executingOperation != null
        ? executingOperation.describe()
        : inInterceptor ? "an interceptor" : null;
  }

  /**
   * Executes an operation on this node and returns its outcome. No other operation may start
   * meanwhile.
   */
  Outcome execute(Operation operation, Supplier<Outcome> action) {
    // An effect with an intent may have run, so it must get its outcome.
    if (isJournalFull() && !branch.journal().hasIntent()) {
      return new Outcome.LimitReached(
          "the journal of "
              + host.info().workflowId()
              + " has reached its limit of "
              + (maxJournal() + (item ? itemAllowance() : 0))
              + " positions; split the work into several runs");
    }
    executingOperation = operation;
    try {
      return action.get();
    } finally {
      executingOperation = null;
    }
  }

  /** Runs a handler while an effect is in flight. The handler may perform operations. */
  public void runHandlerDuringEffect(Runnable handler) {
    Operation outerOperation = executingOperation;
    executingOperation = null;
    try {
      handler.run();
      if (branch.turn() == null && hasHandlerFailure(false)) {
        branch.markYield(YieldPoint.Kind.EFFECT, Set.of());
      } else {
        branch.markYield();
      }
    } catch (Throwable failed) {
      // No further message is handled until the effect has ended.
      branch.markYield(YieldPoint.Kind.EFFECT, Set.of());
      throw failed;
    } finally {
      executingOperation = outerOperation;
    }
  }

  /** Whether the journal has no capacity for another operation. */
  public boolean isJournalFull() {
    // Two positions are reserved, for LimitReached and the run's end. A timer that fires may use
    // one more.
    Incarnation incarnation = branch.incarnation();
    long exemptPositions =
        item ? itemAllowance() : Math.min(itemAllowance(), incarnation.itemPositionCount());
    return incarnation.positionCount() - exemptPositions - incarnation.exemptPositionCount() + 2
        >= maxJournal();
  }

  private long itemAllowance() {
    return (long) ITEM_ALLOWANCE * limits.maxJournal();
  }

  /** How many more positions the items of a bounded {@code all} could use. */
  public long remainingItemPositions() {
    return itemAllowance() + maxJournal() - branch.incarnation().positionCount();
  }

  boolean isItem() {
    return item;
  }

  /** Whether the branch runs a handler of a cooperative run. */
  public boolean isHandler() {
    return home != this;
  }

  /** Whether this is the main branch, or one of its handlers. */
  public boolean belongsToMain() {
    return home.parent == null;
  }

  /** The journal limit, which is doubled for saga compensation. */
  private long maxJournal() {
    return hasCompensationCapacity() ? 2L * limits.maxJournal() : limits.maxJournal();
  }

  /**
   * Whether the branch is compensating and gets extra journal capacity. Runs of the first format
   * get none.
   */
  private boolean hasCompensationCapacity() {
    return isCompensating() && host.info().has(RunFeature.COMPENSATION_AT_LIMITS);
  }

  /**
   * Delivers an outcome to the workflow code: returns it, or throws if it is a cancellation or a
   * reached limit.
   */
  Outcome deliver(Outcome outcome) {
    switch (outcome) {
      case Outcome.LimitReached reached -> {
        if (hasCompensationCapacity()) {
          home.compensationLimitReached = reached.message();
        } else {
          home.limitReached = reached.message();
        }
        throw new LimitExceededException(reached.message());
      }
      case Outcome.Cancelled cancelled -> {
        observedCancel = cancelled.reason();
        if (cancelled.reason().equals(host.cancelReason()) && !belongsToHandler()) {
          branch.incarnation().markCutShort();
        }
        markCancelDelivered();
        throw new WorkflowCancelledException(cancelled.reason());
      }
      case Outcome.TimerFired fired -> latestMs = Math.max(latestMs, fired.atMs());
      default -> {}
    }
    return outcome;
  }

  /** The reason of a cancellation that has not been delivered and can be now, or null. */
  public @Nullable String pendingCancel() {
    if (shieldDepth > 0) {
      return null;
    }
    String outer =
        outerCancelDelivered
            ? null
            : parent == null ? host.cancelReason() : parent.requestedCancelReason();
    return outer != null ? outer : ownCancelDelivered ? null : ownCancelReason;
  }

  /**
   * Whether the branch itself was cancelled, and has yet to see that. Deterministic in a
   * cooperative run.
   */
  public boolean isOwnCancelPending() {
    return ownCancelReason != null && !ownCancelDelivered && shieldDepth == 0;
  }

  /** Delivers this branch's own cancellation without an entry, which replay does not need. */
  void throwIfOwnCancelPending() {
    if (isOwnCancelPending()) {
      var _ = deliver(new Outcome.Cancelled(String.valueOf(ownCancelReason)));
    }
  }

  private @Nullable String requestedCancelReason() {
    String own = ownCancelReason;
    return own != null
        ? own
        : parent == null ? host.cancelReason() : parent.requestedCancelReason();
  }

  /** Records that the cancellation has been delivered to the workflow code. */
  public void markCancelDelivered() {
    outerCancelDelivered = true;
    ownCancelDelivered = true;
  }

  /** Takes over the cancellation of the branch whose result a join reports. */
  public void inheritCancel(BranchScope reported) {
    if (reported.observedCancel != null) {
      observedCancel = reported.observedCancel;
    }
    // A shielded branch counts as cancelled although it has received nothing. Before format 6, a
    // fork in a compensation therefore hid a later cancellation.
    boolean hidesCancel =
        reported.forkedByCompensation
            && !host.info().has(RunFeature.CANCEL_AFTER_COMPENSATION_FORK);
    if (reported.observedCancel != null
        || reported.wasCancelled() && (!reported.forkedInShield || hidesCancel)) {
      markCancelDelivered();
    }
  }

  /** Whether this branch's code has received a cancellation. */
  public boolean hasObservedCancel() {
    return observedCancel != null;
  }

  /** Whether the latest cancellation that this branch's code has received had this reason. */
  public boolean hasObservedCancel(String reason) {
    return reason.equals(observedCancel);
  }

  /**
   * In edition 2, throws the cancellation again instead of starting an unshielded step or wait.
   * Replay needs no entry for that.
   */
  public void refuseIfCancelled(Operation operation) {
    if (shieldDepth == 0
        && observedCancel != null
        && host.info().has(EditionFeature.PERSISTENT_CANCELLATION)) {
      if (!EditionFeature.PERSISTENT_CANCELLATION.isIn(host.code().edition())) {
        branch
            .journal()
            .blocker()
            .blockUnlessRecorded(
                RunProblem.of(
                    RunProblem.Kind.DIVERGED,
                    "the run is cancelled and has edition 2, which would skip the unshielded cleanup of this edition 1 code; deploy the edition 2 code again"));
      }
      if (operation.isStep()) {
        hasRefusedStep = true;
        branch
            .incarnation()
            .warn(
                RunWarning.STEP_REFUSED,
                "\""
                    + operation.describe(_ -> "").strip()
                    + "\" at "
                    + ApplicationFrames.line()
                    + " was not started, because the code is cancelled; rethrow WorkflowCancelledException, and put cleanup in Workflow.shielded");
      }
      throwIfStillCancelled();
    }
  }

  /** In edition 2, throws the cancellation that the code has received earlier, if there is one. */
  public void throwIfStillCancelled() {
    if (observedCancel != null && host.info().has(EditionFeature.PERSISTENT_CANCELLATION)) {
      branch.incarnation().checkAlive();
      if (++refusals >= MAX_REFUSALS) {
        throw new CancelledCodeAborted(observedCancel);
      }
      throw new WorkflowCancelledException(observedCancel);
    }
  }

  /**
   * Called when the code of a branch or a saga body returns. In edition 2, work that a cancellation
   * has cut short must not count as done. Only the main code and handlers may turn the cancellation
   * into a result, and only if they have tried no further step.
   */
  public void rethrowSwallowedCancel() {
    if (shieldDepth == 0
        && (hasRefusedStep || parent != null && !isHandler())
        && observedCancel != null
        && host.info().has(EditionFeature.PERSISTENT_CANCELLATION)) {
      throw new WorkflowCancelledException(observedCancel);
    }
  }

  /** Runs code that no cancellation from outside interrupts. Records nothing. */
  public <T extends @Nullable Object, E extends Exception> T runShielded(Shielded.Call<T, E> code)
      throws E {
    checkNotNested();
    if (!isShielded()) {
      // This cleanup may be meant to undo a step that was interrupted or has timed out.
      unsettledSteps().warnAboutEffects(branch.incarnation()::warn);
    }
    shieldDepth++;
    try {
      return code.call();
    } finally {
      shieldDepth--;
    }
  }

  /**
   * Runs the steps of a saga, and its compensations if they fail. The saga needs no journal entry
   * of its own: replay registers the compensations again, and they perform operations like any
   * other code.
   */
  public <T extends @Nullable Object, E extends Exception> T runSaga(Saga.Steps<T, E> steps)
      throws E {
    ArrayDeque<Saga.Compensation> compensations = new ArrayDeque<>();
    branch.incarnation().openSaga(branch);
    UnsettledSteps outer = sagaSteps;
    UnsettledSteps own = new UnsettledSteps();
    sagaSteps = own;
    try {
      String saga = location();
      T result = steps.run(code -> compensations.push(marked(code, saga, compensations.size())));
      own.warnAboutCancelledSteps(branch.incarnation()::warn);
      if (!compensations.isEmpty()) {
        lastSagaStep = lastStep;
      }
      return result;
    } catch (Incarnation.ThreadDiscarded | ContinueAsNew engine) {
      throw engine;
    } catch (Throwable failed) {
      suspendIfListed(failed);
      warnAboutUnsettled(own, !compensations.isEmpty());
      // Cancellation is deferred until compensation has finished.
      compensationDepth++;
      shieldDepth++;
      try {
        compensate(compensations, failed);
      } finally {
        compensationDepth--;
        shieldDepth--;
      }
      if (branch.journal().operationStartMs() >= host.info().origin().deadlineMs()) {
        branch.incarnation().markCutShort();
      }
      throw failed;
    } finally {
      sagaSteps = outer;
      own.moveTo(unsettledSteps());
      branch.incarnation().closeSaga();
    }
  }

  private void warnAboutUnsettled(UnsettledSteps steps, boolean hasCompensations) {
    steps.warnAboutEffects(branch.incarnation()::warn);
    if (!hasCompensations) {
      return;
    }
    // Handlers are outside the saga, but its compensations may undo their steps too.
    branch.incarnation().handlerSteps().warnAboutEffects(branch.incarnation()::warn);
    // In this order, a child that ends between the two reads is not missed.
    String child = steps.findOpenChild(branch.services().reader());
    String ended = steps.findUnsettledChild(branch.services().reader());
    if (ended != null) {
      branch
          .incarnation()
          .warn(
              RunWarning.OUTCOME_UNKNOWN,
              "a step of child \""
                  + ended
                  + "\" has an unknown outcome, and may take effect after the saga's compensations;"
                  + " find it in the child's history, and check with its service");
    }
    steps.forgetChildren();
    if (child != null) {
      branch
          .incarnation()
          .warn(
              RunWarning.OUTCOME_UNKNOWN,
              "the saga compensated while its child \""
                  + child
                  + "\" was still open, so the child's steps may take effect afterwards; check their outcome."
                  + " To wait for several children, await their results in Workflow.all");
    }
  }

  /** The steps of the innermost saga, or else those of all handlers or of the main code. */
  public UnsettledSteps unsettledSteps() {
    if (sagaSteps != null) {
      return sagaSteps;
    }
    return belongsToHandler()
        ? branch.incarnation().handlerSteps()
        : branch.incarnation().unsettledSteps();
  }

  /** Whether this branch is a handler of a cooperative run, or was forked by one. */
  public boolean belongsToHandler() {
    BranchTurn turn = branch.turn();
    return turn != null && turn.belongsToHandler();
  }

  /** Tracks a new child, if a saga of this run or of an ancestor may compensate its steps. */
  public void addChild(String id) {
    if (sagaSteps != null || host.info().origin().onParentClose().isCancelledWithParent()) {
      unsettledSteps().addChild(id);
    }
  }

  public void setFailedStep(FailedStep step) {
    failedStep = step;
  }

  /** The latest side effect call of this branch that ended after a failed attempt, or null. */
  public @Nullable FailedStep failedStep() {
    return failedStep;
  }

  /** Has a compensation mark its entries, so that a restart can tell which steps were undone. */
  private Saga.Compensation marked(Saga.Compensation code, String saga, int index) {
    Objects.requireNonNull(code);
    if (compensation != null || !host.info().has(RunFeature.COMPENSATION_MARKS)) {
      return code;
    }
    String registered = Objects.requireNonNullElse(Branch.current(), branch).scope().location();
    return () -> {
      compensation =
          Compensation.newBuilder().setSaga(saga).setRegistered(registered).setIndex(index).build();
      try {
        code.run();
      } finally {
        compensation = null;
      }
    };
  }

  private String location() {
    return branch.path().label() + branch.journal().position();
  }

  /** Adds the running compensation, if there is one, to the notes of a new entry. */
  EntryNotes withCompensation(EntryNotes notes) {
    return compensation == null ? notes : notes.toBuilder().setCompensation(compensation).build();
  }

  @SuppressWarnings("ReferenceEquality") // an exception cannot suppress itself
  private void compensate(ArrayDeque<Saga.Compensation> compensations, Throwable originalFailure) {
    while (!compensations.isEmpty()) {
      UnsettledSteps steps = new UnsettledSteps();
      sagaSteps = steps;
      failedStep = null;
      try {
        compensations.pop().run();
        String child = steps.findOpenChild(branch.services().reader());
        if (child != null) {
          warnIncomplete(
              "did not wait for its child \""
                  + child
                  + "\", which the end of the run terminates; await the child's result");
        }
      } catch (Incarnation.ThreadDiscarded | ContinueAsNew engine) {
        throw engine;
      } catch (Throwable failed) {
        suspendIfListed(failed);
        FailedStep step = failedStep();
        warnIncomplete(
            (step == null
                    ? "failed with " + failed.getClass().getName()
                    : "failed in step " + step.name())
                + ", and was skipped; undo its work by hand. To keep such a step waiting for an operator, set thenWait in its retry policy");
        // Continue with the remaining compensations, and report the original failure.
        if (failed != originalFailure) {
          originalFailure.addSuppressed(failed);
        }
        if (branch.journal().isLive()) {
          // Code that catches the original failure may never inspect its suppressed exceptions.
          branch
              .services()
              .logFailure(
                  "a compensation of " + host.info().workflowId(), Result.Failure.of(failed));
        }
      }
    }
  }

  private void warnIncomplete(String problem) {
    branch.incarnation().warn(RunWarning.COMPENSATION_INCOMPLETE, "a compensation " + problem);
  }

  private void suspendIfListed(Throwable thrown) {
    host.code().suspension().check(branch, thrown);
  }

  /** Whether an exception here would become the result of an effect, a computation or an update. */
  boolean recordsExceptions() {
    if (describeEnclosingCall() != null) {
      return true;
    }
    Handler running = runningHandler == null ? null : handler(runningHandler);
    return running != null && running.update();
  }

  /** Whether this is a compensation or shielded code. Other threads may ask during an operation. */
  boolean isShielded() {
    return shieldDepth > 0 || forkedInShield;
  }

  /**
   * Whether a step should give up soon, because the caller of an update waits for it. A
   * compensation must not give up.
   */
  public boolean delaysUpdate() {
    return answersUpdate && compensationDepth == 0 && compensation == null;
  }

  boolean isCompensating() {
    return compensationDepth > 0 || forkedByCompensation;
  }

  /**
   * Whether the run's cancellation cannot interrupt this branch: it is shielded, or has already
   * received it. Not deterministic.
   */
  public boolean isCleaningUp() {
    return isShielded() || host.cancelReason() != null && pendingCancel() == null;
  }

  public boolean wasCancelled() {
    return outerCancelDelivered || ownCancelDelivered;
  }

  /**
   * Requests the cancellation of this branch, because another branch has decided the join. Any
   * thread.
   */
  public void cancel(String reason) {
    ownCancelReason = reason;
  }

  public void registerHandler(String name, Handler handler) {
    Map<String, Handler> updatedHandlers = new TreeMap<>(home.handlers);
    updatedHandlers.put(name, handler);
    home.handlers = updatedHandlers;
    if (isHandler()) {
      home.branch.requireTurn().interruptWait();
    }
  }

  /**
   * Keeps the first exception of this branch's signal handlers. The journal records all of them.
   */
  public void addHandlerFailure(Throwable thrown) {
    if (handlerFailure == null) {
      handlerFailure = thrown;
    }
  }

  /** Keeps the first failed step of this branch's signal handlers. */
  public void addHandlerStepFailure(Throwable thrown) {
    if (handlerStepFailure == null) {
      handlerStepFailure = thrown;
    }
  }

  /** Whether this is the failed step that the branch has yet to rethrow. */
  public boolean isHandlerStepFailure(Throwable thrown) {
    return thrown.equals(handlerStepFailure);
  }

  /** Whether the exceptions of handlers have to wait, because they would abandon cleanup. */
  public boolean defersHandlerFailures() {
    int depth =
        host.info().has(EditionFeature.SHIELDS_DEFER_HANDLER_FAILURES)
            ? shieldDepth
            : compensationDepth;
    return depth > 0 && host.info().has(RunFeature.DEFERRED_HANDLER_FAILURES);
  }

  /** Whether a handler has fixed the next run's input, and this branch has yet to end the run. */
  public boolean hasPendingContinuation() {
    return handlerFailure instanceof ContinueAsNew;
  }

  /** Whether an exception of a signal handler can be rethrown now. */
  public boolean hasHandlerFailure(boolean includingSteps) {
    return (handlerFailure != null || includingSteps && handlerStepFailure != null)
        && !defersHandlerFailures();
  }

  /** Returns and clears an exception of a signal handler; null if none can be rethrown now. */
  public @Nullable Throwable takeHandlerFailure(boolean includingSteps) {
    if (!hasHandlerFailure(includingSteps)) {
      return null;
    }
    Throwable failure = handlerFailure;
    handlerFailure = null;
    if (failure == null) {
      failure = handlerStepFailure;
      handlerStepFailure = null;
      stepFailureEndsChildWait = false;
    }
    return failure;
  }

  /** This branch's handler for a signal or update, or null. Any thread. */
  public @Nullable Handler handler(String name) {
    return home.handlers.get(name);
  }

  /**
   * The sorted names of the signals and updates that this branch handles. The returned set never
   * changes.
   */
  public Set<String> handledNames() {
    return handlers.keySet();
  }

  /** Whether this branch or an ancestor has a handler for the signal or update. */
  public boolean isHandled(String name) {
    return home.handlers.containsKey(name) || handledByAncestors.contains(name);
  }

  /**
   * The values that a branch or effect started now inherits from this branch and its ancestors.
   * Called on the branch's thread.
   */
  public InheritedVariables captureInheritedVariables() {
    InheritedVariables ancestorValues = InheritedVariables.current();
    if (handlers.isEmpty() && branch.turn() == null) {
      return ancestorValues;
    }
    Map<String, InheritedVariables.Inherited> own = new TreeMap<>();
    // A branch that takes turns has inherited no snapshot of its ancestors' variables.
    for (BranchScope each = this; each != null; each = branch.turn() == null ? null : each.parent) {
      each.variables.forEach(
          (name, variable) ->
              own.putIfAbsent(name, new InheritedVariables.Inherited(variable, variable.get())));
    }
    return ancestorValues.with(own);
  }

  public void putVersion(String change, int version) {
    if (home.versions.isEmpty()) {
      home.versions = new HashMap<>();
    }
    home.versions.put(change, version);
    markerAnswers.add(change, new MarkerAnswers.Range(version, version));
  }

  public MarkerAnswers markerAnswers() {
    return markerAnswers;
  }

  /** This branch's version for a change ID, or null if it has not looked it up. */
  public @Nullable Integer version(String change) {
    return home.versions.get(change);
  }

  /** Registers a variable that this branch has declared. */
  public void registerVariable(String name, ReplicatedVar<?> variable) {
    if (home.variables.isEmpty()) {
      home.variables = new ConcurrentHashMap<>();
    }
    home.variables.put(name, variable);
  }

  /** The variables that this branch has declared. Any thread. */
  public Collection<ReplicatedVar<?>> declaredVariables() {
    return variables.values();
  }

  /** Finds a variable of this branch or an ancestor; null if there is none. */
  public @Nullable ReplicatedVar<?> variable(String name) {
    ReplicatedVar<?> own = variables.get(name);
    return own != null || parent == null ? own : parent.variable(name);
  }

  /** Whether {@code other} is this scope or one of its ancestors. */
  public boolean isWithin(BranchScope other) {
    return this == other || parent != null && parent.isWithin(other);
  }
}
