package io.raftoral.workflow.engine.operation;

import io.raftoral.workflow.BranchFailedException;
import io.raftoral.workflow.WorkflowCancelledException;
import io.raftoral.workflow.base.InheritedVariables;
import io.raftoral.workflow.engine.replica.Branch;
import io.raftoral.workflow.engine.replica.Incarnation;
import io.raftoral.workflow.engine.replica.Operation;
import io.raftoral.workflow.engine.replica.RunHost;
import io.raftoral.workflow.engine.replica.YieldPoint;
import io.raftoral.workflow.engine.runtime.ShortLock;
import io.raftoral.workflow.engine.state.model.BranchPath;
import io.raftoral.workflow.engine.state.model.Outcome;
import io.raftoral.workflow.engine.state.model.RunHead;
import io.raftoral.workflow.engine.state.model.RunHead.BranchHead;
import io.raftoral.workflow.wire.Result;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Forks and joins structured parallel branches.
 *
 * <p>Each branch has its own thread and journal, so an operation's position depends only on its
 * branch and never on thread scheduling. Which branch decides the join does depend on scheduling,
 * so it is recorded as an outcome of the parent branch.
 *
 * <p>The parent continues only after all its branches have ended, including the losers. It
 * considers only branches whose outcomes are all committed; otherwise its decision could survive a
 * failover that loses those outcomes.
 */
final class ForkJoin {
  /** The maximum number of branches in one fork. */
  static final int MAX_BRANCHES = 10_000;

  static final String LOST_RACE_REASON = "another branch was decisive";
  static final String HANDLER_FAILED_REASON = "a signal's handler has failed in the branch above";
  static final int NO_DECIDING_BRANCH = -1;
  static final Result DONE = new Result.Value("null".getBytes(StandardCharsets.UTF_8));

  private final RunContext context;
  private final Incarnation incarnation;

  /** Provides the run's lock, which guards the branches. */
  private final RunHost host;

  ForkJoin(RunContext context, Incarnation incarnation, RunHost host) {
    this.context = context;
    this.incarnation = incarnation;
    this.host = host;
  }

  /**
   * Limits concurrency by starting branches in index order, each once enough others have succeeded.
   * A branch that has started on one node can therefore start on every node that has its journal,
   * and nothing needs to be recorded.
   */
  private final class ConcurrencyLimiter {
    private final List<? extends Task<?>> tasks;
    private final int maxConcurrency;

    // Guarded by the run's lock.

    private int succeeded;

    /**
     * Whether all branches are being cancelled. Those that have not started see the cancellation
     * when they do.
     */
    private boolean limitLifted;

    ConcurrencyLimiter(List<? extends Task<?>> tasks, int atOnce) {
      this.tasks = tasks;
      this.maxConcurrency = atOnce;
    }

    /** Blocks the branch's thread until the branch may start. */
    void awaitStart(Branch branch, int index) {
      if (index >= maxConcurrency) {
        branch.parkUntil(
            () -> limitLifted || index - succeeded < maxConcurrency, RunHead.NEVER, true);
        branch.markProgress();
      }
    }

    /**
     * Lets the next branch start, unless the finished one failed, which is about to cancel them
     * all.
     */
    void onBranchEnded(Task<?> task) {
      try (ShortLock _ = host.hold()) {
        int next = maxConcurrency + succeeded;
        if (!task.failed()) {
          succeeded++;
          if (next < tasks.size()) {
            Task<?> waiting = tasks.get(next);
            waiting.branch.wakeUp();
          }
        }
      }
    }

    /** Lifts the limit for all waiting branches. The caller wakes their threads. */
    void liftLimit() {
      try (ShortLock _ = host.hold()) {
        limitLifted = true;
      }
    }
  }

  /**
   * A forked branch and its result. The result is written by the branch's thread, and read after it
   * has finished.
   */
  private static final class Task<T extends @Nullable Object> {
    private final Branch branch;
    private @Nullable T value;
    private @Nullable Throwable thrown;

    Task(Branch branch) {
      this.branch = branch;
    }

    boolean failed() {
      return thrown != null;
    }
  }

  @SuppressWarnings("NullAway") // a value is null only if T may be
  <T extends @Nullable Object> List<T> all(
      List<? extends Callable<? extends T>> callables, int atOnce) {
    if (atOnce < 1) {
      // The wording is fixed: workflow code may store this message, and replays must reproduce it.
      throw new IllegalArgumentException("at least 1 branch has to run at once, not " + atOnce);
    }
    if (callables.isEmpty()) {
      return List.of();
    }
    if (context.info().cooperative()) {
      return new CooperativeFork<T>(context, Outcome.Join.ALL, callables)
          .run(Math.min(atOnce, MAX_BRANCHES));
    }
    List<Task<T>> tasks = new ArrayList<>();
    int decidedBy = forkAndJoin(Outcome.Join.ALL, callables, tasks, Math.min(atOnce, MAX_BRANCHES));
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
    Task<T> decisive = tasks.get(Math.max(0, decidedBy));
    if (decisive.failed()) {
      throw toUnchecked(decisive.thrown);
    }
    return decisive.value;
  }

  /**
   * Runs the branches, at most {@code atOnce} concurrently, until all have ended. Returns the index
   * of the deciding branch, or {@link #NO_DECIDING_BRANCH} if no single branch decided.
   */
  private <T extends @Nullable Object> int forkAndJoin(
      Outcome.Join join,
      List<? extends Callable<? extends T>> callables,
      List<Task<T>> tasks,
      int atOnce) {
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
    ConcurrencyLimiter limiter = new ConcurrencyLimiter(tasks, atOnce);
    startBranches(parent, emptyBase, callables, tasks, limiter);
    int decidedBy;
    try {
      decidedBy = awaitDecision(() -> decide(join, tasks));
      if (decidedBy != NO_DECIDING_BRANCH) {
        limiter.liftLimit();
        cancelOthers(tasks, tasks.get(decidedBy), LOST_RACE_REASON);
        if (context.signals().canRunHandlers()) {
          awaitDecision(() -> outcomeIfAllFinished(tasks));
        }
      }
    } catch (Incarnation.ThreadDiscarded discarded) {
      throw discarded;
    } catch (Throwable thrown) {
      // A signal handler has failed. Rethrow only after all branches have ended.
      limiter.liftLimit();
      cancelOthers(tasks, null, HANDLER_FAILED_REASON);
      awaitEnd(parent, tasks);
      throw thrown;
    }
    awaitEnd(parent, tasks);
    // If one branch had to succeed and all failed, the parent receives the failure of the first.
    int reportedIndex = join == Outcome.Join.ALL ? decidedBy : Math.max(0, decidedBy);
    if (reportedIndex != NO_DECIDING_BRANCH
        && tasks.get(reportedIndex).branch.scope().wasCancelled()) {
      parent.scope().markCancelDelivered();
    }
    return decidedBy;
  }

  /** Waits for the join decision, handling signals and updates in the meantime. */
  private int awaitDecision(Branch.AwaitedEvent decision) {
    return ((Outcome.Joined) context.waits().await(Operation.AwaitJoin::new, decision)).decidedBy();
  }

  private <T extends @Nullable Object> void startBranches(
      Branch parent,
      long emptyBase,
      List<? extends Callable<? extends T>> callables,
      List<Task<T>> tasks,
      ConcurrencyLimiter limiter) {
    long position = parent.journal().position();
    InheritedVariables inherited = parent.scope().captureInheritedVariables();
    List<BranchPath> paths =
        IntStream.range(0, callables.size())
            .mapToObj(i -> parent.path().child(position, i))
            .toList();
    List<BranchHead> heads = incarnation.prepareForks(paths);
    try (ShortLock _ = host.hold()) {
      for (int i = 0; i < callables.size(); i++) {
        BranchPath path = paths.get(i);
        Task<T> task = new Task<>(incarnation.fork(path, heads.get(i), parent, emptyBase));
        Callable<? extends T> code = callables.get(i);
        int index = i;
        tasks.add(task);
        task.branch.start(
            context.workflowId() + "/" + path.label(),
            () -> {
              limiter.awaitStart(task.branch, index);
              inherited.run(() -> runBranch(task, code));
              limiter.onBranchEnded(task);
            });
      }
    }
  }

  private <T extends @Nullable Object> void runBranch(Task<T> task, Callable<? extends T> code) {
    Result result = DONE;
    try {
      task.value = Interception.runBranch(context, code);
    } catch (Incarnation.ThreadDiscarded discarded) {
      throw discarded;
    } catch (Throwable thrown) {
      host.code().suspension().check(task.branch, thrown);
      task.thrown = thrown;
      result = context.toFailure(thrown);
    }
    recordEnd(task.branch, result);
    task.branch.markFinished();
  }

  private <T extends @Nullable Object> @Nullable Outcome decide(
      Outcome.Join join, List<Task<T>> tasks) {
    boolean all = true;
    try (ShortLock _ = host.hold()) {
      for (int i = 0; i < tasks.size(); i++) {
        Task<T> task = tasks.get(i);
        if (!task.branch.isFinished() || !task.branch.journal().allConfirmed()) {
          all = false;
        } else if (join == Outcome.Join.RACE || task.failed() == (join == Outcome.Join.ALL)) {
          return new Outcome.Joined(i);
        }
      }
    }
    return all ? new Outcome.Joined(NO_DECIDING_BRANCH) : null;
  }

  /** Cancels all unfinished branches except {@code decisive}. */
  private <T extends @Nullable Object> void cancelOthers(
      List<Task<T>> tasks, @Nullable Task<T> decisive, String reason) {
    try (ShortLock _ = host.hold()) {
      for (Task<T> task : tasks) {
        if (!task.branch.isFinished() && task != decisive) {
          task.branch.scope().cancel(reason);
        }
      }
      // Propagate the cancellation to the branches that they have forked.
      incarnation.onCancelRequested();
    }
  }

  private <T extends @Nullable Object> @Nullable Outcome outcomeIfAllFinished(List<Task<T>> tasks) {
    try (ShortLock _ = host.hold()) {
      return areAllFinished(tasks) ? new Outcome.Joined(NO_DECIDING_BRANCH) : null;
    }
  }

  /** The caller must hold the run's lock. */
  private static <T extends @Nullable Object> boolean areAllFinished(List<Task<T>> tasks) {
    return tasks.stream().allMatch(task -> task.branch.isFinished());
  }

  private <T extends @Nullable Object> void awaitEnd(Branch parent, List<Task<T>> tasks) {
    parent.markYield(YieldPoint.Kind.JOIN_END, Set.of());
    parent.parkUntil(() -> areAllFinished(tasks));
    try (ShortLock _ = host.hold()) {
      tasks.forEach(task -> incarnation.removeIfFinished(task.branch));
    }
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
