package io.raftoral.workflow.internal.engine.replica;

import io.raftoral.workflow.internal.base.InheritedVariables;
import io.raftoral.workflow.internal.engine.runtime.ShortLock;
import io.raftoral.workflow.internal.engine.state.model.BranchPath;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The branches of one fork under the {@code THREADS} scheduler, each with its own thread and
 * journal.
 *
 * <p>Concurrency is limited by starting branches in index order, each once enough others have
 * succeeded. A branch that has started on one node can therefore start on every node that has its
 * journal, and nothing needs to be recorded.
 */
public final class ThreadFork {
  /** The decision of a join that no single branch has decided. */
  public static final int NO_DECIDING_BRANCH = -1;

  private final Branch parent;
  private final Incarnation incarnation;
  private final RunHost host;
  private final int maxConcurrency;

  @GuardedByRun private final List<Branch> branches = new ArrayList<>();
  @GuardedByRun private final BitSet failedIndexes = new BitSet();
  @GuardedByRun private int successCount;

  /**
   * Whether all branches are being cancelled. The concurrency limit then no longer applies, so that
   * waiting branches start and see the cancellation.
   */
  @GuardedByRun private boolean limitLifted;

  public ThreadFork(Branch parent, int maxConcurrency) {
    this.parent = parent;
    this.maxConcurrency = maxConcurrency;
    incarnation = parent.incarnation();
    host = incarnation.host();
  }

  /**
   * Starts the branches of the fork at the parent's current position.
   *
   * @param emptyBase see {@link JournalWriter}
   * @param body runs the branch with an index, and returns whether it has succeeded
   */
  public void start(int count, long emptyBase, IntPredicate body) {
    long position = parent.journal().position();
    InheritedVariables inherited = parent.scope().captureInheritedVariables();
    List<BranchPath> paths =
        IntStream.range(0, count).mapToObj(i -> parent.path().child(position, i)).toList();
    List<RunHead.BranchHead> heads = incarnation.prepareForks(paths);
    try (ShortLock _ = host.hold()) {
      for (int i = 0; i < count; i++) {
        int index = i;
        Branch branch = incarnation.fork(paths.get(i), heads.get(i), parent, emptyBase);
        branches.add(branch);
        branch.start(
            host.info().workflowId() + "/" + branch.path().label(),
            () -> inherited.run(() -> run(branch, index, body)));
      }
    }
  }

  private void run(Branch branch, int index, IntPredicate body) {
    if (index >= maxConcurrency) {
      branch.parkUntil(
          () -> limitLifted || index - successCount < maxConcurrency, RunHead.NEVER, true);
      branch.markProgress();
    }
    boolean success = body.test(index);
    try (ShortLock _ = host.hold()) {
      failedIndexes.set(index, !success);
      // A failure is about to cancel all branches.
      int next = success ? maxConcurrency + successCount++ : branches.size();
      if (next < branches.size()) {
        branches.get(next).wakeUp();
      }
      branch.markFinished();
    }
  }

  /**
   * Returns the join's outcome, or null if it is undecided. Considers only branches whose outcomes
   * are all committed; otherwise the decision could survive a failover that loses those outcomes.
   */
  public @Nullable Outcome decide(Outcome.Join join) {
    boolean allCommitted = true;
    try (ShortLock _ = host.hold()) {
      for (int i = 0; i < branches.size(); i++) {
        Branch branch = branches.get(i);
        if (!branch.isFinished() || !branch.journal().allConfirmed()) {
          allCommitted = false;
        } else if (join == Outcome.Join.RACE
            || failedIndexes.get(i) == (join == Outcome.Join.ALL)) {
          return new Outcome.Joined(i);
        }
      }
    }
    return allCommitted ? new Outcome.Joined(NO_DECIDING_BRANCH) : null;
  }

  /** Cancels all unfinished branches except the deciding one. */
  public void cancelOthers(int decidedBy, String reason) {
    try (ShortLock _ = host.hold()) {
      limitLifted = true;
      for (int i = 0; i < branches.size(); i++) {
        if (i != decidedBy && !branches.get(i).isFinished()) {
          branches.get(i).cancellation().cancel(reason);
        }
      }
      // Propagate the cancellation to the branches that they have forked.
      incarnation.onCancelRequested();
    }
  }

  public boolean areAllFinished() {
    try (ShortLock _ = host.hold()) {
      return branches.stream().allMatch(Branch::isFinished);
    }
  }

  /** Waits until all branches have ended, and removes them. */
  public void awaitEnd() {
    parent.markYield(YieldPoint.Kind.JOIN_END, Set.of());
    parent.parkUntil(this::areAllFinished);
    try (ShortLock _ = host.hold()) {
      branches.forEach(incarnation::removeIfFinished);
    }
  }
}
