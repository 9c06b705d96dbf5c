package io.raftoral.workflow.engine.run;

import io.raftoral.workflow.Current;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.LimitExceededException;
import io.raftoral.workflow.RunLimits;
import io.raftoral.workflow.Saga;
import io.raftoral.workflow.WorkflowCancelledException;
import io.raftoral.workflow.base.InheritedVariables;
import io.raftoral.workflow.engine.state.Outcome;
import io.raftoral.workflow.wire.Format;
import io.raftoral.workflow.wire.Result;
import java.lang.reflect.Type;
import java.util.ArrayDeque;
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
 * What the code of one branch has made and been told so far, and so what it may ask for: no operation inside another, none that
 * waits in a handler, none beyond the journal's limit. Confined to the branch's thread, where not said.
 */
final class BranchScope {
  private final Branch branch;
  private final RunHost host;
  private final RunLimits limits;
  private final @Nullable BranchScope parent;

  /** Also read by an effect of the branch that runs beside it, and by people who ask. No map before the first. */
  private volatile Map<String, Variable<?>> variables = Map.of();

  /** By signal or update. Replaced whole, read by any thread. */
  private volatile Map<String, Handler> handlers = Map.of();

  /** Versions of changed places that the branch has asked for, by change. Few workflows have any: no map before the first. */
  private Map<String, Integer> versions = Map.of();

  /** Signals and updates that a branch above handles, which goes on doing that while it waits for this one. */
  private final Set<String> handledAbove;

  /** The latest time that this branch has seen; its clock never goes back. */
  long latestMs;

  /** What the thread is doing that may not be interrupted by another operation, or null. */
  private @Nullable Operation busyWith;

  /** Whether an interceptor runs, and not the code that it wraps. */
  boolean intercepted;

  /** The signal or update that is being handled, or null. */
  @Nullable String handling;

  /** Set once the journal is full. */
  private @Nullable String limitReached;

  /** Set once the room is used up as well that is left for undoing sagas. */
  private @Nullable String undoLimitReached;

  /** Whether the branch has learned that something above it is to end; later it may do what it does undisturbed. */
  private boolean outerDelivered;

  /** Whether the branch has learned that it is itself to end. */
  private boolean ownDelivered;

  /** How many sagas are being undone, one inside the other: until that is done the branch learns of nothing. */
  private int undoing;

  /** Whether this branch is part of what undoes a saga of a branch above. */
  private final boolean undoesAbove;

  /** Why the branch itself is to end, null if it is not. Written by the thread of the branch that forked it. */
  private volatile @Nullable String ownReason;

  /**
   * What a branch does with signals or updates of one name.
   *
   * @param update whether it is for updates
   * @param argument their type
   * @param result of an update; {@code Void.class} for a signal
   */
  record Handler(
      boolean update,
      Type argument,
      Type result,
      Consumer<@Nullable Object> validator,
      Function<@Nullable Object, @Nullable Object> code) {}

  BranchScope(Branch branch, RunHost host, RunServices services, @Nullable BranchScope parent, long latestMs) {
    this.branch = branch;
    this.host = host;
    limits = services.config().limits();
    this.parent = parent;
    this.latestMs = latestMs;
    if (parent == null) {
      handledAbove = Set.of();
    } else {
      handledAbove = new TreeSet<>(parent.handledAbove);
      handledAbove.addAll(parent.handled());
    }
    undoesAbove = parent != null && parent.isUndoing();
    outerDelivered = parent != null && (parent.outerDelivered || parent.ownDelivered || parent.undoing > 0);
  }

  // -------------------------------------------------------------------------------- what it may ask for

  /** Throws if the code may not ask for {@code operation} now. */
  void checkMayBegin(Operation operation) {
    checkIdle();
    String full = hasRoomToUndo() ? undoLimitReached : limitReached;
    if (full != null) {
      throw new LimitExceededException(full);
    }
    if (handling != null && operation.isCancellable()) {
      throw new IllegalStateException(
          "\"" + operation.shown() + "\" in the handler of \"" + handling + "\" of " + host.info().workflowId()
              + ": a handler changes variables, and leaves what takes time to the workflow's own code");
    }
  }

  /** Throws inside an effect or a computation. */
  void checkIdle() {
    String inside = inside();
    if (inside != null) {
      throw new IllegalStateException(
          "a durable operation was called inside \"" + inside + "\" of " + host.info().workflowId()
              + "; effects, computations and interceptors may not use the workflow's context");
    }
  }

  private @Nullable String inside() {
    if (Current.EFFECT.isBound()) {
      // It may have a thread of its own, while the branch does something else.
      EffectContext effect = Current.EFFECT.get();
      return Operation.Effect.shown(effect.effect(), effect.attempt());
    }
    return busyWith != null ? busyWith.shown() : intercepted ? "an interceptor" : null;
  }

  /** What comes of an operation that is performed here: nothing else may be asked for meanwhile. */
  Outcome act(Operation operation, Supplier<Outcome> action) {
    if (journalIsFull()) {
      return new Outcome.LimitReached(
          "the journal of " + host.info().workflowId() + " has reached its limit of " + maxJournal()
              + " positions; split the work into several runs");
    }
    busyWith = operation;
    try {
      return action.get();
    } finally {
      busyWith = null;
    }
  }

  /** Runs a handler while an effect runs: it may ask for operations. */
  void handleMeanwhile(Runnable handler) {
    Operation before = busyWith;
    busyWith = null;
    try {
      handler.run();
    } finally {
      busyWith = before;
    }
  }

  /** Whether no operation can begin any more. */
  boolean journalIsFull() {
    // Two positions are left for saying so and for the end. (A timer that fires may use one more.)
    return branch.incarnation().passed() + 2 >= maxJournal();
  }

  /** Undoing sagas may take as many positions again as everything else. */
  private long maxJournal() {
    return hasRoomToUndo() ? 2L * limits.maxJournal() : limits.maxJournal();
  }

  /** Whether the branch undoes a saga, and has more room for that: runs of the first format have none. */
  private boolean hasRoomToUndo() {
    return isUndoing() && host.info().format() != Format.FIRST;
  }

  /** The branch learns of an outcome, which may be another than was asked for. */
  Outcome passed(Outcome outcome) {
    switch (outcome) {
      case Outcome.LimitReached reached -> {
        if (hasRoomToUndo()) {
          undoLimitReached = reached.message();
        } else {
          limitReached = reached.message();
        }
        throw new LimitExceededException(reached.message());
      }
      case Outcome.Cancelled cancelled -> {
        cancelDelivered();
        throw new WorkflowCancelledException(cancelled.reason());
      }
      case Outcome.TimerFired fired -> latestMs = Math.max(latestMs, fired.atMs());
      default -> {}
    }
    return outcome;
  }

  // -------------------------------------------------------------------------------- whether it is to end

  /** Why the branch is to end, as far as it may learn of it now and has not yet; null if it is not. */
  @Nullable String pendingCancel() {
    if (undoing > 0) {
      return null;
    }
    String outer = outerDelivered ? null : parent == null ? host.cancelReason() : parent.requested();
    return outer != null ? outer : ownDelivered ? null : ownReason;
  }

  private @Nullable String requested() {
    String own = ownReason;
    return own != null ? own : parent == null ? host.cancelReason() : parent.requested();
  }

  /** The branch has learned that it is to end. */
  void cancelDelivered() {
    outerDelivered = true;
    ownDelivered = true;
  }

  /**
   * Runs the steps of a saga, and if they fail, what undoes them. That needs no record of its own: the code that registers a
   * compensation runs again wherever the run is rebuilt, and compensations perform operations like any other code.
   */
  <T extends @Nullable Object, E extends Exception> T saga(Saga.Steps<T, E> steps) throws E {
    ArrayDeque<Saga.Compensation> compensations = new ArrayDeque<>();
    branch.incarnation().opensSaga(branch);
    try {
      return steps.run(compensations::push);
    } catch (Incarnation.ThreadDiscarded | RunCode.ContinueAsNew engine) {
      throw engine;
    } catch (Throwable failed) {
      // Requests to end the branch wait until this is done.
      undoing++;
      try {
        compensate(compensations, failed);
      } finally {
        undoing--;
      }
      throw failed;
    } finally {
      branch.incarnation().closesSaga();
    }
  }

  @SuppressWarnings("ReferenceEquality") // an exception cannot suppress itself
  private void compensate(ArrayDeque<Saga.Compensation> compensations, Throwable why) {
    while (!compensations.isEmpty()) {
      try {
        compensations.pop().run();
      } catch (Incarnation.ThreadDiscarded | RunCode.ContinueAsNew engine) {
        throw engine;
      } catch (Throwable failed) {
        // The others are still to be undone, and the first failure is the one to be reported.
        if (failed != why) {
          why.addSuppressed(failed);
        }
        if (branch.journal().isLive()) {
          // Code that catches the first failure may never look at what it suppressed.
          branch.services().failed("a compensation of " + host.info().workflowId(), Result.Failure.of(failed));
        }
      }
    }
  }

  private boolean isUndoing() {
    return undoing > 0 || undoesAbove;
  }

  boolean wasCancelled() {
    return outerDelivered || ownDelivered;
  }

  /** Another branch has decided: this one is to end. Any thread. */
  void cancel(String reason) {
    ownReason = reason;
  }

  // -------------------------------------------------------------------------------- what it has made

  void handler(String name, Handler handler) {
    Map<String, Handler> more = new TreeMap<>(handlers);
    more.put(name, handler);
    handlers = more;
  }

  /** What handles a signal or update in this branch, null if nothing does. Any thread. */
  @Nullable Handler handler(String name) {
    return handlers.get(name);
  }

  /** The names of all signals and updates that have a handler in this branch, in order. Never changed. */
  Set<String> handled() {
    return handlers.keySet();
  }

  /** Whether a signal or update has a handler, here or in a branch above. */
  boolean isHandled(String name) {
    return handlers.containsKey(name) || handledAbove.contains(name);
  }

  /** What a branch or an effect that begins now sees of this branch and of those above it. Called on the branch's thread. */
  InheritedVariables inherited() {
    InheritedVariables above = InheritedVariables.current();
    if (handlers.isEmpty()) {
      return above;
    }
    Map<String, InheritedVariables.Inherited> own = new TreeMap<>();
    variables.forEach((name, variable) -> own.put(name, new InheritedVariables.Inherited(variable, variable.get())));
    return above.with(own);
  }

  void version(String change, int version) {
    if (versions.isEmpty()) {
      versions = new HashMap<>();
    }
    versions.put(change, version);
  }

  /** Which version of a change the run has, null if it was not asked for. */
  @Nullable Integer version(String change) {
    return versions.get(change);
  }

  /** The branch has declared a variable. */
  void variable(String name, Variable<?> variable) {
    if (variables.isEmpty()) {
      variables = new ConcurrentHashMap<>();
    }
    variables.put(name, variable);
  }

  /** A variable of this branch or of one that has forked it. */
  @Nullable Variable<?> variable(String name) {
    Variable<?> own = variables.get(name);
    return own != null || parent == null ? own : parent.variable(name);
  }

  /** Whether {@code other} is this branch or has, directly or not, forked it. */
  boolean isWithin(BranchScope other) {
    return this == other || parent != null && parent.isWithin(other);
  }
}
