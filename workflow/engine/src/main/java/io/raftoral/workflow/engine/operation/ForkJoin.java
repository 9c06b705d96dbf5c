package io.raftoral.workflow.engine.operation;

import io.raftoral.workflow.BranchFailedException;
import io.raftoral.workflow.WorkflowCancelledException;
import io.raftoral.workflow.base.InheritedVariables;
import io.raftoral.workflow.engine.replica.Branch;
import io.raftoral.workflow.engine.replica.Incarnation;
import io.raftoral.workflow.engine.replica.Operation;
import io.raftoral.workflow.engine.replica.RunHost;
import io.raftoral.workflow.engine.runtime.ShortLock;
import io.raftoral.workflow.engine.state.model.BranchPath;
import io.raftoral.workflow.engine.state.model.Outcome;
import io.raftoral.workflow.engine.state.model.RunHead;
import io.raftoral.workflow.engine.state.model.RunHead.BranchHead;
import io.raftoral.workflow.wire.Result;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Forks and joins structured parallel branches.
 *
 * <p>Each branch has its own thread and journal, so an operation's position depends only on its branch and never on
 * thread scheduling. Which branch decides the join does depend on scheduling, so it is recorded as an outcome of the
 * parent branch.
 *
 * <p>The parent continues only after all its branches have ended, including the losers. It considers only branches
 * whose outcomes are all committed; otherwise its decision could survive a failover that loses those outcomes.
 */
final class ForkJoin {
  /** The maximum number of branches in one fork. */
  static final int MAX_BRANCHES = 10_000;

  private static final String LOST = "another branch was decisive";
  private static final String DESERTED = "a signal's handler has failed in the branch above";
  private static final int TOGETHER = -1;
  private static final Result DONE = new Result.Value("null".getBytes(StandardCharsets.UTF_8));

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
   * Limits concurrency by starting branches in index order, each once enough others have succeeded. A branch that has
   * started on one node can therefore start on every node that has its journal, and nothing needs to be recorded.
   */
  private final class Turns {
    private final List<? extends Task<?>> tasks;
    private final int atOnce;

    // Guarded by the run's lock.

    private int succeeded;

    /** Whether all branches are being cancelled. Those that have not started see the cancellation when they do. */
    private boolean over;

    Turns(List<? extends Task<?>> tasks, int atOnce) {
      this.tasks = tasks;
      this.atOnce = atOnce;
    }

    /** Blocks the branch's thread until the branch may start. */
    void await(Branch branch, int index) {
      if (index >= atOnce) {
        branch.until(() -> over || index - succeeded < atOnce, RunHead.NEVER, true);
        branch.moves();
      }
    }

    /** Lets the next branch start, unless the finished one failed, which is about to cancel them all. */
    void ended(Task<?> task) {
      try (ShortLock _ = host.hold()) {
        int next = atOnce + succeeded;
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
    void over() {
      try (ShortLock _ = host.hold()) {
        over = true;
      }
    }
  }

  /** A forked branch and its result. The result is written by the branch's thread, and read after it has finished. */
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
  <T extends @Nullable Object> List<T> all(List<? extends Callable<? extends T>> codes, int atOnce) {
    if (atOnce < 1) {
      throw new IllegalArgumentException("at least 1 branch has to run at once, not " + atOnce);
    }
    if (codes.isEmpty()) {
      return List.of();
    }
    List<Task<T>> tasks = new ArrayList<>();
    int decidedBy = join(Outcome.Join.ALL, codes, tasks, Math.min(atOnce, MAX_BRANCHES));
    if (decidedBy != TOGETHER) {
      throw rethrown(tasks.get(decidedBy));
    }
    List<T> values = new ArrayList<>();
    for (Task<T> task : tasks) {
      values.add(task.value);
    }
    return values;
  }

  @SuppressWarnings("NullAway") // a value is null only if T may be
  <T extends @Nullable Object> T one(Outcome.Join join, List<? extends Callable<? extends T>> codes) {
    if (codes.isEmpty()) {
      throw new IllegalArgumentException("there is no branch that could be decisive");
    }
    List<Task<T>> tasks = new ArrayList<>();
    int decidedBy = join(join, codes, tasks, MAX_BRANCHES);
    Task<T> decisive = tasks.get(Math.max(0, decidedBy));
    if (decisive.failed()) {
      throw rethrown(decisive);
    }
    return decisive.value;
  }

  /**
   * Runs the branches, at most {@code atOnce} concurrently, until all have ended. Returns the index of the deciding
   * branch, or {@link #TOGETHER} if no single branch decided.
   */
  private <T extends @Nullable Object> int join(
      Outcome.Join join, List<? extends Callable<? extends T>> codes, List<Task<T>> tasks, int atOnce) {
    int count = codes.size();
    if (count > MAX_BRANCHES) {
      throw new IllegalArgumentException(
          count + " branches are more than the " + MAX_BRANCHES + " that may be forked at once; start children instead");
    }
    Branch parent = context.branch();
    boolean[] forkedHere = {false};
    parent.perform(
        new Operation.Fork(join, count),
        () -> {
          forkedHere[0] = true;
          return new Outcome.Forked(join, count);
        });
    // If the fork is not in the journal yet, a branch's first outcome continues the parent's outcomes.
    long emptyBase = forkedHere[0] ? -1 : 0;
    Turns turns = new Turns(tasks, atOnce);
    start(parent, emptyBase, codes, tasks, turns);
    int decidedBy;
    try {
      decidedBy = joined(() -> decide(join, tasks));
      if (decidedBy != TOGETHER) {
        turns.over();
        release(tasks, tasks.get(decidedBy), LOST);
        if (context.signals().handles()) {
          joined(() -> allEnded(tasks));
        }
      }
    } catch (Incarnation.ThreadDiscarded discarded) {
      throw discarded;
    } catch (Throwable thrown) {
      // A signal handler has failed. Rethrow only after all branches have ended.
      turns.over();
      release(tasks, null, DESERTED);
      awaitEnd(parent, tasks);
      throw thrown;
    }
    awaitEnd(parent, tasks);
    // If one branch had to succeed and all failed, the parent receives the failure of the first.
    int told = join == Outcome.Join.ALL ? decidedBy : Math.max(0, decidedBy);
    if (told != TOGETHER && tasks.get(told).branch.scope().wasCancelled()) {
      parent.scope().cancelDelivered();
    }
    return decidedBy;
  }

  /** Waits for the join decision, handling signals and updates in the meantime. */
  private int joined(Branch.Waiting decision) {
    return ((Outcome.Joined) context.waits().await(Operation.Joining::new, decision)).decidedBy();
  }

  private <T extends @Nullable Object> void start(
      Branch parent, long emptyBase, List<? extends Callable<? extends T>> codes, List<Task<T>> tasks, Turns turns) {
    long position = parent.journal().position();
    InheritedVariables inherited = parent.scope().inherited();
    List<BranchPath> paths = IntStream.range(0, codes.size()).mapToObj(i -> parent.path().child(position, i)).toList();
    List<BranchHead> heads = incarnation.expect(paths);
    try (ShortLock _ = host.hold()) {
      for (int i = 0; i < codes.size(); i++) {
        BranchPath path = paths.get(i);
        Task<T> task = new Task<>(incarnation.fork(path, heads.get(i), parent, emptyBase));
        Callable<? extends T> code = codes.get(i);
        int index = i;
        tasks.add(task);
        task.branch.start(
            context.workflowId() + "/" + path.label(),
            () -> {
              turns.await(task.branch, index);
              inherited.run(() -> run(task, code));
              turns.ended(task);
            });
      }
    }
  }

  private <T extends @Nullable Object> void run(Task<T> task, Callable<? extends T> code) {
    Result result = DONE;
    try {
      task.value = Interception.run(context, code);
    } catch (Incarnation.ThreadDiscarded discarded) {
      throw discarded;
    } catch (Throwable thrown) {
      task.thrown = thrown;
      result = context.failure(thrown);
    }
    if (task.branch.journal().take(new Operation.BranchEnd(result)) == null) {
      task.branch.journal().produce(new Outcome.BranchEnded(result));
    }
    task.branch.ended();
  }

  private <T extends @Nullable Object> @Nullable Outcome decide(Outcome.Join join, List<Task<T>> tasks) {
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
    return all ? new Outcome.Joined(TOGETHER) : null;
  }

  /** Cancels all unfinished branches except {@code decisive}. */
  private <T extends @Nullable Object> void release(
      List<Task<T>> tasks, @Nullable Task<T> decisive, String reason) {
    try (ShortLock _ = host.hold()) {
      for (Task<T> task : tasks) {
        if (!task.branch.isFinished() && task != decisive) {
          task.branch.scope().cancel(reason);
        }
      }
      // Propagate the cancellation to the branches that they have forked.
      incarnation.cancelRequested();
    }
  }

  private <T extends @Nullable Object> @Nullable Outcome allEnded(List<Task<T>> tasks) {
    try (ShortLock _ = host.hold()) {
      return areOver(tasks) ? new Outcome.Joined(TOGETHER) : null;
    }
  }

  /** The caller must hold the run's lock. */
  private static <T extends @Nullable Object> boolean areOver(List<Task<T>> tasks) {
    return tasks.stream().allMatch(task -> task.branch.isFinished());
  }

  private <T extends @Nullable Object> void awaitEnd(Branch parent, List<Task<T>> tasks) {
    parent.until(() -> areOver(tasks));
    try (ShortLock _ = host.hold()) {
      tasks.forEach(task -> incarnation.forget(task.branch));
    }
  }

  private static RuntimeException rethrown(Task<?> task) {
    return switch (task.thrown) {
      case WorkflowCancelledException cancelled -> cancelled;
      case RuntimeException thrown -> thrown;
      case Error error -> throw error;
      case null -> new IllegalStateException("a branch that did not fail");
      case Throwable checked -> new BranchFailedException("a branch failed: " + checked, checked);
    };
  }
}
