package io.raftoral.workflow.internal.engine.operation;

import io.raftoral.workflow.BranchFailedException;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.WorkflowCancelledException;
import io.raftoral.workflow.internal.engine.replica.Branch;
import io.raftoral.workflow.internal.engine.replica.BranchCancellation;
import io.raftoral.workflow.internal.engine.replica.BranchSagas;
import io.raftoral.workflow.internal.engine.replica.Operation;
import io.raftoral.workflow.internal.engine.replica.ThreadFork;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.wire.Result;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/**
 * The part of {@code all}, {@code any} and {@code race} that does not depend on the scheduler. A
 * branch <i>decides the join</i> if its result makes the others unnecessary: the first failure for
 * {@code all}, the first success for {@code any}, and the first result for {@code race}. The other
 * branches are then cancelled, and the parent continues only after all of them have ended.
 */
public record ForkJoin(BranchScheduler scheduler) {
  /** The maximum number of branches in one fork. */
  static final int MAX_BRANCHES = 10_000;

  public static final String LOST_RACE_REASON = BranchCancellation.JOIN_REASON;
  public static final String HANDLER_FAILED_REASON =
      "a signal's handler has failed in the branch above";
  public static final int NO_DECIDING_BRANCH = ThreadFork.NO_DECIDING_BRANCH;
  public static final Result DONE = new Result.Value("null".getBytes(StandardCharsets.UTF_8));

  <T extends @Nullable Object> List<T> all(
      List<? extends Callable<? extends T>> branches, int maxConcurrency) {
    if (maxConcurrency < 1) {
      // The wording is fixed: workflow code may store this message, and replays must reproduce it.
      throw new IllegalArgumentException(
          "at least 1 branch has to run at once, not " + maxConcurrency);
    }
    return branches.isEmpty()
        ? List.of()
        : scheduler.<T>fork(Outcome.Join.ALL, branches, Math.min(maxConcurrency, MAX_BRANCHES));
  }

  <T extends @Nullable Object> T firstResult(
      Outcome.Join join, List<? extends Callable<? extends T>> branches) {
    if (branches.isEmpty()) {
      // The wording is fixed: workflow code may store this message, and replays must reproduce it.
      throw new IllegalArgumentException("there is no branch that could be decisive");
    }
    checkBranchCount(branches.size());
    return scheduler.<T>fork(join, branches, MAX_BRANCHES).getFirst();
  }

  public static void checkBranchCount(int count) {
    if (count > MAX_BRANCHES) {
      throw new IllegalArgumentException(
          count
              + " branches are more than the "
              + MAX_BRANCHES
              + " that may be forked at once; start children instead");
    }
  }

  /** Replays or records the end of a branch. */
  public static void recordEnd(Branch branch, Result result) {
    if (branch.journal().replayNext(new Operation.BranchEnd(result)) == null) {
      branch.journal().produce(new Outcome.BranchEnded(result));
    }
  }

  public static RuntimeException toUnchecked(@Nullable Throwable failure) {
    return switch (failure) {
      case WorkflowCancelledException cancelled -> cancelled;
      case RuntimeException thrown -> thrown;
      case Error error -> throw error;
      case null -> new IllegalStateException("a branch that did not fail");
      case Throwable checked -> new BranchFailedException("a branch failed: " + checked, checked);
    };
  }

  /** Warns if the failure of another branch has ended the retries of this branch's step. */
  public static void warnIfRetryAbandoned(Branch branch, Outcome.Join join) {
    BranchSagas.FailedStep step = branch.sagas().failedStep();
    if (join == Outcome.Join.ALL
        && step != null
        && step.cancelled()
        && branch.cancellation().hasObservedCancel(LOST_RACE_REASON)) {
      branch
          .incarnation()
          .warn(
              RunWarning.CODE,
              "step "
                  + step.name()
                  + " was not retried, because a parallel branch failed; if it is cleanup,"
                  + " as in a finally block, complete it by hand and wrap it in Workflow.shielded");
    }
  }
}
