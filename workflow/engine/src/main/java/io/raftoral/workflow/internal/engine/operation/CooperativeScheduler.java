package io.raftoral.workflow.internal.engine.operation;

import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.internal.base.RecordedRule;
import io.raftoral.workflow.internal.engine.replica.Branch;
import io.raftoral.workflow.internal.engine.replica.BranchTurn;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The {@code COOPERATIVE} scheduler: branches and handlers take turns and share one journal. A
 * branch has no {@link BranchTurn} until the run forks or registers a handler.
 */
record CooperativeScheduler(RunContext context) implements BranchScheduler {
  private static final String INBOX_CHECK = "handlers finished";

  @Override
  public <T extends @Nullable Object> List<T> fork(
      Outcome.Join join, List<? extends Callable<? extends T>> branches, int maxConcurrency) {
    return new CooperativeFork<T>(context, join, branches).run(maxConcurrency);
  }

  @Override
  public void prepareForHandlers() {
    context.branch().enableTurns();
  }

  @Override
  public void startHandler(String name, Runnable handler) {
    context.handlers().start(name, handler);
  }

  @Override
  public boolean handlersFinished() {
    Branch branch = context.branch();
    BranchTurn turn = branch.turn();
    if (turn != null && !turn.areOtherHandlersFinished()) {
      return false;
    }
    if (!context.has(RecordedRule.INBOX_CHECKS)
        || branch.journal().isPastHandlerEnd()
        || branch.scope().isNested()
        || context.incarnation.handlerGate().isClosedFor(branch)) {
      return true;
    }
    Outcome next = branch.journal().peekNext();
    if (next == null ? branch.limit().isJournalFull() : !next.name().equals(INBOX_CHECK)) {
      // The journal is full, or a deployment has added this call.
      return true;
    }
    // Replicas see different inboxes, so the answer is recorded.

    boolean finished =
        context.<Boolean>compute(
            INBOX_CHECK,
            Boolean.class,
            () -> context.firstUnclaimed(each -> branch.scope().isHandled(each.name())) == null);
    branch.incarnation().exemptLastPosition();
    if (finished) {
      context.lastTurn().onNoMessage(branch, "");
    }
    return finished;
  }

  @Override
  public <T extends @Nullable Object> T callEffect(Delivery delivery, Supplier<T> attempts) {
    BranchTurn turn = context.branch().turn();
    return turn == null ? attempts.get() : turn.callEffect(attempts);
  }

  @Override
  public boolean sharesState() {
    return true;
  }

  @Override
  public boolean allowsStepsInHandlers() {
    return true;
  }
}
