package io.raftoral.workflow.internal.engine.replica;

import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.ReplicatedVar;
import io.raftoral.workflow.WorkflowCancelledException;
import io.raftoral.workflow.internal.base.InheritedVariables;
import io.raftoral.workflow.internal.base.RecordedRule;
import io.raftoral.workflow.internal.engine.runtime.ShortLock;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.spi.Current;
import java.lang.reflect.Type;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The workflow-level state of one branch: its variables, handlers and versions. It also decides
 * which operations are allowed: none inside another operation, and none that waits inside a
 * handler. Confined to the branch's thread unless noted otherwise.
 *
 * <p>Four parts hold the state that can end the branch's code: {@link BranchCancellation}, {@link
 * BranchSagas}, {@link HandlerFailures} and {@link JournalLimit}. {@link Ending} lists the ways in
 * which that code ends.
 */
public final class BranchScope implements UpdateHold.Code {

  /** Why a branch was started. */
  enum Kind {
    BRANCH,
    ITEM,
    HANDLER
  }

  private final Branch branch;
  private final RunHost host;
  private final @Nullable BranchScope parent;
  private final BranchCancellation cancellation;
  private final BranchSagas sagas;
  private final HandlerFailures handlerFailures;
  private final JournalLimit limit;
  private final RaceStanding standing;

  /**
   * The scope that stores this branch's variables, handlers and versions. For a handler's branch,
   * that is the scope that registered the handler; otherwise it is this scope.
   */
  private final BranchScope home;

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
    this.branch = branch;
    this.host = host;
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
    boolean isHandler = kind == Kind.HANDLER;
    cancellation =
        new BranchCancellation(
            branch, host, parent == null ? null : parent.cancellation, isHandler);
    sagas = new BranchSagas(branch, host, parent == null ? null : parent.sagas, isHandler);
    standing = new RaceStanding(parent == null || isHandler ? null : parent.standing);
    handlerFailures = new HandlerFailures(host.info(), this::isInOwnCleanup);
    limit =
        new JournalLimit(
            branch, host, services.config().limits(), parent == null ? null : parent.limit, kind);
  }

  public BranchCancellation cancellation() {
    return cancellation;
  }

  public BranchSagas sagas() {
    return sagas;
  }

  public HandlerFailures handlerFailures() {
    return handlerFailures;
  }

  public RaceStanding standing() {
    return standing;
  }

  JournalLimit limit() {
    return limit;
  }

  /** Classifies what leaves this branch's code. */
  public Ending endingOf(Throwable thrown) {
    return switch (thrown) {
      case Incarnation.ThreadDiscarded _ -> Ending.DISCARDED;
      case ContinueAsNew next -> isPreempted(next) ? Ending.PREEMPTED : Ending.CONTINUED;
      case WorkflowCancelledException _ when cancellation.wasCancelled() -> Ending.CANCELLED;
      default -> Ending.FAILED;
    };
  }

  /** A handler's pending continuation also replaces the code's own. */
  private boolean isPreempted(ContinueAsNew next) {
    return !isHandler()
        && runningHandler == null
        && (next.isFromHandler() || handlerFailures.hasPendingContinuation());
  }

  private boolean isInOwnCleanup() {
    return host.info().has(RecordedRule.SHIELDS_DEFER_HANDLER_FAILURES)
        ? cancellation.hasOwnShield() || cancellation.isPursuing()
        : sagas.hasOwnCompensation();
  }

  /** Throws if {@code operation} is not allowed now. */
  void checkAllowed(Operation operation) {
    checkNotNested();
    BranchTurn turn = branch.turn();
    if (turn != null && operation instanceof Operation.AwaitJoin && operation.signals().isEmpty()) {
      // This wait records nothing, and must not be skipped: no branch outlives its parent.
      return;
    }
    limit.checkNotReached();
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
    if (limit.isJournalFull() && !branch.journal().hasIntent()) {
      return limit.fullJournal();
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
      if (branch.turn() == null && handlerFailures.hasHandlerFailure(false)) {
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

  /** Whether the branch runs a handler of a cooperative run. */
  public boolean isHandler() {
    return home != this;
  }

  /** Whether this is the main branch, or one of its handlers. */
  public boolean belongsToMain() {
    return home.parent == null;
  }

  /**
   * Delivers an outcome to the workflow code: returns it, or throws if it is a cancellation or a
   * reached limit.
   */
  Outcome deliver(Outcome outcome) {
    standing.onOutcome(outcome);
    switch (outcome) {
      case Outcome.LimitReached reached -> throw limit.deliver(reached.message());
      case Outcome.Cancelled cancelled -> throw cancellation.deliver(cancelled.reason());
      case Outcome.TimerFired fired -> latestMs = Math.max(latestMs, fired.atMs());
      default -> {}
    }
    return outcome;
  }

  /** Whether this branch is a handler of a cooperative run, or was forked by one. */
  public boolean belongsToHandler() {
    BranchTurn turn = branch.turn();
    return turn != null && turn.belongsToHandler();
  }

  /** Whether an exception here would become the result of an effect, a computation or an update. */
  boolean recordsExceptions() {
    if (describeEnclosingCall() != null) {
      return true;
    }
    Handler running = runningHandler == null ? null : handler(runningHandler);
    return running != null && running.update();
  }

  /**
   * Whether a step should give up soon, because the caller of an update waits for it. Compensations
   * and other cleanup must not give up.
   */
  public boolean delaysUpdate() {
    return answersUpdate && !cancellation.isShielded();
  }

  public void registerHandler(String name, Handler handler) {
    Map<String, Handler> updatedHandlers = new TreeMap<>(home.handlers);
    updatedHandlers.put(name, handler);
    home.handlers = updatedHandlers;
    if (isHandler()) {
      home.branch.requireTurn().interruptWait();
    }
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

  /** Leaves further messages in the inbox, because this branch's code has ended. */
  public void removeHandlers() {
    handlers = Map.of();
  }

  /** Whether this branch has a handler for updates, or else for signals. */
  public boolean hasHandler(boolean forUpdates) {
    return handlers.values().stream().anyMatch(handler -> handler.update() == forUpdates);
  }

  /** Whether this branch or an ancestor has an update handler. */
  public boolean acceptsUpdates() {
    return !handlers.isEmpty() && hasHandler(true) || parent != null && parent.acceptsUpdates();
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
      each.variables.forEach((name, variable) ->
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

  @Override
  public boolean isCleanup() {
    return cancellation.isShielded() || cancellation.wasCancelled();
  }

  @Override
  public boolean continues(UpdateHold.Code other) {
    return other instanceof BranchScope scope
        && isWithin(scope)
        && belongsToHandler() == scope.belongsToHandler();
  }

  @Override
  public void wakeDispatchers() {
    BranchTurn turn = branch.turn();
    if (turn != null) {
      try (ShortLock _ = host.hold()) {
        turn.turns().eventOrder().wakeDispatchers();
      }
    }
  }

  /** Whether {@code other} is this scope or one of its ancestors. */
  public boolean isWithin(BranchScope other) {
    return this == other || parent != null && parent.isWithin(other);
  }
}
