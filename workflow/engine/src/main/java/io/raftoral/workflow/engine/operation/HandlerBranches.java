package io.raftoral.workflow.engine.operation;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.workflow.WorkflowCancelledException;
import io.raftoral.workflow.engine.replica.Branch;
import io.raftoral.workflow.engine.replica.BranchTurn;
import io.raftoral.workflow.engine.replica.ContinueAsNew;
import io.raftoral.workflow.engine.replica.Incarnation;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Runs each signal or update handler of a cooperative run in a branch of its own, which ends no
 * later than the branch that registered the handler.
 */
record HandlerBranches(RunContext context) {
  private static final Logger LOG = QueuedLog.of(HandlerBranches.class);

  /** Starts a handler, and returns once it waits or has ended. */
  void start(String name, Runnable handler) {
    Branch registeringBranch = context.branch();
    registeringBranch.requireTurn().callHandler(() -> run(registeringBranch, name, handler));
  }

  /**
   * Runs a handler in its branch. If a signal handler throws, the branch that registered it
   * rethrows the exception from its current wait.
   */
  private void run(Branch registeringBranch, String name, Runnable handler) {
    Branch branch = context.branch();
    try {
      var _ = Interception.runBranch(context, Executors.callable(handler, true));
    } catch (Incarnation.ThreadDiscarded discarded) {
      throw discarded;
    } catch (Throwable thrown) {
      if (!(thrown instanceof ContinueAsNew)) {
        ForkJoin.recordEnd(branch, context.toFailure(thrown));
      }
      if (!(thrown instanceof WorkflowCancelledException && branch.scope().wasCancelled())) {
        registeringBranch.scope().addHandlerFailure(thrown);
        registeringBranch.requireTurn().interruptWait();
      } else if (branch.journal().isLive()) {
        LOG.warn(
            "the handler of signal {} in {} was cancelled before it finished; to let handlers finish, await Workflow.handlersFinished() before the run ends",
            name,
            context.workflowId());
      }
    }
  }

  /** Runs the code of a branch, and then ends the handlers that it has registered. */
  <T extends @Nullable Object> T runAndFinishHandlers(Callable<? extends T> code) throws Exception {
    Branch branch = context.branch();
    T result;
    try {
      result = Interception.<T>runBranch(context, code);
    } catch (Incarnation.ThreadDiscarded discarded) {
      throw discarded;
    } catch (ContinueAsNew continuation) {
      // The next run's input is final, so a handler that continued now would lose its changes.
      cancelHandlers(branch);
      throwHandlerFailure(branch);
      throw continuation;
    } catch (Throwable thrown) {
      if (hasOpenHandlers(branch)) {
        context.suspension().check(branch, thrown);
        cancelHandlers(branch);
      }
      throw thrown;
    }
    if (hasOpenHandlers(branch)) {
      branch.requireTurn().yieldToOthers();
      cancelHandlers(branch);
    }
    throwHandlerFailure(branch);
    return result;
  }

  private static boolean hasOpenHandlers(Branch branch) {
    branch.incarnation().checkAlive();
    BranchTurn turn = branch.turn();
    return turn != null && turn.hasChildren();
  }

  private void cancelHandlers(Branch branch) {
    if (hasOpenHandlers(branch)) {
      branch.requireTurn().cancelChildren("the workflow code ended while the handler was waiting");
      context.waits().awaitWithoutHandlers(() -> !hasOpenHandlers(branch));
    }
  }

  /** Throws the exception that one of the branch's signal handlers has thrown, if there is one. */
  static void throwHandlerFailure(Branch branch) {
    Throwable failure = branch.scope().takeHandlerFailure();
    if (failure != null) {
      throw Interception.<RuntimeException>sneakyThrow(failure);
    }
  }
}
