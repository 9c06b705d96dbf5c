package io.raftoral.workflow.internal.engine.operation;

import io.raftoral.workflow.LimitExceededException;
import io.raftoral.workflow.OutcomeUnknownException;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.internal.base.RecordedRule;
import io.raftoral.workflow.internal.engine.replica.Branch;
import io.raftoral.workflow.internal.engine.replica.BranchJournal;
import io.raftoral.workflow.internal.engine.replica.BranchScope;
import io.raftoral.workflow.internal.engine.replica.BranchTurn;
import io.raftoral.workflow.internal.engine.replica.CancelledCodeAborted;
import io.raftoral.workflow.internal.engine.replica.ContinueAsNew;
import io.raftoral.workflow.internal.engine.replica.Ending;
import io.raftoral.workflow.internal.engine.replica.Incarnation;
import io.raftoral.workflow.internal.engine.replica.Operation;
import io.raftoral.workflow.internal.engine.state.model.BranchPath;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.Outcome.InboxEntry;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs each signal or update handler of a cooperative run in a branch of its own, which ends no
 * later than the branch that registered the handler.
 */
public final class HandlerBranches {
  /** The name of the entry after which a run whose code has returned handles its inbox. */
  public static final String REMAINING_MESSAGES = "handle remaining messages";

  private final RunContext context;

  /** Whether the run's result is final, so that exceptions of handlers are only reported. */
  private volatile boolean isDraining;

  HandlerBranches(RunContext context) {
    this.context = context;
  }

  /** Starts a handler, and returns once it waits or has ended. */
  void start(String name, Runnable handler) {
    Branch registeringBranch = context.branch();
    registeringBranch.requireTurn().callHandler(() -> run(registeringBranch, name, handler));
  }

  private void run(Branch registeringBranch, String name, Runnable handler) {
    Branch branch = context.branch();
    try {
      var _ = runCode(Executors.callable(handler, true));
      context.ledger().onHandlerEnded(context.work());
      recordReturn(branch);
    } catch (Incarnation.ThreadDiscarded discarded) {
      throw discarded;
    } catch (Throwable thrown) {
      if (thrown instanceof ContinueAsNew) {
        context.ledger().onHandlerReturned(context.work());
      }
      context.ledger().onHandlerEnded(context.work());
      Ending ending = branch.scope().endingOf(thrown);
      if (ending == Ending.CANCELLED) {
        context.warn(
            RunWarning.UNHANDLED_MESSAGE,
            "the handler of signal "
                + name
                + " was cancelled before it finished; to let handlers finish, await Workflow.handlersFinished() before the run ends; in a cancelled run, shield their steps");
      } else if (onFailure(registeringBranch, name, thrown)) {
        registeringBranch.requireTurn().interruptWait();
      }
      if (ending.isFailure()) {
        recordFailure(branch, registeringBranch.scope(), thrown);
      }
    }
    context.signals().onHandlerEnded(name);
    context.incarnation.handlerGate().onHandlerEnded(branch);
  }

  /**
   * Records a handler's failure. The entry of an edition 1 run may note that the failure ends a
   * wait for a child.
   */
  private void recordFailure(Branch handler, BranchScope registering, Throwable thrown) {
    ForkJoin.recordEnd(handler, context.toFailure(thrown));
    if (handler.journal().lastNotes().getEndsChildWait()) {
      registering.handlerFailures().stepFailureEndsChildWait = true;
    }
  }

  /**
   * Records that a handler has returned, so that a step which is added to it later is not executed
   * for this message. That is normally a note in the latest entry. It takes an entry of its own if
   * the latest one is sent, or if {@link LastTurn} might keep it and run the handler again.
   */
  private void recordReturn(Branch handler) {
    BranchJournal journal = handler.journal();
    if (!context.has(RecordedRule.HANDLER_END_MARKS)
        || journal.isPastHandlerEnd()
        || !context.incarnation.hasMainReturned() && handler.requireTurn().tryNoteHandlerEnd()) {
      return;
    }
    Outcome next = journal.peekNext();
    if (next == null || next instanceof Outcome.BranchEnded) {
      ForkJoin.recordEnd(handler, ForkJoin.DONE);
      handler.incarnation().exemptLastPosition();
    }
  }

  private <T extends @Nullable Object> T runCode(Callable<? extends T> code) throws Exception {
    return Interception.<T>runBranch(
        context,
        () -> {
          T result = CancelledCodeAborted.<T>confine(code);
          context.branch().cancellation().rethrowSwallowedCancel();
          return result;
        });
  }

  /**
   * Deals with an exception that has left a signal handler. It is reported, unless it interrupts
   * the registering branch at once, as in an edition 1 run.
   *
   * @return whether that branch has to rethrow it
   */
  public boolean onFailure(Branch registeringBranch, String signal, Throwable thrown) {
    BranchScope scope = registeringBranch.scope();
    boolean continues = thrown instanceof ContinueAsNew;
    boolean isRethrown =
        !isDraining && (continues || !context.has(RecordedRule.ISOLATED_HANDLER_FAILURES));
    boolean isStep =
        context.has(RecordedRule.DEFERRED_HANDLER_FAILURES)
            && context.scheduler().allowsStepsInHandlers()
            && (context.isStepFailure(thrown)
                || thrown instanceof OutcomeUnknownException
                || thrown instanceof RefusedException);
    if (!isRethrown
        || !continues
            && (isStep
                || scope.handlerFailures().defersHandlerFailures()
                || scope.handlerFailures().hasHandlerFailure(false))) {
      context.warn(
          RunWarning.HANDLER_FAILED,
          "the handler of signal "
              + signal
              + " failed with "
              + thrown.getClass().getName()
              + (isRethrown && isStep
                  ? "; the main code may take further steps before it gets the exception"
                  : "")
              + "; the history has the details");
    }
    if (isRethrown && isStep) {
      scope.handlerFailures().addHandlerStepFailure(thrown);
    } else if (isRethrown) {
      scope.handlerFailures().addHandlerFailure(thrown);
    }
    return isRethrown;
  }

  /** Reports a message that the main code can no longer react to. */
  void warnIfLate(InboxEntry message) {
    if (context.incarnation.hasMainReturned()) {
      context.warn(
          RunWarning.LATE_MESSAGE,
          (message.update() ? "update " : "signal ")
              + message.name()
              + " was handled after the workflow's code had returned, so the result does not reflect it; await Workflow.handlersFinished() before reading what handlers change");
    }
  }

  /** Runs the code of a branch, and then ends the handlers that it has registered. */
  <T extends @Nullable Object> T runAndFinishHandlers(Callable<? extends T> code) throws Exception {
    Branch branch = context.branch();
    T result;
    try {
      result = this.<T>runCode(code);
    } catch (Throwable thrown) {
      Ending ending = branch.scope().endingOf(thrown);
      if (thrown instanceof ContinueAsNew continuation && awaitsHandlersToContinue()) {
        throw finishHandlersBefore(branch, continuation);
      }
      if (ending.cancelsHandlers() && hasOpenHandlers(branch)) {
        if (ending.isFailure()) {
          context.suspension().check(branch, thrown);
        }
        cancelHandlers(branch);
      }
      if (thrown instanceof ContinueAsNew) {
        throwHandlerFailure(branch, true);
      } else if (ending == Ending.FAILED && branch.handlerFailures().hasPendingContinuation()) {
        context.warn(
            RunWarning.UNHANDLED_MESSAGE,
            "a handler had called continueAsNew, but the main code failed first, so no further run was started;"
                + " fix the failure, and restart the run");
      }
      throw thrown;
    }
    boolean isMain = branch.path().equals(BranchPath.MAIN);
    if (isMain) {
      branch.incarnation().markMainReturned();
      branch.incarnation().handlerGate().onNormalCode(branch);
      context.lastTurn().onReturned(branch);
    }
    finishHandlers(branch, isMain);
    throwHandlerFailure(branch, true);
    while (isMain && hasRemainingMessages(branch)) {
      isDraining = true;
      try {
        context.waits().handleMessagesBeforeEnd();
      } catch (LimitExceededException _) {
        // The journal is full. The applier reports the messages that remain.
      }
      finishHandlers(branch, true);
    }
    return result;
  }

  private boolean awaitsHandlersToContinue() {
    return context.has(RecordedRule.CONTINUATIONS_AWAIT_HANDLERS);
  }

  /**
   * Ends the handlers as a return does. Returns the continuation with which the run ends, which is
   * a handler's if one has continued since, because its input is newer.
   */
  private ContinueAsNew finishHandlersBefore(Branch main, ContinueAsNew continuation) {
    ContinueAsNew latest = continuation;
    while (true) {
      if (main.handlerFailures().takeHandlerFailure(true) instanceof ContinueAsNew later) {
        latest = later;
      }
      if (!hasOpenHandlers(main)) {
        return latest;
      }

      BranchTurn turn = main.requireTurn();
      turn.yieldToOthers();
      try {
        if (turn.areChildrenAwaitingConditions()) {
          cancelHandlers(main);
        } else {
          waitForHandlers(turn);
        }
      } catch (ContinueAsNew later) {
        latest = later;
      } catch (LimitExceededException _) {
        // The journal is full, which the next run's is not.
        cancelHandlers(main);
      }
    }
  }

  /** Takes messages only for as long as a handler may be waiting for one. */
  private void waitForHandlers(BranchTurn main) {
    boolean needsMessages = main.hasChildInTimedAwait();
    BooleanSupplier changed =
        () -> main.areChildrenAwaitingConditions() || main.hasChildInTimedAwait() != needsMessages;
    context.incarnation.handlerGate().setHandlerWaiting(needsMessages);
    try {
      context.waits().awaitHandlers(changed);
    } finally {
      context.incarnation.handlerGate().setHandlerWaiting(false);
    }
  }

  /**
   * Ends the handlers of a branch whose code has returned. The run waits for them, except for those
   * that await a condition which its code can no longer fulfil.
   */
  private void finishHandlers(Branch branch, boolean isMain) {
    if (!hasOpenHandlers(branch)) {
      return;
    }
    BranchTurn turn = branch.requireTurn();
    turn.yieldToOthers();
    while (isMain
        && context.has(RecordedRule.AWAITED_HANDLERS)
        && !turn.areChildrenAwaitingConditions()) {
      try {
        context.waits().awaitHandlers(turn::areChildrenAwaitingConditions);
      } catch (ContinueAsNew | LimitExceededException interrupted) {
        if (interrupted instanceof ContinueAsNew continuation && awaitsHandlersToContinue()) {
          throw finishHandlersBefore(branch, continuation);
        }
        cancelHandlers(branch);
        throw interrupted;
      }
      turn.yieldToOthers();
    }
    cancelHandlers(branch);
  }

  /**
   * Replays or decides whether handlers run for messages that are too late for {@link LastTurn}.
   */
  private boolean hasRemainingMessages(Branch main) {
    Set<String> handled = main.scope().handledNames();
    if (!context.has(RecordedRule.END_OF_RUN_MESSAGES) || handled.isEmpty()) {
      return false;
    }
    BranchJournal journal = main.journal();
    Outcome next = journal.peekNext();
    boolean remain =
        next != null
            ? next instanceof Outcome.Computed && next.name().equals(REMAINING_MESSAGES)
            : journal.isLive()
                && context.lastTurn().mayDelayEnd(main)
                && !context.lastTurn().canRedo(main)
                && context.firstUnclaimed(each -> handled.contains(each.name())) != null;
    if (remain && journal.replayNext(new Operation.Compute(REMAINING_MESSAGES)) == null) {
      journal.produce(new Outcome.Computed(REMAINING_MESSAGES, ForkJoin.DONE));
    }
    return remain;
  }

  private static boolean hasOpenHandlers(Branch branch) {
    branch.incarnation().checkAlive();
    BranchTurn turn = branch.turn();
    return turn != null && turn.hasChildren();
  }

  /** The cleanup of the cancelled handlers may start further ones, which are cancelled next. */
  private void cancelHandlers(Branch branch) {
    while (hasOpenHandlers(branch)) {
      BranchTurn turn = branch.requireTurn();
      turn.cancelHandlersExcept(branch);
      context.waits().awaitCancelled(() -> !turn.hasCancelledChildren());
    }
  }

  /** Throws the exception that one of the branch's signal handlers has thrown, if there is one. */
  static void throwHandlerFailure(Branch branch, boolean includingSteps) {
    Throwable failure = branch.handlerFailures().takeHandlerFailure(includingSteps);
    if (failure != null) {
      throw Interception.<RuntimeException>sneakyThrow(failure);
    }
  }
}
