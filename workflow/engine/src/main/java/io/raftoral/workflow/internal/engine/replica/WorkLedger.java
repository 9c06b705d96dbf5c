package io.raftoral.workflow.internal.engine.replica;

import io.raftoral.proto.v1.WorkflowProto.EntryNotes;
import io.raftoral.proto.v1.WorkflowProto.RunRef;
import io.raftoral.workflow.Shielded;
import io.raftoral.workflow.internal.base.RecordedRule;
import io.raftoral.workflow.internal.engine.replica.Work.Subject;
import io.raftoral.workflow.internal.engine.replica.WorkFacts.Cover;
import io.raftoral.workflow.internal.engine.replica.WorkFacts.Moment;
import io.raftoral.workflow.internal.engine.replica.WorkFacts.Verdict;
import io.raftoral.workflow.internal.engine.replica.WorkScope.Kind;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import io.raftoral.workflow.internal.engine.state.store.WarningTable;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Reports the work that a run leaves behind, in {@code outcome-unknown} warnings.
 *
 * <p>Execution reports events. A step or child that may be a problem becomes {@link Work} in the
 * current {@link WorkScope}: a saga, fork, branch, handler, compensation or the run. {@link
 * WorkFacts} decides about it at once, and again whenever its scope closes, which passes the
 * remainder outward. The run passes its own remainder to a parent that started it in a saga. Steps
 * that only read cause no events.
 *
 * <p>For example, take {@code saga { compensateWith(refund); race(charge, signal) }}. If the charge
 * finishes after the signal, it is {@link Cause#LATE}, and {@link Cause#LOST_RACE} once its branch
 * has ended. It then passes to the saga, which settles it if {@code refund} completes, and reports
 * it otherwise.
 *
 * <p>Replay rebuilds the ledger. Nothing here may influence the code, because the ledger depends on
 * other runs and on the deployed declarations. A scope's events come from its branch's thread.
 */
public final class WorkLedger {
  /** The journal of the calling branch. */
  interface Journal {
    /** Stores a warning with the next entry, unless that entry is replayed. */
    void warn(String message);

    /** Like {@link #warn}, for the note that a child's remainder is accounted for. */
    void noteAccounted(RunRef child);

    /** Returns a check of whether replay has discarded the warnings for the next entry. */
    BooleanSupplier discardCheck();

    boolean isLive();
  }

  /** How a fork has ended. */
  public enum JoinEnd {
    /** A branch of an {@code all} has failed, which has cancelled the others. */
    ALL_FAILED,

    ALL_CANCELLED,
    OTHER
  }

  /** How the main code has ended. */
  public enum RunEnd {
    COMPLETED,
    CONTINUED,
    FAILED,

    /** It has received a cancellation, or has missed one that its parent no longer waits for. */
    CANCELLED
  }

  private final Journal journal;
  private final StateReader reader;
  private final RunInfo info;

  private final ChildWork children;
  private final WorkScope run = new WorkScope(Kind.RUN, new ConcurrentLinkedQueue<>());

  /** All handlers share one queue, because the main code's compensations may undo their steps. */
  private final Queue<Work> handlerDoubts = new ConcurrentLinkedQueue<>();

  /**
   * The doubts that were reported during replay, each with a check of whether that has discarded
   * its warning. The author of the entry may have had an older release, which would have reported
   * it only later.
   */
  private final Map<String, BooleanSupplier> replayedWarnings = new ConcurrentSkipListMap<>();

  private volatile boolean hasChangedAnything;

  WorkLedger(Journal journal, StateReader reader, RunInfo info) {
    this.journal = journal;
    this.reader = reader;
    this.info = info;

    children = new ChildWork(reader, info);
  }

  public ChildWork children() {
    return children;
  }

  /** Returns the scope in which a new branch starts. */
  WorkScope openBranch(@Nullable WorkScope parent, boolean isHandler) {
    if (parent == null) {
      return run;
    }
    return isHandler
        ? new WorkScope(Kind.HANDLER, handlerDoubts)
        : new WorkScope(Kind.FORK, parent);
  }

  /** Whether a saga of this run or of an ancestor encloses a scope. */
  public boolean isEnclosed(WorkScope scope) {
    return scope.coverage != null
        || scope.root.kind != Kind.COMPENSATION && children.isInParentSaga();
  }

  // Steps.

  /** Records a step's success. It is late if a cancellation of its code is pending. */
  public void onStepSucceeded(WorkScope scope, Subject step, boolean isLate) {
    hasChangedAnything = true;
    Work work = new Work(step, Cause.LATE, scope.coverage == null ? null : scope.coverage.next());
    scope.lastStep = work;
    addSuccess(scope, work, isLate);
  }

  private static void addSuccess(WorkScope scope, Work work, boolean isLate) {
    scope.offer(work.unit);
    scope.addSucceeded(work.subject);
    scope.hasKeptSteps = true;
    if (isLate) {
      scope.stranded.add(work);
    } else if (scope.inAction != null) {
      scope.inAction.add(new Work(work.subject, Cause.UNPAIRED, work.unit));
    }
  }

  /** Whether {@code compensateWith} has registered a compensation for a scope's next step. */
  public boolean isNextStepCovered(WorkScope scope) {
    return scope.coverage != null && scope.coverage.coversNext();
  }

  /** Records a step outside sagas that has reached its limit in doubt. The code may handle that. */
  public void onStepGaveUp(WorkScope scope, Subject step) {
    hasChangedAnything = true;
    scope.root.givenUp.add(new WorkScope.GivenUp(scope, new Work(step, Cause.FAILED, null)));
  }

  /** Records that the code has continued after the steps that gave up in it. */
  public void onFailuresHandled(WorkScope scope) {
    scope.root.givenUp.removeIf(each -> each.scope().isWithinBranchOf(scope));
  }

  /** Reports the steps that gave up, because the code of their run or handler has failed. */
  public void onFailuresUnhandled(WorkScope scope) {
    scope.root.givenUp.forEach(each -> report(each.work()));
  }

  /** Records that a handler has continued as new before the code could use that step's result. */
  public void onStepOvertaken(WorkScope scope) {
    Work work = Objects.requireNonNull(scope.lastStep);
    scope.stranded.remove(work);
    work.cause = Cause.OVERTAKEN;
    add(scope, work);
  }

  /**
   * Called before a step's last failure is recorded, so that its warning is committed with it: the
   * run may record nothing further. {@link #onStepFailed} follows.
   */
  public void onStepFailing(WorkScope scope, Subject step, Cause doubt) {
    var _ = staysOpen(scope, new Work(step, doubt, null), Moment.NOTICED);
  }

  /**
   * Records that a step has ended without a result.
   *
   * @param doubt null if nothing happened
   * @param notes the notes of its last attempt's entry
   */
  public void onStepFailed(WorkScope scope, Subject step, @Nullable Cause doubt, EntryNotes notes) {
    if (doubt == null) {
      return;
    }
    hasChangedAnything = true;
    Work work = new Work(step, doubt, scope.coverage == null ? null : scope.coverage.peek());
    String warning = work.warning("");
    boolean hasWarned =
        doubt == Cause.UNVERIFIED
            || notes.getWarningsList().stream()
                .anyMatch(each -> Cause.isSameDoubt(warning, each.getMessage()));
    if (!hasWarned || verdict(scope, work, Moment.NOTICED) != Verdict.REPORT) {
      add(scope, work);
    }
  }

  /** Records a message to another run, after which this one has done more than read. */
  public void onMessageSent() {
    hasChangedAnything = true;
  }

  // Children.

  public void onChildStarted(WorkScope scope, String id, boolean followsParent) {
    hasChangedAnything = true;
    children.onStarted(id, followsParent);
    if (scope.coverage != null) {
      Coverage.Unit unit = scope.coverage.next();
      scope.coverage.offer(unit);
      children.units.put(id, unit);
    }
  }

  /** Records that a child has ended for the code. It is late if it has outlasted a cancellation. */
  public void onChildResult(WorkScope scope, String id, boolean succeeded, boolean isLate) {
    Coverage.Unit unit = children.units.get(id);
    if (succeeded && unit != null && children.endOf(id) == ChildWork.ChildEnd.NOTHING_LEFT) {
      scope.offer(unit);
    } else if (succeeded) {
      addSuccess(scope, workOfChild(id, Cause.LATE), isLate);
    } else if (scope.coverage != null && unit != null) {
      scope.coverage.withdraw(unit);
    }
    if (!succeeded && scope.coverage != null && children.hasKeptSteps(id)) {
      onChildLeft(scope, id, Cause.FAILED_CHILD);
    }
    if (scope.coverage == null && unit != null) {
      // The child has outlived its saga.
      takePassed(scope, id::equals);
    }
  }

  /** Records that a child of stopped code has completed nevertheless, or is still open. */
  public void onChildLeft(WorkScope scope, String id, Cause cause) {
    Work work = workOfChild(id, cause);
    if (cause == Cause.UNRECEIVED) {
      scope.stranded.add(work);
    } else {
      add(scope, work);
    }
  }

  private Work workOfChild(String id, Cause cause) {
    return new Work(Subject.child(id), cause, children.units.get(id));
  }

  private void takePassed(WorkScope scope, Predicate<String> ids) {
    for (ChildWork.Passed passed : children.takePassed(ids)) {
      Work work = workOfChild(passed.id(), Cause.PASSED);
      work.passed = passed;
      add(scope, work);
    }
  }

  // Sagas and cleanup.

  /** Records that cancelled code is cleaning up, which may undo its steps outside sagas too. */
  void onCleanupAfterCancel(WorkScope scope) {
    scope.root.hasCleanup = true;
  }

  /** Called before shielded code, which may be meant to undo a step that is in doubt. */
  void onShielded(WorkScope scope) {
    decide(scope, scope.doubts, Moment.CLEANUP);
    repeatLostWarnings();
  }

  /** Returns the registration, which the saga marks once the compensation has completed. */
  Coverage.Registration onCompensationRegistered(WorkScope scope) {
    Coverage.Registration registration = new Coverage.Registration(Cover.REGISTERED);
    if (scope.coverage != null) {
      scope.coverage.register(registration);
    }
    return registration;
  }

  /** Runs the action of {@code Saga.step}, whose steps and children get one registration. */
  <T extends @Nullable Object, E extends Exception> T runAction(
      WorkScope scope,
      Coverage.Registration registration,
      boolean hasUndo,
      Shielded.Call<T, E> action)
      throws E {
    Coverage coverage = scope.coverage;
    if (coverage == null) {
      return action.call();
    }
    Coverage.Registration outerPairing = coverage.pairing;
    List<Work> outerAction = scope.inAction;
    List<Work> succeeded = Collections.synchronizedList(new ArrayList<>());
    coverage.pairing = registration;
    scope.inAction = hasUndo ? succeeded : null;
    try {
      T result = action.call();
      succeeded.clear();
      return result;
    } finally {
      coverage.pairing = outerPairing;
      scope.inAction = outerAction;
      scope.stranded.addAll(succeeded);
    }
  }

  /** Called when a saga has failed and ended its children, before its compensations. */
  void onCompensating(WorkScope saga, Collection<String> childIds, boolean hasCompensations) {
    if (hasCompensations) {
      decide(run, handlerDoubts, Moment.CLEANUP);
      // In this order, a child that ends between the two reads is not missed.
      String open = children.findOpen(childIds);
      String inDoubt = children.findInDoubt(childIds);
      if (inDoubt != null) {
        onChildLeft(saga, inDoubt, Cause.CHILD_IN_DOUBT);
      }
      if (open != null) {
        onChildLeft(saga, open, Cause.OPEN_CHILD);
      }
    }
    if (!childIds.isEmpty()) {
      takePassed(saga, childIds::contains);
    }
    decideAll(saga, Moment.COMPENSATING);
    repeatLostWarnings();
  }

  void onCompensated(WorkScope saga, boolean hasCompensations) {
    saga.hasKeptSteps &= !hasCompensations;
    close(saga, Moment.COMPENSATED);
  }

  /**
   * Closes a saga that keeps its steps.
   *
   * @param kept what those steps are if a join may discard them, or null if they do not matter
   */
  void onCommitted(WorkScope saga, Collection<String> childIds, @Nullable Cause kept) {
    if (!childIds.isEmpty()) {
      takePassed(saga, childIds::contains);
    }
    if (info.has(RecordedRule.SAGAS_RESOLVE_DOUBT)
        && !isEnclosed(Objects.requireNonNull(saga.parent))) {
      // The cancellation came too late for this saga.
      saga.dropUnlessDue(Cause.LATE);
    }
    if (kept != null) {
      saga.succeeded.forEach(subject -> saga.stranded.add(new Work(subject, kept, saga.unit)));
    }
    close(saga, Moment.COMMITTED);
    Objects.requireNonNull(saga.parent).offer(saga.unit);
  }

  // Forks.

  /** Closes a branch of a fork. */
  public void onBranchEnded(WorkScope branch, boolean returned, boolean lostRace) {
    if (!returned) {
      // There is no result to discard, so its earlier sagas stand, like those of the main code.
      branch.drop(Cause.KEPT);
    }
    branch.relabel(Cause.KEPT_LATE, returned || lostRace ? Cause.KEPT : Cause.KEPT_BY_SIBLING);
    if (lostRace) {
      branch.relabel(Cause.LATE, Cause.LOST_RACE);
      branch.relabel(Cause.KEPT, Cause.KEPT_BY_LOSER);
    }
    close(branch, Moment.NOTICED);
    if (returned && !lostRace) {
      branch.passPairingToParent();
    }
  }

  /** Called before {@link #onBranchEnded} if another branch of the {@code all} has failed. */
  public void onSiblingStopped(WorkScope branch) {
    branch.relabel(Cause.LATE, Cause.SIBLING);
  }

  /**
   * Called before {@link #onBranchEnded} for the winner: the branches that have ended have lost.
   */
  public void onAnyWon(WorkScope branch) {
    Objects.requireNonNull(branch.parent).relabel(Cause.LATE, Cause.LOST_RACE);
  }

  /** Called before {@link #onBranchEnded} for a branch that has beaten the timer after all. */
  public void onTimerBeaten(WorkScope branch) {
    branch.dropUnlessDue(Cause.LATE);
  }

  /** Called for a thread that has returned before the decision that would have cancelled it. */
  public void onLoserUnaware(WorkScope branch) {
    Work last = branch.lastStep;
    if (last != null && branch.stranded.isEmpty()) {
      branch.stranded.add(last);
    }
  }

  /** Closes a fork whose branches are closed. */
  void onJoined(WorkScope fork, JoinEnd end, boolean isShielded) {
    if (end == JoinEnd.ALL_FAILED && !info.cooperative()) {
      // Threads do not know whether they ended before the failure.
      fork.relabel(Cause.LATE, Cause.SIBLING);
    }
    if (end != JoinEnd.OTHER) {
      fork.relabel(Cause.KEPT, Cause.KEPT_BY_SIBLING);
    } else {
      fork.passPairingToParent();
    }
    if (isShielded || !Objects.requireNonNull(fork.parent).isInFork) {
      fork.drop(Cause.KEPT);
    }
    close(fork, Moment.NOTICED);
  }

  // Handlers and the run.

  /** Records that a handler has used its steps, for a result or for the next run's input. */
  public void onHandlerReturned(WorkScope handler) {
    handler.hasResult = true;
  }

  /** Late work is stranded even if the handler has failed before it received the cancellation. */
  public void onHandlerEnded(WorkScope handler) {
    if (!handler.hasResult) {
      onFailuresUnhandled(handler);
    }
    decide(handler, handler.stranded, handler.hasResult ? Moment.ENDED : Moment.CANCELLED);
    handler.stranded.stream().filter(work -> work.wasDue).forEach(run.stranded::add);
  }

  /** Closes the run, and returns the notes for its last entry. */
  public EntryNotes onRunEnded(RunEnd end) {
    run.doubts.addAll(handlerDoubts);
    if (!children.units.isEmpty() || children.isInParentSaga()) {
      takePassed(run, _ -> true);
    }
    boolean followsParent =
        end != RunEnd.CONTINUED && info.origin().onParentClose().isCancelledWithParent();
    if (followsParent && end != RunEnd.COMPLETED) {
      // The parent is likely to clean up now.
      decide(run, run.doubts, Moment.CLEANUP);
    }
    decideAll(run, end == RunEnd.CANCELLED ? Moment.CANCELLED : Moment.ENDED);
    repeatLostWarnings();

    EntryNotes.Builder notes = EntryNotes.newBuilder();
    run.stranded.addAll(run.doubts);
    for (Work work : run.stranded) {
      if (!work.wasDue) {
        continue;
      }
      if (end == RunEnd.CONTINUED || notes.getPassedWarningsCount() == WarningTable.MAX_PER_KIND) {
        report(work);
      } else {
        notes.addPassedWarnings(work.warning(" of child \"" + info.workflowId() + "\""));
        noteAccounted(work);
      }
    }
    boolean hasDoubts = run.doubts.stream().anyMatch(work -> !work.wasDue);
    return notes
        .setHasUnsettledSteps(followsParent && (hasDoubts || children.mayTakeEffect()))
        .setKeptSteps(
            (run.hasKeptSteps || !children.isFirstRunOfChild())
                && !run.hasCleanup
                && info.origin().parent() != RunInfo.Origin.NO_RUN
                && info.has(RecordedRule.SAGAS_RESOLVE_DOUBT))
        .setChangedNothing(!hasChangedAnything && children.isFirstRunOfChild())
        .build();
  }

  // Decisions.

  private void add(WorkScope scope, Work work) {
    if (staysOpen(scope, work, Moment.NOTICED)) {
      (work.cause.isDoubt() ? scope.doubts : scope.stranded).add(work);
    }
  }

  /** Decides about a scope's work, and passes the remainder to its parent. */
  private void close(WorkScope scope, Moment moment) {
    WorkScope parent = Objects.requireNonNull(scope.parent);
    decideAll(scope, moment);
    if (scope.kind == Kind.SAGA) {
      parent.doubts.addAll(scope.doubts);
    }
    parent.stranded.addAll(scope.stranded);
    parent.hasKeptSteps |= scope.hasKeptSteps;
    scope.succeeded.forEach(parent::addSucceeded);
  }

  /** Decides about the work of a scope that is ending, so that it no longer encloses that work. */
  private void decideAll(WorkScope scope, Moment moment) {
    WorkScope outer = Objects.requireNonNullElse(scope.parent, scope);
    if (scope.kind != Kind.FORK) {
      decide(outer, scope.doubts, moment);
    }
    decide(outer, scope.stranded, moment);
  }

  private void decide(WorkScope scope, Queue<Work> open, Moment moment) {
    // Polling gives each entry to only one of the threads that share the queue.
    for (int left = open.size(); left > 0; left--) {
      Work work = open.poll();
      if (work != null && staysOpen(scope, work, moment)) {
        open.add(work);
      }
    }
  }

  /** Carries out the verdict, and returns whether the work stays in the ledger. */
  private boolean staysOpen(WorkScope scope, Work work, Moment moment) {
    Verdict verdict = verdict(scope, work, moment);
    switch (verdict) {
      case SETTLED -> noteAccounted(work);
      case WAIT -> {}
      case PASS -> work.wasDue = true;
      case REPORT -> report(work);
    }
    return verdict == Verdict.WAIT || verdict == Verdict.PASS;
  }

  private Verdict verdict(WorkScope scope, Work work, Moment moment) {
    return new WorkFacts(
            work.cause,
            moment,
            work.unit == null ? Cover.NONE : work.unit.cover(),
            work.subject.rejectsLateRequests(),
            isEnclosed(scope),
            work.wasDue,
            work.subject.isExpected(),
            scope.root.kind == Kind.HANDLER,
            scope.root.hasCleanup)
        .verdict();
  }

  private void report(Work work) {
    String warning = work.warning("");
    journal.warn(warning);
    noteAccounted(work);
    if (work.cause.isDoubt()
        && !work.subject.isChild()
        && !journal.isLive()
        && replayedWarnings.size() < WarningTable.MAX_PER_KIND) {
      replayedWarnings.putIfAbsent(warning, journal.discardCheck());
    }
  }

  private void noteAccounted(Work work) {
    if (work.passed != null) {
      journal.noteAccounted(work.passed.child());
    }
  }

  /** Raises those discarded warnings again that the run lacks. */
  private void repeatLostWarnings() {
    if (replayedWarnings.isEmpty() || !journal.isLive()) {
      return;
    }
    replayedWarnings.forEach((warning, wasDiscarded) -> {
      if (wasDiscarded.getAsBoolean()
          && replayedWarnings.remove(warning) != null
          && reader.warnings(info).stream()
              .noneMatch(each -> Cause.isSameDoubt(warning, each.message()))) {
        journal.warn(warning);
      }
    });
  }
}
