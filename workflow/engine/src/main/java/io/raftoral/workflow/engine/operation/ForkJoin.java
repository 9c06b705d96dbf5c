package io.raftoral.workflow.engine.operation;

import io.raftoral.workflow.BranchFailedException;
import io.raftoral.workflow.WorkflowCancelledException;
import io.raftoral.workflow.engine.replica.Branch;
import io.raftoral.workflow.engine.replica.Incarnation;
import io.raftoral.workflow.engine.replica.Operation;
import io.raftoral.workflow.engine.replica.ThreadFork;
import io.raftoral.workflow.engine.state.model.Outcome;
import io.raftoral.workflow.wire.Result;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@code all}, {@code any} and {@code race}: forks parallel branches and waits for them.
 * A branch <i>decides the join</i> if its result makes the others unnecessary: the first failure
 * for {@code all}, the first success for {@code any}, and the first result for {@code race}. The
 * other branches are then cancelled, and the parent continues only after all of them have ended.
 *
 * <p>A cooperative run, whose branches execute one at a time, uses {@link CooperativeFork}.
 * Otherwise each branch has its own thread and journal ({@link ThreadFork}), so an operation's
 * journal position never depends on thread scheduling. Thread scheduling does determine which
 * branch finishes first, so the index of the deciding branch is recorded in the parent's journal.
 */
final class ForkJoin {
  /** The maximum number of branches in one fork. */
  static final int MAX_BRANCHES = 10_000;

  static final String LOST_RACE_REASON = "another branch was decisive";
  static final String HANDLER_FAILED_REASON = "a signal's handler has failed in the branch above";
  static final int NO_DECIDING_BRANCH = ThreadFork.NO_DECIDING_BRANCH;
  static final Result DONE = new Result.Value("null".getBytes(StandardCharsets.UTF_8));

  private final RunContext context;

  ForkJoin(RunContext context) {
    this.context = context;
  }

  /**
   * A forked branch and its result. The result is written by the branch's thread, and read after it
   * has finished.
   */
  private static final class Task<T extends @Nullable Object> {
    private final Callable<? extends T> code;
    private boolean cancelled;
    private @Nullable T value;
    private @Nullable Throwable thrown;

    Task(Callable<? extends T> code) {
      this.code = code;
    }

    boolean failed() {
      return thrown != null;
    }
  }

  @SuppressWarnings("NullAway") // a value is null only if T may be
  <T extends @Nullable Object> List<T> all(
      List<? extends Callable<? extends T>> callables, int maxConcurrency) {
    if (maxConcurrency < 1) {
      // The wording is fixed: workflow code may store this message, and replays must reproduce it.
      throw new IllegalArgumentException(
          "at least 1 branch has to run at once, not " + maxConcurrency);
    }
    if (callables.isEmpty()) {
      return List.of();
    }
    if (context.info().cooperative()) {
      return new CooperativeFork<T>(context, Outcome.Join.ALL, callables)
          .run(Math.min(maxConcurrency, MAX_BRANCHES));
    }
    List<Task<T>> tasks = new ArrayList<>();
    int decidedBy =
        forkAndJoin(Outcome.Join.ALL, callables, tasks, Math.min(maxConcurrency, MAX_BRANCHES));
    if (decidedBy != NO_DECIDING_BRANCH) {
      throw toUnchecked(tasks.get(decidedBy).thrown);
    }
    List<T> values = new ArrayList<>();
    for (Task<T> task : tasks) {
      values.add(task.value);
    }
    return values;
  }

  @SuppressWarnings("NullAway") // a value is null only if T may be
  <T extends @Nullable Object> T firstResult(
      Outcome.Join join, List<? extends Callable<? extends T>> callables) {
    if (callables.isEmpty()) {
      // The wording is fixed: workflow code may store this message, and replays must reproduce it.
      throw new IllegalArgumentException("there is no branch that could be decisive");
    }
    if (context.info().cooperative() && callables.size() <= MAX_BRANCHES) {
      return new CooperativeFork<T>(context, join, callables).run(MAX_BRANCHES).getFirst();
    }
    List<Task<T>> tasks = new ArrayList<>();
    int decidedBy = forkAndJoin(join, callables, tasks, MAX_BRANCHES);
    Task<T> decidingTask = tasks.get(Math.max(0, decidedBy));
    if (decidingTask.failed()) {
      throw toUnchecked(decidingTask.thrown);
    }
    return decidingTask.value;
  }

  /**
   * Runs the branches, at most {@code maxConcurrency} concurrently, until all have ended. Returns
   * the index of the deciding branch, or {@link #NO_DECIDING_BRANCH} if no single branch decided.
   */
  private <T extends @Nullable Object> int forkAndJoin(
      Outcome.Join join,
      List<? extends Callable<? extends T>> callables,
      List<Task<T>> tasks,
      int maxConcurrency) {
    int count = callables.size();
    if (count > MAX_BRANCHES) {
      throw new IllegalArgumentException(
          count
              + " branches are more than the "
              + MAX_BRANCHES
              + " that may be forked at once; start children instead");
    }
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
    fork.start(count, emptyBase, index -> runBranch(tasks.get(index)));
    int decidedBy;
    try {
      decidedBy = awaitDecision(() -> fork.decide(join));
      if (decidedBy != NO_DECIDING_BRANCH) {
        fork.cancelOthers(decidedBy, LOST_RACE_REASON);
        if (context.signals().canRunHandlers()) {
          awaitDecision(
              () -> fork.areAllFinished() ? new Outcome.Joined(NO_DECIDING_BRANCH) : null);
        }
      }
    } catch (Incarnation.ThreadDiscarded discarded) {
      throw discarded;
    } catch (Throwable thrown) {
      // A signal handler has failed. Rethrow only after all branches have ended.
      fork.cancelOthers(NO_DECIDING_BRANCH, HANDLER_FAILED_REASON);
      fork.awaitEnd();
      throw thrown;
    }
    fork.awaitEnd();
    // If one branch had to succeed and all failed, the parent receives the failure of the first.
    int reportedIndex = join == Outcome.Join.ALL ? decidedBy : Math.max(0, decidedBy);
    if (reportedIndex != NO_DECIDING_BRANCH && tasks.get(reportedIndex).cancelled) {
      parent.scope().markCancelDelivered();
    }
    return decidedBy;
  }

  /** Waits for the join decision, handling signals and updates in the meantime. */
  private int awaitDecision(Branch.AwaitedEvent decision) {
    return ((Outcome.Joined) context.waits().await(Operation.AwaitJoin::new, decision)).decidedBy();
  }

  private <T extends @Nullable Object> boolean runBranch(Task<T> task) {
    Branch branch = context.branch();
    Result result = DONE;
    try {
      task.value = Interception.runBranch(context, task.code);
    } catch (Incarnation.ThreadDiscarded discarded) {
      throw discarded;
    } catch (Throwable thrown) {
      context.suspension().check(branch, thrown);
      task.thrown = thrown;
      result = context.toFailure(thrown);
    }
    recordEnd(branch, result);
    task.cancelled = branch.scope().wasCancelled();
    return !task.failed();
  }

  /** Replays or records the end of a branch. */
  static void recordEnd(Branch branch, Result result) {
    if (branch.journal().replayNext(new Operation.BranchEnd(result)) == null) {
      branch.journal().produce(new Outcome.BranchEnded(result));
    }
  }

  static RuntimeException toUnchecked(@Nullable Throwable failure) {
    return switch (failure) {
      case WorkflowCancelledException cancelled -> cancelled;
      case RuntimeException thrown -> thrown;
      case Error error -> throw error;
      case null -> new IllegalStateException("a branch that did not fail");
      case Throwable checked -> new BranchFailedException("a branch failed: " + checked, checked);
    };
  }
}
