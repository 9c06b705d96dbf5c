package io.raftoral.workflow.internal.engine.operation;

import io.raftoral.proto.v1.WorkflowProto.StepAction;
import io.raftoral.proto.v1.WorkflowProto.StepDecision;
import io.raftoral.proto.v1.WorkflowProto.SuppliedResult;
import io.raftoral.workflow.ReplicatedVar;
import io.raftoral.workflow.internal.base.RecordedRule;
import io.raftoral.workflow.internal.engine.replica.Branch;
import io.raftoral.workflow.internal.engine.replica.BranchTurn;
import io.raftoral.workflow.internal.engine.replica.HandlerGate;
import io.raftoral.workflow.internal.engine.replica.InboxIndex;
import io.raftoral.workflow.internal.engine.replica.Operation;
import io.raftoral.workflow.internal.engine.replica.UpdateHold;
import io.raftoral.workflow.internal.engine.state.model.BranchPath;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.Outcome.InboxEntry;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import java.lang.reflect.Type;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Implements the waits of workflow code: for a timer, a condition, a signal, a child, other
 * branches, or an effect's retry. During any wait, signals and updates that have a handler are
 * handled in arrival order.
 */
public final class BranchWaits {
  /** The deadline of a wait without a timer. */
  static final long NO_TIMER = RunHead.NEVER;

  private final RunContext context;
  private final SignalDispatcher dispatcher;

  /** Whether a cooperative branch has received a signal since the main branch last resumed. */
  private volatile boolean receivedByBranch;

  BranchWaits(RunContext context, SignalDispatcher dispatcher) {
    this.context = context;
    this.dispatcher = dispatcher;
  }

  /**
   * Creates the operation for a wait, from the names of the signals that may arrive during it and
   * its start time.
   */
  @FunctionalInterface
  public interface OperationFactory {
    Operation create(Set<String> signals, long sinceMs);
  }

  /**
   * Waits until {@code condition} is true or the deadline passes. Returns whether the condition is
   * true.
   */
  boolean await(Operation.Purpose purpose, BooleanSupplier condition, long deadlineMs) {
    Outcome waitOutcome =
        await(
            timedWait(purpose, "", deadlineMs, null),
            "",
            Void.class,
            new Timer(deadlineMs),
            condition);
    Branch branch = context.branch();
    if (purpose == Operation.Purpose.CONDITION
        && branch.turn() != null
        && branch.sagas().hasCompensations()
        && context.has(RecordedRule.CANCELLED_SAGA_CONDITIONS)) {
      // The cancellation of another branch may have fulfilled the condition.
      branch.cancellation().throwIfDeliveredElsewhere();
    }
    return waitOutcome == null || condition.getAsBoolean();
  }

  /** Waits for a signal until the deadline, or forever if that is {@link #NO_TIMER}. */
  @Nullable Outcome awaitSignal(String signal, Type type, long deadlineMs) {
    context.lastTurn().onAcceptingMessages(context.branch());
    return await(
        timedWait(Operation.Purpose.SIGNAL, signal, deadlineMs, null),
        signal,
        type,
        new Timer(deadlineMs),
        () -> false);
  }

  /**
   * Waits for the backoff whose timer was just set. Returns the outcome that ends it.
   *
   * @param toResult checks a result that an operator offers, and returns its journal form
   */
  Outcome.TimerFired awaitRetry(
      String effect,
      Operation.FailedAttempts failedAttempts,
      long deadlineMs,
      String resultType,
      UnaryOperator<SuppliedResult> toResult) {
    Branch branch = context.branch();
    String journal = context.info().cooperative() ? "" : branch.path().label();
    long position = branch.journal().position();
    Timer backoff =
        new Timer(deadlineMs) {
          @Override
          public @Nullable Outcome poll() {
            for (StepDecision decision :
                branch.incarnation().host().requests().steps().getDecisionsList().reversed()) {
              if ((decision.getEffect().isEmpty() || decision.getEffect().equals(effect))
                  && decision.getLimitsList().stream()
                      .anyMatch(limit ->
                          limit.getJournal().equals(journal) && position <= limit.getPosition())) {
                return new Outcome.TimerFired(
                    context.services().clock().nowMs(), decision.getAction());
              }
            }
            SuppliedResult supplied =
                context
                    .services()
                    .resultOffers()
                    .poll(
                        context.info().run(),
                        branch.path(),
                        effect,
                        position,
                        resultType,
                        toResult);
            return supplied == null
                ? super.poll()
                : new Outcome.TimerFired(
                    context.services().clock().nowMs(), StepAction.STEP_ACTION_COMPLETE, supplied);
          }
        };
    return (Outcome.TimerFired)
        await(timedWait(Operation.Purpose.RETRY, effect, deadlineMs, failedAttempts), backoff);
  }

  /** Handles the messages in the inbox, which precede a due timer. A cancellation stays pending. */
  public void handlePendingMessages() {
    Branch.AwaitedEvent due =
        new Branch.AwaitedEvent() {
          @Override
          public Outcome poll() {
            return new Outcome.TimerFired(context.services().clock().nowMs());
          }

          @Override
          public boolean defersCancel() {
            return true;
          }
        };
    var _ =
        handleMessagesUntil(
            timedWait(Operation.Purpose.TIMER, "", 0, null),
            "",
            Void.class,
            due,
            () -> false,
            null,
            false);
  }

  /** Handles the inbox of a run that is about to end, and delays further messages. */
  void handleMessagesBeforeEnd() {
    Branch main = context.branch();
    if (main.journal().isLive()) {
      main.incarnation().host().holdMessages();
    }
    context.incarnation.handlerGate().onNormalCode(main);
    handlePendingMessages();
  }

  /**
   * Handles the messages that have overtaken the run's end, if the journal notes that here; see
   * {@link LastTurn}. Returns whether it does.
   */
  boolean handleOvertakingMessages(Branch branch) {
    boolean overtaken = isOvertaken(branch);
    while (isOvertaken(branch)) {
      branch.journal().clearMessagesFirst();
      handleMessagesBeforeEnd();
    }
    return overtaken;
  }

  private static boolean isOvertaken(Branch branch) {
    return branch.journal().areMessagesFirst() && branch.path().equals(BranchPath.MAIN);
  }

  /** Waits for the handlers of a run whose code has ended. They receive any cancellation. */
  void awaitHandlers(BooleanSupplier finished) {
    Branch main = context.branch();
    context.lastTurn().onYield(main);
    var _ =
        handleMessagesUntil(
            Operation.AwaitJoin::new, "", Void.class, () -> null, finished, finished, false);
  }

  private static OperationFactory timedWait(
      Operation.Purpose purpose,
      String name,
      long deadlineMs,
      Operation.@Nullable FailedAttempts failedAttempts) {
    return (signals, sinceMs) ->
        new Operation.Wait(
            purpose, name, signals, new Operation.Span(sinceMs, deadlineMs), failedAttempts);
  }

  /** Fires at a deadline on the group's clock, or never. */
  private class Timer implements Branch.AwaitedEvent {
    private final long deadlineMs;

    Timer(long deadlineMs) {
      this.deadlineMs = deadlineMs;
    }

    @Override
    public @Nullable Outcome poll() {
      long nowMs = context.services().clock().nowMs();
      return nowMs >= deadlineMs ? new Outcome.TimerFired(nowMs) : null;
    }

    @Override
    public long deadlineMs() {
      return deadlineMs;
    }
  }

  /** Waits for an arbitrary event and returns its outcome. */
  public Outcome await(OperationFactory factory, Branch.AwaitedEvent event) {
    return Objects.requireNonNull(await(factory, "", Void.class, event, () -> false));
  }

  /**
   * Waits for an event, and handles signals and updates in arrival order meanwhile.
   *
   * @param factory creates the operation
   * @param signal the name of a signal that also ends the wait, or empty
   * @param type the type that this signal's payload will be decoded as
   * @param done ends the wait if true; evaluated initially and after each handler
   * @return the outcome that ended the wait, or null if the condition did
   */
  private @Nullable Outcome await(
      OperationFactory factory,
      String signal,
      Type type,
      Branch.AwaitedEvent event,
      BooleanSupplier done) {
    context.startMessages().beforeOperation();
    while (!done.getAsBoolean()) {
      Branch branch = context.branch();
      context.recordDeferredCheckpoint();
      context.startMessages().onYield();
      // An effect's own thread must not touch the scheduler.
      branch.scope().checkNotNested();
      Operation.Purpose purpose = null;
      if (factory.create(Set.of(), 0) instanceof Operation.Wait wait) {
        branch.cancellation().refuseIfCancelled(wait);
        purpose = wait.purpose();
      }
      boolean isCondition = purpose == Operation.Purpose.CONDITION;
      // A condition may consume what it waits for, so it must not be evaluated before the
      // overtaking messages.
      BooleanSupplier ends = isCondition ? () -> isOvertaken(branch) || done.getAsBoolean() : done;
      context.lastTurn().onYield(branch);
      HandlerGate gate = context.incarnation.handlerGate();
      boolean isCleanupWait = purpose != null && gate.beginWait(branch, purpose);
      UpdateHold hold = context.incarnation.updateHold();
      boolean needsUpdates = purpose != null && hold.beginWait(branch.scope(), purpose);
      Outcome outcome;
      try {
        outcome =
            handleMessagesUntil(
                factory,
                signal,
                type,
                event,
                ends,
                isCondition ? ends : null,
                isCondition
                    || purpose == Operation.Purpose.TIMER
                    || purpose == Operation.Purpose.SIGNAL);
      } finally {
        if (purpose != null) {
          context.lastTurn().onWaitEnded(branch);
        }
        if (isCleanupWait) {
          gate.endCleanupWait();
        }
        if (needsUpdates) {
          hold.endMessageWait(branch.scope());
        }
      }
      BranchTurn turn = branch.turn();
      if (context.info().cooperative()
          && (purpose == Operation.Purpose.TIMER || purpose == Operation.Purpose.CHILD)) {
        long dueMs = Math.min(turn == null ? NO_TIMER : turn.dueMs(), event.deadlineMs());
        context.lastTurn().onEvent(branch, dueMs);
      } else if (outcome instanceof Outcome.TimerFired
          && purpose != Operation.Purpose.RETRY
          && dispatcher.hasOnlyBacklog(event.deadlineMs(), signal)) {
        context.lastTurn().keepOrder(branch);
      }

      boolean byCondition = isCondition && outcome == null;
      boolean overtaken = handleOvertakingMessages(branch);
      if (resumesForSignal(branch, outcome)) {
        context.lastTurn().onReceived(branch);
      } else {
        context.lastTurn().onResumed(branch);
      }

      if (!(overtaken && byCondition)) {
        return outcome;
      }
    }
    return null;
  }

  /** Whether a wait has received a signal, itself or through the branches that it joins. */
  private boolean resumesForSignal(Branch branch, @Nullable Outcome outcome) {
    boolean own = outcome instanceof Outcome.Received;
    if (branch.turn() == null || branch.scope().belongsToHandler()) {
      return own;
    }

    boolean received = own || receivedByBranch;
    receivedByBranch = received && !branch.path().equals(BranchPath.MAIN);
    return received;
  }

  /**
   * Implements a wait whose {@code done} is false now.
   *
   * @param watched the condition for the scheduler to evaluate, or null
   * @param throwsFailedSteps whether a handler's failed step may end the wait
   */
  private @Nullable Outcome handleMessagesUntil(
      OperationFactory factory,
      String signal,
      Type type,
      Branch.AwaitedEvent event,
      BooleanSupplier done,
      @Nullable BooleanSupplier watched,
      boolean throwsFailedSteps) {
    Branch branch = context.branch();
    BranchTurn turn = branch.turn();
    long sinceMs = branch.journal().operationStartMs();
    if (turn != null) {
      turn.forgetDueEvent();
    }

    try {
      boolean evaluated = true;
      while (true) {
        HandlerBranches.throwHandlerFailure(
            branch,
            throwsFailedSteps
                || branch.handlerFailures().stepFailureEndsChildWait
                    && !event.awaitedChildId().isEmpty());
        reportMutations(branch);
        Set<String> signals = context.incarnation.handlerGate().acceptedBy(branch);
        if (!signal.isEmpty()) {
          signals = new TreeSet<>(signals);
          signals.add(signal);
        }
        Operation operation = factory.create(signals, sinceMs);
        if (turn != null && evaluated && watched != null) {
          turn.watch(watched);
        }
        Outcome outcome = branch.await(operation, new SignalOrEvent(signals, signal, type, event));
        if (outcome instanceof Outcome.Received received
            && !received.entry().name().equals(signal)) {
          dispatcher.handle(received);
        } else if (outcome != null || branch.requireTurn().isConditionMet()) {
          // Repeating a wait behind a closed gate would not handle a message either.
          if (outcome instanceof Outcome.TimerFired
              && !(signal.isEmpty() && context.incarnation.handlerGate().isClosedFor(branch))) {
            context.lastTurn().onNoMessage(branch, signal);
          }
          return outcome;
        }
        // After a cooperative handler, the scheduler decides when the condition is evaluated.
        evaluated =
            (turn == null || outcome == null)
                && !branch.handlerFailures().hasHandlerFailure(throwsFailedSteps);
        if (evaluated && done.getAsBoolean()) {
          return null;
        }
      }
    } finally {
      if (turn != null) {
        turn.unwatch();
        turn.resumeAfterWait();
      }
    }
  }

  private void reportMutations(Branch branch) {
    if (context.services().listener() instanceof MutationListener listener) {
      for (ReplicatedVar<?> variable : branch.scope().declaredVariables()) {
        if (((Variable<?>) variable).wasChangedInPlace()) {
          listener.changedInPlace(context.workflowType(), variable.name());
        }
      }
    }
  }

  /**
   * Waits until the branches of a {@link CooperativeFork} have ended. The last branch to end
   * interrupts the wait.
   */
  void awaitBranches(BooleanSupplier ended) {
    var _ = await(Operation.AwaitJoin::new, "", Void.class, () -> null, ended);
  }

  /**
   * Waits for cancelled cooperative branches. Messages stay in the inbox unless those need them.
   */
  void awaitCancelled(BooleanSupplier ended) {
    Branch branch = context.branch();
    BranchTurn turn = branch.requireTurn();
    long sinceMs = branch.journal().operationStartMs();
    while (!ended.getAsBoolean()) {
      boolean accepts = needsMessages(branch);
      Set<String> signals = accepts ? branch.scope().handledNames() : Set.of();
      turn.watch(() -> ended.getAsBoolean() || needsMessages(branch) != accepts);
      Outcome outcome =
          branch.await(
              new Operation.AwaitJoin(signals, sinceMs),
              new SignalOrEvent(signals, "", Void.class, () -> null));
      if (outcome instanceof Outcome.Received received) {
        dispatcher.handle(received);
      }
    }
    turn.unwatch();
    turn.resume();
  }

  /** Whether the cleanup of a branch's cancelled descendants may be waiting for a handler. */
  private boolean needsMessages(Branch branch) {
    if (branch.limit().isJournalFull()) {
      return false;
    }
    return context.has(RecordedRule.MESSAGES_FOR_WAITING_CLEANUP)
        ? context.incarnation.handlerGate().isCleanupWaiting()
        : context.has(RecordedRule.MESSAGES_FOR_STUCK_CLEANUP)
            && branch.requireTurn().areChildrenStuck();
  }

  /** Waits for a signal or another event, whichever comes first. */
  private final class SignalOrEvent implements Branch.AwaitedEvent {
    private final Set<String> signals;
    private final String signal;
    private final Type type;
    private final Branch.AwaitedEvent other;

    SignalOrEvent(Set<String> signals, String signal, Type type, Branch.AwaitedEvent other) {
      this.signals = signals;
      this.signal = signal;
      this.type = type;
      this.other = other;
    }

    @Override
    public @Nullable Outcome poll() {
      HandlerGate gate = context.incarnation.handlerGate();
      if (gate.isClosedFor(context.branch())) {
        InboxEntry held =
            context.firstUnclaimed(context.branch().scope().handledNames(), _ -> true);
        gate.setHeldMessage(held == null ? null : held.name());
      }
      InboxEntry entry = nextSignal();
      Outcome eventOutcome = entry == null || context.info().cooperative() ? other.poll() : null;
      if (eventOutcome != null) {
        entry = entry == null ? storedSignalBefore(eventOutcome) : entry;
        if (entry != null && context.info().cooperative() && !precedes(entry, eventOutcome)) {
          return eventOutcome;
        }
      }
      return entry == null
          ? eventOutcome
          : dispatcher.receivedOutcome(
              entry, entry.name().equals(signal) ? type : dispatcher.handlerArgumentType(entry));
    }

    private boolean precedes(InboxEntry message, Outcome event) {
      BranchTurn turn = context.branch().turn();
      long dueMs = turn == null ? other.deadlineMs() : turn.onEventDue(event);
      return context.incarnation.host().precedes(message.sequence(), message.arrivedMs(), dueMs);
    }

    @Override
    public @Nullable Outcome pollBeforeCommit() {
      Outcome earlyOutcome = other.pollBeforeCommit();
      return earlyOutcome == null
              || nextSignal() != null
              || storedSignalBefore(earlyOutcome) != null
          ? null
          : earlyOutcome;
    }

    private @Nullable InboxEntry nextSignal() {
      return signals.isEmpty() ? null : context.firstUnclaimed(signals, this::accepts);
    }

    /**
     * Returns a signal that may have to be handled before a child's end, or null. A child's end is
     * read from the store, which may hold signals of the same batch that the run has not been
     * notified of yet.
     */
    private @Nullable InboxEntry storedSignalBefore(Outcome eventOutcome) {
      return eventOutcome instanceof Outcome.ChildEnded && !signals.isEmpty()
          ? context.firstUnclaimedInStore(this::accepts)
          : null;
    }

    private boolean accepts(InboxIndex.Header message) {
      if (!message.name().equals(signal)) {
        return signals.contains(message.name());
      }
      BranchTurn turn = context.branch().turn();
      return !message.update() && (turn == null || turn.mayReceive(signal));
    }

    @Override
    public long deadlineMs() {
      return other.deadlineMs();
    }

    @Override
    public boolean defersCancel() {
      return other.defersCancel();
    }

    @Override
    public String awaitedChildId() {
      return other.awaitedChildId();
    }

    @Override
    public @Nullable Type signalType(String name) {
      return name.equals(signal) ? type : null;
    }
  }
}
