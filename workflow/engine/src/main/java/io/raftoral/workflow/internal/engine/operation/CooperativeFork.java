package io.raftoral.workflow.internal.engine.operation;

import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.WorkflowCancelledException;
import io.raftoral.workflow.internal.base.RecordedRule;
import io.raftoral.workflow.internal.engine.replica.Branch;
import io.raftoral.workflow.internal.engine.replica.BranchScope;
import io.raftoral.workflow.internal.engine.replica.ContinueAsNew;
import io.raftoral.workflow.internal.engine.replica.Ending;
import io.raftoral.workflow.internal.engine.replica.Incarnation;
import io.raftoral.workflow.internal.engine.replica.MarkerAnswers;
import io.raftoral.workflow.internal.engine.replica.Operation;
import io.raftoral.workflow.internal.engine.replica.UpdateHold;
import io.raftoral.workflow.internal.engine.replica.WorkLedger.JoinEnd;
import io.raftoral.workflow.internal.engine.runtime.Invariants;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/**
 * One fork and join under the cooperative scheduler. Branches start in index order, and only when
 * the concurrency limit allows it. The first branch whose result decides the join cancels the
 * others, and the parent continues once all have ended. Only the branch that holds the turn, which
 * is the right to execute workflow code, accesses this object.
 */
final class CooperativeFork<T extends @Nullable Object> {
  private final RunContext context;
  private final Branch parent;
  private final Outcome.Join join;
  private final List<? extends Callable<? extends T>> branchBodies;

  /** The branches that have started and not ended, by index. */
  private final Map<Integer, Branch> open = new LinkedHashMap<>();

  /** The results of the branches that have started. */
  private final List<@Nullable T> values = new ArrayList<>();

  private final MarkerAnswers itemAnswers = new MarkerAnswers();

  private long position;
  private int atOnce;
  private int succeeded;
  private boolean cancelled;

  /** Whether a cancellation has ended a branch of an {@code any}. */
  private boolean hasCancelledBranch;

  private boolean decidedBeforeParentCancel;

  /** Whether a branch has ended directly after a saga's compensation. */
  private boolean hasCompensated;

  private int decidedBy = ForkJoin.NO_DECIDING_BRANCH;

  /** The exception that the parent receives, or null. */
  private @Nullable Throwable failure;

  /** The scope of the branch whose result the parent receives, or null. */
  private @Nullable BranchScope reported;

  CooperativeFork(
      RunContext context, Outcome.Join join, List<? extends Callable<? extends T>> branchBodies) {
    this.context = context;
    this.join = join;
    // The caller's list may change before the last branch starts.
    this.branchBodies = new ArrayList<>(branchBodies);
    parent = context.branch();
  }

  /** Runs the branches, and returns all results or only the deciding one. */
  @SuppressWarnings("NullAway") // a value is null only if T may be
  List<T> run(int maxConcurrency) {
    int requested = Math.min(maxConcurrency, branchBodies.size());
    Outcome.Forked forked =
        (Outcome.Forked)
            parent.perform(
                new Operation.Fork(join, branchBodies.size()), () -> decideFork(requested));
    atOnce = concurrency(requested, forked.atOnce());
    position = parent.journal().position();
    parent.enableTurns();
    parent.sagas().onForked();
    startBranches();
    try {
      context.waits().awaitBranches(open::isEmpty);
      parent.sagas().onJoined(joinEnd());
      releaseUpdates();
    } catch (Incarnation.ThreadDiscarded discarded) {
      throw discarded;
    } catch (Throwable thrown) {
      // A signal handler has failed. Rethrow only after all branches have ended.
      boolean returnsFirst =
          thrown instanceof ContinueAsNew && context.has(RecordedRule.CONTINUATIONS_COMPENSATE);
      if (returnsFirst) {
        parent.handlerFailures().addHandlerFailure(thrown);
      }
      cancelOpenBranches(ForkJoin.HANDLER_FAILED_REASON);
      context.waits().awaitCancelled(open::isEmpty);
      parent.sagas().onJoined(JoinEnd.OTHER);
      releaseUpdates();
      if (!returnsFirst) {
        throw thrown;
      }
      // The code gets complete results, because it may register their compensation afterwards.
      if (join != Outcome.Join.ALL || succeeded < branchBodies.size()) {
        HandlerBranches.throwHandlerFailure(parent, false);
      }
    }
    if (Invariants.ENABLED) {
      context.incarnation.host().checkInvariant(open.isEmpty(), "a join follows all its branches");
    }
    if (parent.journal().replayNext(new Operation.Join(decidedBy)) == null) {
      parent.journal().produce(new Outcome.Joined(decidedBy));
    }
    if (reported != null) {
      parent.cancellation().inheritCancel(reported);
    }
    if (decidedBeforeParentCancel
        && parent.cancellation().isOwnCancelPending()
        && context.has(RecordedRule.LATE_LOSERS_COMPENSATE)) {
      // The parent has lost a race of its own while it waited for the losers of this one.
      parent.sagas().markOutlastedCancel();
    }
    if (failure != null) {
      // The result of a loser is ignored.
      if (hasCancelledBranch
          && !(failure instanceof WorkflowCancelledException)
          && !parent.cancellation().isOwnCancelPending()) {
        context.warn(
            RunWarning.CODE,
            "a cancelled any threw the failure of its first branch; new runs throw the cancellation");
      }
      throw ForkJoin.toUnchecked(failure);
    }
    if (values.size() < branchBodies.size()) {
      parent.cancellation().throwIfOwnCancelPending();
    }
    return join == Outcome.Join.ALL ? values : values.subList(decidedBy, decidedBy + 1);
  }

  /** Lets updates run once the parent's code has seen how the join has ended. */
  private void releaseUpdates() {
    UpdateHold hold = context.incarnation.updateHold();
    if (hasCompensated) {
      hold.begin(parent.scope());
    }
    if (cancelled) {
      hold.setJoinDecided(parent.scope(), false);
      context.lastTurn().onLosersEnded(parent);
    }
  }

  /**
   * Returns the recorded concurrency limit, if there is one. The limit determines the order of
   * journal entries, so newly deployed code can change it only for later forks.
   */
  private static int concurrency(int requested, int recorded) {
    return recorded > 0 ? recorded : requested;
  }

  private Outcome decideFork(int concurrency) {
    Outcome refusal =
        concurrency < branchBodies.size() ? parent.limit().refuseItems(branchBodies.size()) : null;
    return refusal != null ? refusal : new Outcome.Forked(join, branchBodies.size(), concurrency);
  }

  private void startBranches() {
    while (!cancelled
        && values.size() < branchBodies.size()
        && open.size() < atOnce
        && mayStartItem()) {
      int index = values.size();
      values.add(null);
      open.put(
          index,
          parent
              .requireTurn()
              .fork(
                  parent.path().child(position, index),
                  atOnce < branchBodies.size(),
                  () -> runBranch(index)));
    }
  }

  /** A new item of a shielded loser would never receive the cancellation. */
  private boolean mayStartItem() {
    if (values.size() < atOnce || !parent.cancellation().isOwnCancelPending()) {
      return true;
    }
    if (context.has(RecordedRule.LOSERS_STOP)) {
      return false;
    }
    if (parent.cancellation().isShielded()) {
      context.warn(
          RunWarning.CODE,
          "a shielded all started another item although its branch was cancelled; new runs start none");
    }
    return true;
  }

  private void runBranch(int index) {
    Branch branch = context.branch();
    Throwable thrown = null;
    try {
      values.set(index, context.handlers().<T>runAndFinishHandlers(branchBodies.get(index)));
      succeeded++;
    } catch (Incarnation.ThreadDiscarded discarded) {
      throw discarded;
    } catch (Throwable failed) {
      context.suspension().check(branch, failed);

      thrown = failed;
    }
    if (thrown == null && beatsTimer(branch)) {
      decidedBy = index;
      failure = null;
      reported = branch.scope();
      if (parent.cancellation().pendingCancel() == null) {
        context.ledger().onTimerBeaten(context.work());
      }
    }
    boolean isOverruled = decidedBy != ForkJoin.NO_DECIDING_BRANCH && decidedBy != index;
    if (isOverruled) {
      context.children().cancelOpen();
      ForkJoin.warnIfRetryAbandoned(branch, join);
      // Otherwise the parent is unwound, and an enclosing saga or race waits for the children.
      if (join != Outcome.Join.ALL
          && !(failure instanceof WorkflowCancelledException)
          && context.children().awaitLost()) {
        // The wait was shielded, so the saga has to look for a cancellation before it ends.
        parent.sagas().markOutlastedCancel();
      }
    }
    context.children().passOpenTo(parent);
    boolean lostRace = join != Outcome.Join.ALL && isOverruled;
    if (isOverruled && joinEnd() == JoinEnd.ALL_FAILED) {
      context.ledger().onSiblingStopped(context.work());
    }
    if (join == Outcome.Join.ANY && thrown == null && !lostRace) {
      context.ledger().onAnyWon(context.work());
    }
    context.ledger().onBranchEnded(context.work(), thrown == null, lostRace);
    ForkJoin.recordEnd(branch, thrown == null ? ForkJoin.DONE : context.toFailure(thrown));
    if (Invariants.ENABLED) {
      branch.requireTurn().checkIsHolder();
    }
    hasCompensated |= context.incarnation.updateHold().onBranchEnded(branch.scope());
    open.remove(index);
    itemAnswers.addAll(branch.scope().markerAnswers());
    if (!cancelled) {
      onBranchEnded(index, branch, thrown);
    }
    if (open.isEmpty()) {
      parent.scope().markerAnswers().addAll(itemAnswers);
      parent.requireTurn().interruptWait();
    }
  }

  /** Whether a branch that has returned takes the win from a timer that fired during its step. */
  private boolean beatsTimer(Branch branch) {
    return join != Outcome.Join.ALL
        && decidedBy != ForkJoin.NO_DECIDING_BRANCH
        && reported != null
        && branch.scope().standing().beats(reported.standing())
        && context.has(RecordedRule.STEPS_BEAT_TIMERS);
  }

  private JoinEnd joinEnd() {
    if (join != Outcome.Join.ALL || failure == null) {
      return JoinEnd.OTHER;
    }
    return failure instanceof WorkflowCancelledException
            || parent.cancellation().isOwnCancelPending()
        ? JoinEnd.ALL_CANCELLED
        : JoinEnd.ALL_FAILED;
  }

  private void onBranchEnded(int index, Branch branch, @Nullable Throwable thrown) {
    boolean decides = join == Outcome.Join.RACE || (thrown != null) == (join == Outcome.Join.ALL);
    // If one branch has to succeed and all fail, the parent receives the failure of the first.
    boolean isFirst = join == Outcome.Join.ANY && index == 0;
    boolean isCancelled =
        join == Outcome.Join.ANY
            && thrown != null
            && branch.scope().endingOf(thrown) == Ending.CANCELLED;
    boolean prefersCancel = context.has(RecordedRule.CANCELLED_ANY);
    if (decides || (prefersCancel ? !hasCancelledBranch && (isFirst || isCancelled) : isFirst)) {
      failure = thrown;
      reported = branch.scope();
    }
    hasCancelledBranch |= isCancelled;
    if (decides) {
      decidedBy = index;
      decidedBeforeParentCancel = !parent.cancellation().isOwnCancelPending();
      if (join != Outcome.Join.ALL && !branch.cancellation().hasObservedCancel()) {
        boolean isTimer = branch.scope().standing().isTimer();
        open.values().forEach(loser -> loser.cancellation().markLostRace(isTimer));
      }
      cancelOpenBranches(ForkJoin.LOST_RACE_REASON);
    }
    startBranches();
  }

  private void cancelOpenBranches(String reason) {
    if (!cancelled) {
      context.incarnation.updateHold().setJoinDecided(parent.scope(), true);
    }
    cancelled = true;
    open.values().forEach(branch -> branch.requireTurn().cancel(reason));
  }
}
