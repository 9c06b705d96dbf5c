package io.raftoral.workflow.internal.engine.oldruns;

import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.internal.base.RecordedRule;
import io.raftoral.workflow.internal.engine.operation.BranchScheduler;
import io.raftoral.workflow.internal.engine.operation.ForkJoin;
import io.raftoral.workflow.internal.engine.operation.Interception;
import io.raftoral.workflow.internal.engine.operation.RunContext;
import io.raftoral.workflow.internal.engine.replica.Branch;
import io.raftoral.workflow.internal.engine.replica.BranchScope;
import io.raftoral.workflow.internal.engine.replica.Incarnation;
import io.raftoral.workflow.internal.engine.replica.Operation;
import io.raftoral.workflow.internal.engine.replica.ThreadFork;
import io.raftoral.workflow.internal.engine.replica.WorkLedger.JoinEnd;
import io.raftoral.workflow.internal.engine.replica.WorkScope;
import io.raftoral.workflow.internal.engine.runtime.Invariants;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.wire.Result;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The {@code THREADS} scheduler. A handler runs on the thread of the branch that registered it, and
 * must not wait.
 *
 * <p>Each branch has its own thread and journal ({@link ThreadFork}), so an operation's journal
 * position never depends on thread scheduling. Thread scheduling does determine which branch
 * finishes first, so the index of the deciding branch is recorded in the parent's journal.
 */
final class ThreadScheduler implements BranchScheduler {

  private final RunContext context;

  ThreadScheduler(RunContext context) {
    this.context = context;
  }

  /**
   * A forked branch and its result. The result is written by the branch's thread, and read after it
   * has finished.
   */
  private static final class Task<T extends @Nullable Object> {
    private final Callable<? extends T> code;
    private @Nullable BranchScope scope;
    private @Nullable T value;
    private @Nullable Throwable thrown;

    Task(Callable<? extends T> code) {
      this.code = code;
    }

    boolean failed() {
      return thrown != null;
    }
  }

  @Override
  public void prepareForHandlers() {}

  @Override
  public void startHandler(String name, Runnable handler) {
    try {
      handler.run();
    } catch (Incarnation.ThreadDiscarded discarded) {
      throw discarded;
    } catch (Throwable thrown) {
      if (!context.has(RecordedRule.DEFERRED_HANDLER_FAILURES)) {
        throw thrown;
      }
      context.handlers().onFailure(context.branch(), name, thrown);
    }
  }

  @Override
  public boolean handlersFinished() {
    return true;
  }

  @Override
  public boolean sharesState() {
    return false;
  }

  @Override
  public boolean allowsStepsInHandlers() {
    return false;
  }

  @Override
  public <T extends @Nullable Object> T callEffect(Delivery delivery, Supplier<T> attempts) {
    if (delivery == Delivery.AT_MOST_ONCE && context.signals().canRunHandlers()) {
      // The intent that is committed before an at-most-once effect refers to the next position,
      // which a signal handled in the meantime would take. So the effect runs in a branch with its
      // own journal.
      return context.all(List.<Callable<T>>of(attempts::get)).getFirst();
    }
    return attempts.get();
  }

  @Override
  @SuppressWarnings("NullAway") // a value is null only if T may be
  public <T extends @Nullable Object> List<T> fork(
      Outcome.Join join, List<? extends Callable<? extends T>> branches, int maxConcurrency) {

    List<Task<T>> tasks = new ArrayList<>();
    int decidedBy = forkAndJoin(join, branches, tasks, maxConcurrency);
    boolean returnsAll = join == Outcome.Join.ALL && decidedBy == ForkJoin.NO_DECIDING_BRANCH;
    List<T> values = new ArrayList<>();
    for (Task<T> task : returnsAll ? tasks : List.of(tasks.get(Math.max(0, decidedBy)))) {
      if (task.failed()) {
        throw ForkJoin.toUnchecked(task.thrown);
      }
      values.add(task.value);
    }
    return values;
  }

  /**
   * Runs the branches, at most {@code maxConcurrency} concurrently, until all have ended. Returns
   * the index of the deciding branch, or {@link ForkJoin#NO_DECIDING_BRANCH} if no single branch
   * decided.
   */
  private <T extends @Nullable Object> int forkAndJoin(
      Outcome.Join join,
      List<? extends Callable<? extends T>> callables,
      List<Task<T>> tasks,
      int maxConcurrency) {
    int count = callables.size();
    ForkJoin.checkBranchCount(count);

    Branch parent = context.branch();
    boolean[] forkedHere = {false};
    parent.perform(
        new Operation.Fork(join, count),
        () -> {
          forkedHere[0] = true;
          return new Outcome.Forked(join, count);
        });
    // If the fork is not in the journal yet, a branch's first outcome continues the parent's
    // outcomes.
    long emptyBase = forkedHere[0] ? -1 : 0;
    callables.forEach(code -> tasks.add(new Task<>(code)));
    ThreadFork fork = new ThreadFork(parent, maxConcurrency);
    parent.sagas().onForked();
    fork.start(count, emptyBase, index -> runBranch(tasks.get(index), join));
    int decidedBy;
    try {
      decidedBy = awaitDecision(() -> fork.decide(join));
      if (decidedBy != ForkJoin.NO_DECIDING_BRANCH) {
        fork.cancelOthers(decidedBy, ForkJoin.LOST_RACE_REASON);
        if (context.signals().canRunHandlers()) {
          awaitDecision(
              () -> fork.areAllFinished() ? new Outcome.Joined(ForkJoin.NO_DECIDING_BRANCH) : null);
        }
      }
    } catch (Incarnation.ThreadDiscarded discarded) {
      throw discarded;
    } catch (Throwable thrown) {
      // A signal handler has failed. Rethrow only after all branches have ended.
      fork.cancelOthers(ForkJoin.NO_DECIDING_BRANCH, ForkJoin.HANDLER_FAILED_REASON);
      awaitEnd(fork, tasks);
      closeWork(tasks, Outcome.Join.ALL, ForkJoin.NO_DECIDING_BRANCH);
      throw thrown;
    }
    awaitEnd(fork, tasks);
    closeWork(tasks, join, decidedBy);
    // If one branch had to succeed and all failed, the parent receives the failure of the first.
    int reportedIndex = join == Outcome.Join.ALL ? decidedBy : Math.max(0, decidedBy);
    if (reportedIndex != ForkJoin.NO_DECIDING_BRANCH) {
      parent.cancellation().inheritCancel(Objects.requireNonNull(tasks.get(reportedIndex).scope));
    }
    return decidedBy;
  }

  /** Closes the ledger's scopes on the parent's thread, because only it knows who has lost. */
  private void closeWork(List<? extends Task<?>> tasks, Outcome.Join join, int decidedBy) {
    boolean isDecided = decidedBy != ForkJoin.NO_DECIDING_BRANCH;
    for (int i = 0; i < tasks.size(); i++) {
      Task<?> task = tasks.get(i);
      WorkScope work = Objects.requireNonNull(task.scope).sagas().work();
      boolean lostRace = isDecided && join != Outcome.Join.ALL && i != decidedBy;
      if (lostRace && !task.failed()) {
        context.ledger().onLoserUnaware(work);
      }
      context.ledger().onBranchEnded(work, !task.failed(), lostRace);
    }
    context
        .branch()
        .sagas()
        .onJoined(isDecided && join == Outcome.Join.ALL ? JoinEnd.ALL_FAILED : JoinEnd.OTHER);
  }

  private void awaitEnd(ThreadFork fork, List<? extends Task<?>> tasks) {
    fork.awaitEnd();
    if (Invariants.ENABLED) {
      context
          .branch()
          .incarnation()
          .host()
          .checkInvariant(fork.areAllFinished(), "a join follows all its branches");
    }
    for (Task<?> task : tasks) {
      context
          .branch()
          .scope()
          .markerAnswers()
          .addAll(Objects.requireNonNull(task.scope).markerAnswers());
    }
  }

  /** Waits for the join decision, handling signals and updates in the meantime. */
  private int awaitDecision(Branch.AwaitedEvent decision) {
    return ((Outcome.Joined) context.waits().await(Operation.AwaitJoin::new, decision)).decidedBy();
  }

  private <T extends @Nullable Object> boolean runBranch(Task<T> task, Outcome.Join join) {
    Branch branch = context.branch();
    Result result = ForkJoin.DONE;
    try {
      task.value = Interception.runBranch(context, task.code);
    } catch (Incarnation.ThreadDiscarded discarded) {
      throw discarded;
    } catch (Throwable thrown) {
      context.suspension().check(branch, thrown);
      task.thrown = thrown;
      result = context.toFailure(thrown);
    }
    ForkJoin.warnIfRetryAbandoned(branch, join);
    ForkJoin.recordEnd(branch, result);
    if (branch.journal().lastNotes().getWarningsCount() > 0) {
      // The end of the run is in another journal, and could overtake this entry.
      branch.journal().awaitOutputCommit();
    }
    task.scope = branch.scope();
    return !task.failed();
  }
}
