package io.raftoral.workflow.internal.engine.replica;

import io.raftoral.proto.v1.WorkflowProto.Compensation;
import io.raftoral.proto.v1.WorkflowProto.EntryNotes;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.Saga;
import io.raftoral.workflow.Shielded;
import io.raftoral.workflow.internal.base.RecordedRule;
import io.raftoral.workflow.internal.engine.replica.WorkFacts.Cover;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.wire.Result;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Runs the sagas and the shielded cleanup of one branch, and reports them to the {@link
 * WorkLedger}. {@link Ending} decides whether a saga compensates. Confined to the branch's thread.
 */
public final class BranchSagas {
  private final Branch branch;
  private final RunHost host;

  /** Whether this branch was forked by a compensation in an ancestor. */
  private final boolean forkedByCompensation;

  /** The number of nested sagas that are compensating. */
  private int compensationDepth;

  /** The outermost compensation that this branch is executing or was forked by, or null. */
  private @Nullable Compensation compensation;

  /** The innermost saga or compensation around this branch's code; null outside them. */
  private @Nullable SagaState saga;

  /** The innermost scope of the ledger around this branch's code. */
  private WorkScope work;

  /** The innermost open saga of this branch, or of one that has forked it; or null. */
  private @Nullable OpenSaga openSaga;

  /** Whether the code is in an action of the innermost saga that has an undo. */
  private boolean hasUndo;

  /** A saga of this branch, as its code sees it. The branches that it forks may call it too. */
  private final class OpenSaga implements Saga {
    final ArrayDeque<Saga.Compensation> compensations = new ArrayDeque<>();
    final SagaState state = new SagaState(branch.cancellation().isShielded());
    final @Nullable OpenSaga outer = openSaga;
    final String start = location();

    /** Stands for the compensation of the steps that need none. */
    final Coverage.Registration needless = new Coverage.Registration(Cover.REGISTERED);

    Branch owner() {
      return branch;
    }

    boolean hasCompensations() {
      return !compensations.isEmpty() || (outer != null && outer.hasCompensations());
    }

    @Override
    public void compensateWith(Saga.Compensation code) {
      Objects.requireNonNull(code);
      state.onCompensateWith();
      push(code, caller().location(), ledger().onCompensationRegistered(caller().work));
    }

    @Override
    public <T extends @Nullable Object, E extends Exception> T step(
        Shielded.Call<T, E> action, Undo<? super T> undo) throws E {
      Objects.requireNonNull(undo);
      // Restarts pair a compensation with the first step after its location.
      String location = caller().location();
      Coverage.Registration registration = new Coverage.Registration(Cover.NONE);
      T result = caller().<T, E>runAction(registration, true, action);
      registration.cover = Cover.REGISTERED;
      state.isLastStepCovered = true;
      push(() -> undo.run(result), location, registration);
      return result;
    }

    @Override
    public <T extends @Nullable Object, E extends Exception> T step(Shielded.Call<T, E> action)
        throws E {
      return caller().<T, E>runAction(needless, false, action);
    }

    private BranchSagas caller() {
      return Objects.requireNonNullElse(Branch.current(), branch).sagas();
    }

    private void push(Saga.Compensation code, String location, Coverage.Registration registration) {
      Saga.Compensation marked = marked(code, start, location, compensations.size());
      compensations.push(() -> {
        marked.run();
        registration.cover = findUnawaitedChild() == null ? Cover.COMPLETED : Cover.REGISTERED;
      });
    }
  }

  private @Nullable FailedStep failedStep;

  /**
   * A side effect call that ended after a failed attempt.
   *
   * @param cancelled whether a cancellation ended its retries
   */
  public record FailedStep(String name, boolean cancelled) {}

  BranchSagas(Branch branch, RunHost host, @Nullable BranchSagas parent, boolean isHandler) {
    this.branch = branch;
    this.host = host;
    forkedByCompensation = parent != null && parent.isCompensating();
    compensation = parent == null || isHandler ? null : parent.compensation;
    saga = parent == null || isHandler ? null : parent.saga;
    openSaga = parent == null || isHandler ? null : parent.openSaga;
    hasUndo = parent != null && !isHandler && parent.hasUndo;
    work = ledger().openBranch(parent == null ? null : parent.work, isHandler);
  }

  private WorkLedger ledger() {
    return branch.incarnation().ledger();
  }

  public WorkScope work() {
    return work;
  }

  /** Opens the scope of a fork, before its branches are created. */
  public void onForked() {
    work = new WorkScope(WorkScope.Kind.FORK, work);
  }

  /** Closes that scope, once those of its branches are closed. */
  public void onJoined(WorkLedger.JoinEnd end) {
    ledger().onJoined(work, end, branch.cancellation().hasOwnShield());
    work = Objects.requireNonNull(work.parent);
  }

  /** Runs code that no cancellation from outside interrupts. Records nothing. */
  public <T extends @Nullable Object, E extends Exception> T runShielded(Shielded.Call<T, E> code)
      throws E {
    branch.scope().checkNotNested();
    // The finally blocks of a discarded incarnation run concurrently.
    if (!branch.cancellation().isShielded() && branch.incarnation().isAlive()) {
      ledger().onShielded(work);
      if (branch.cancellation().hasObservedCancel()
          && host.info().has(RecordedRule.PERSISTENT_CANCELLATION)) {
        branch.incarnation().updateHold().begin(branch.scope());
      }
    }
    onCleanup();
    return runWithShield(code);
  }

  private void onCleanup() {
    if (branch.cancellation().hasObservedCancel()
        && (branch.incarnation().wasCutShort() || branch.scope().belongsToHandler())) {
      ledger().onCleanupAfterCancel(work);
    }
  }

  /** Like {@link #runShielded}, for the engine's own waits, which undo no step. */
  public <T extends @Nullable Object, E extends Exception> T runWithShield(Shielded.Call<T, E> code)
      throws E {
    branch.cancellation().enterShield();
    try {
      return code.call();
    } finally {
      branch.cancellation().leaveShield();
    }
  }

  /**
   * Runs the steps of a saga, and its compensations if they fail. The saga needs no journal entry
   * of its own: replay registers the compensations again, and they perform operations like any
   * other code.
   *
   * @param endChildren ends the saga's open children, whose IDs are among those that it receives,
   *     and returns those that completed
   */
  public <T extends @Nullable Object, E extends Exception> T runSaga(
      Saga.Steps<T, E> steps, Function<Collection<String>, List<String>> endChildren) throws E {
    branch.incarnation().openSaga(branch);
    onStep();
    OpenSaga open = new OpenSaga();
    ArrayDeque<Saga.Compensation> compensations = open.compensations;
    SagaState outer = saga;
    SagaState own = open.state;
    saga = own;
    WorkScope outerWork = work;
    WorkScope ownWork = new WorkScope(WorkScope.Kind.SAGA, outerWork);
    work = ownWork;
    openSaga = open;
    boolean outerHasUndo = hasUndo;
    hasUndo = false;
    boolean wasCancelled = branch.cancellation().hasObservedCancel();
    try {
      T result = steps.run(open);
      checkNotCancelled(own, wasCancelled);
      commit(own, ownWork, !compensations.isEmpty());
      return result;
    } catch (Throwable failed) {
      Ending ending = branch.scope().endingOf(failed);
      if (!ending.compensates(host.info())) {
        if (ending == Ending.PREEMPTED && !compensations.isEmpty()) {
          warnSkipped("a handler");
        }
        if (ending != Ending.DISCARDED) {
          commit(own, ownWork, false);
        }
        throw failed;
      }
      if (ending.isFailure()) {
        suspendIfListed(failed);
      }
      boolean hasCompensations = !compensations.isEmpty();
      if (hasCompensations) {
        onCleanup();
      }
      if (hasCompensations || !own.children.isEmpty()) {
        branch.incarnation().updateHold().begin(branch.scope());
      }
      if (!hasCompensations && own.children.isEmpty()
          || !host.info().has(RecordedRule.SAGAS_END_CHILDREN)) {
        beginCompensating(own, ownWork, hasCompensations);
      } else {
        // As a compensation, this is shielded, and a restart does not take it for progress.
        Saga.Compensation first =
            () -> {
              for (String id : endChildren.apply(own.children)) {
                ledger().onChildLeft(ownWork, id, Cause.UNRECEIVED);
              }
              beginCompensating(own, ownWork, hasCompensations);
            };
        compensations.push(marked(first, open.start, location(), compensations.size()));
      }
      // Cancellation is deferred until compensation has finished.
      compensationDepth++;
      branch.cancellation().enterShield();
      ContinueAsNew continuation;
      try {
        continuation = compensate(compensations, failed);
      } finally {
        compensationDepth--;
        branch.cancellation().leaveShield();
      }
      open.needless.cover = Cover.COMPLETED;
      ledger().onCompensated(ownWork, hasCompensations);
      if (continuation != null) {
        throw continuation;
      }
      if (!branch.scope().belongsToHandler()
          && branch.journal().operationStartMs() >= host.deadlineMs()) {
        branch.incarnation().markCutShort();
      }
      throw failed;
    } finally {
      saga = outer;
      openSaga = open.outer;
      hasUndo = outerHasUndo;
      work = outerWork;
      if (outer != null) {
        own.moveTo(outer);
      }
      branch.incarnation().closeSaga();
    }
  }

  private <T extends @Nullable Object, E extends Exception> T runAction(
      Coverage.Registration registration, boolean withUndo, Shielded.Call<T, E> action) throws E {
    branch.scope().checkNotNested();
    boolean outerHasUndo = hasUndo;
    hasUndo = withUndo;
    try {
      return ledger().<T, E>runAction(work, registration, withUndo, action);
    } finally {
      hasUndo = outerHasUndo;
    }
  }

  /**
   * Fails a saga whose body has swallowed a cancellation, or whose result a join would discard. A
   * saga whose last step cannot be undone is kept in an {@code all}, and in a race against a timer.
   */
  private void checkNotCancelled(SagaState own, boolean startedCancelled) {
    BranchCancellation cancellation = branch.cancellation();
    if (resolvesDoubt() && !startedCancelled && !cancellation.hasOwnShield()) {
      cancellation.throwIfStillCancelled();
    }
    boolean isTooLate =
        resolvesDoubt()
            && !own.isLastStepCovered
            && cancellation.isCancelledByJoin()
            && !cancellation.hasLostForGood();
    if (branch.turn() != null && host.info().has(RecordedRule.LOSERS_STOP) && !isTooLate) {
      cancellation.throwIfOwnCancelPending();
    }
  }

  private boolean resolvesDoubt() {
    return host.info().has(RecordedRule.SAGAS_RESOLVE_DOUBT);
  }

  private void commit(SagaState own, WorkScope scope, boolean dropsCompensations) {
    BranchCancellation cancellation = branch.cancellation();
    Cause kept =
        branch.turn() != null && cancellation.isOwnCancelPending()
            ? resolvesDoubt() ? Cause.KEPT_LATE : Cause.KEPT_BY_SHIELD
            : Cause.KEPT;
    ledger()
        .onCommitted(
            scope, own.children, dropsCompensations && !cancellation.hasOwnShield() ? kept : null);
  }

  private void beginCompensating(SagaState own, WorkScope scope, boolean hasCompensations) {
    ledger().onCompensating(scope, own.children, hasCompensations);
    if (hasCompensations) {
      own.children.clear();
    }
  }

  /** Whether an enclosing saga has registered a compensation. */
  public boolean hasCompensations() {
    return openSaga != null && openSaga.hasCompensations();
  }

  /** Whether the code is in an action of {@code Saga.step} whose compensation needs its result. */
  public boolean hasUndo() {
    return hasUndo;
  }

  /** The branch of the innermost open saga, or null. Other threads may ask during an operation. */
  @Nullable Branch sagaBranch() {
    OpenSaga innermost = openSaga;
    return innermost == null ? null : innermost.owner();
  }

  /** Called before the code calls a step, awaits a child or opens a saga. */
  public void onStep() {
    if (saga != null) {
      saga.onStep();
    }
  }

  /** Records that cancelled code has resumed without receiving its cancellation. */
  public void markOutlastedCancel() {
    if (saga != null) {
      saga.outlastedCancel = true;
    }
  }

  /**
   * Whether the innermost saga has to look for a cancellation before it ends. A child's parent may
   * no longer want the result, so a child does if it can undo its last step.
   */
  public boolean hasOutlastedCancel() {
    return saga != null
        && saga.outlastedCancel
        && (!resolvesDoubt()
            || saga.isLastStepCovered && host.info().origin().parent() != RunInfo.Origin.NO_RUN);
  }

  /** Whether the code is in a shield that the innermost saga encloses. */
  public boolean isShieldedInSaga() {
    return saga != null && !saga.startedShielded && branch.cancellation().isShielded();
  }

  /** Adds a child that the innermost saga ends before it compensates. */
  public void addChild(String id) {
    if (saga != null) {
      saga.children.add(id);
    }
  }

  public void setFailedStep(FailedStep step) {
    failedStep = step;
  }

  /** The latest side effect call of this branch that ended after a failed attempt, or null. */
  public @Nullable FailedStep failedStep() {
    return failedStep;
  }

  /** Returns a child that the running compensation has started, and that is still open. */
  private @Nullable String findUnawaitedChild() {
    return ledger().children().findOpen(Objects.requireNonNull(saga).children);
  }

  /** Has a compensation mark its entries, so that a restart can tell which steps were undone. */
  private Saga.Compensation marked(
      Saga.Compensation code, String start, String registered, int index) {
    if (compensation != null || !host.info().has(RecordedRule.COMPENSATION_MARKS)) {
      return code;
    }
    return () -> {
      compensation =
          Compensation.newBuilder()
              .setSaga(start)
              .setRegistered(registered)
              .setIndex(index)
              .build();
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

  /** Returns the continuation that replaces the saga's failure, or null. */
  @SuppressWarnings("ReferenceEquality") // an exception cannot suppress itself
  private @Nullable ContinueAsNew compensate(
      ArrayDeque<Saga.Compensation> compensations, Throwable originalFailure) {
    ContinueAsNew continuation = null;
    while (!compensations.isEmpty()) {
      saga = new SagaState(false);
      work = new WorkScope(WorkScope.Kind.COMPENSATION, new ConcurrentLinkedQueue<>());
      failedStep = null;
      try {
        compensations.pop().run();
        String child = findUnawaitedChild();
        if (child != null) {
          warnIncomplete(
              "did not wait for its child \""
                  + child
                  + "\", which the end of the run stops; await the child's result");
        }
      } catch (Incarnation.ThreadDiscarded discarded) {
        throw discarded;
      } catch (ContinueAsNew next) {
        if (!host.info().has(RecordedRule.CONTINUATIONS_COMPENSATE)) {
          if (!compensations.isEmpty()) {
            warnSkipped("another compensation");
          }
          return next;
        }
        continuation = continuation == null ? next : continuation;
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
    return originalFailure instanceof ContinueAsNew ? null : continuation;
  }

  private void warnSkipped(String cause) {
    warnIncomplete(
        "was skipped, because "
            + cause
            + " continued as new; undo its saga's steps by hand. New runs compensate first");
  }

  private void warnIncomplete(String problem) {
    branch.incarnation().warn(RunWarning.COMPENSATION_INCOMPLETE, "a compensation " + problem);
  }

  private void suspendIfListed(Throwable thrown) {
    branch.incarnation().suspension().check(branch, thrown);
  }

  boolean isCompensating() {
    return compensationDepth > 0 || forkedByCompensation;
  }

  boolean isForkedByCompensation() {
    return forkedByCompensation;
  }

  /** Whether a saga of this branch itself, rather than of an ancestor, is compensating. */
  boolean hasOwnCompensation() {
    return compensationDepth > 0;
  }

  /** Like {@link #isCompensating}, but false for a handler that has only started meanwhile. */
  public boolean isPartOfCompensation() {
    return compensationDepth > 0 || compensation != null;
  }
}
