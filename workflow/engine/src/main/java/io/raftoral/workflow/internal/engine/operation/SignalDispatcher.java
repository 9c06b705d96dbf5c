package io.raftoral.workflow.internal.engine.operation;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.analysis.Initialization;
import io.raftoral.workflow.internal.base.RecordedRule;
import io.raftoral.workflow.internal.engine.cluster.WorkflowTypes;
import io.raftoral.workflow.internal.engine.replica.Branch;
import io.raftoral.workflow.internal.engine.replica.BranchScope;
import io.raftoral.workflow.internal.engine.replica.BranchTurn;
import io.raftoral.workflow.internal.engine.replica.ContinueAsNew;
import io.raftoral.workflow.internal.engine.replica.InboxIndex;
import io.raftoral.workflow.internal.engine.replica.Incarnation;
import io.raftoral.workflow.internal.engine.replica.Operation;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.Outcome.InboxEntry;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.payload.TypedValue;
import io.raftoral.workflow.internal.payload.ValueReference;
import io.raftoral.workflow.internal.support.SignalTypes;
import io.raftoral.workflow.internal.wire.CompletionToken;
import io.raftoral.workflow.internal.wire.Result;
import java.lang.reflect.Type;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Delivers signals and updates to workflow code.
 *
 * <p>Messages wait in the run's inbox in arrival order. A branch takes one when it waits or polls,
 * and records that as an outcome, so every replica takes the same message at the same position.
 * Handlers run at these points too, whatever the branch is waiting for: in a cooperative run in a
 * branch of their own, otherwise on the waiting branch's thread. Their assignments follow in the
 * journal.
 */
public final class SignalDispatcher {
  private static final Logger LOG = QueuedLog.of(SignalDispatcher.class);

  private final RunContext context;

  /** The latest message that a handler has accepted; or null. */
  private volatile @Nullable Handled newestHandled;

  /** When a handler last ended, by its name. Confined to the holder of the turn. */
  private Map<String, Long> lastFinishedMs = Map.of();

  private record Handled(long sequence, String name) {}

  SignalDispatcher(RunContext context) {
    this.context = context;
  }

  @SuppressWarnings("unchecked") // the argument is decoded as this type
  <T extends @Nullable Object> void onSignal(String signal, Type type, Consumer<T> handler) {
    registerHandler(
        signal,
        new BranchScope.Handler(
            false,
            type,
            Void.class,
            argument -> {},
            argument -> {
              handler.accept((T) argument);
              return null;
            }));
    seenMessages().recordSignal(signal, type);
  }

  @SuppressWarnings({"unchecked", "NullAway"}) // the types match the handler; null only if A may be
  <A extends @Nullable Object, R extends @Nullable Object> void onUpdate(
      String update, Type argument, Type result, Consumer<A> validator, Function<A, R> handler) {
    registerHandler(
        update,
        new BranchScope.Handler(
            true,
            argument,
            result,
            value -> validator.accept((A) value),
            value -> handler.apply((A) value)));
    seenMessages().recordUpdate(update, argument);
  }

  WorkflowTypes.SeenMessages seenMessages() {
    return context.services().capabilities().types().seenMessages(context.info());
  }

  private void registerHandler(String name, BranchScope.Handler handler) {
    RunContext.checkName("signal", name);
    BranchScope scope = context.branch().scope();
    if (scope.isHandled(name)) {
      throw new IllegalArgumentException(
          "signal or update "
              + name
              + " of "
              + context.info().workflowId()
              + " has a handler already");
    }
    context.scheduler().prepareForHandlers();
    context.lastTurn().onAcceptingMessages(context.branch());
    scope.registerHandler(name, handler);
    if (context.workflowObject() == null) {
      context.startMessages().decide();
    }
    context.startMessages().onStep(Initialization.End.REGISTRATION, name);
  }

  /** Calls the handler of a received signal or update. Returns when it has ended or waits. */
  void handle(Outcome.Received received) {
    InboxEntry entry = received.entry();
    if (!received.decodeError().isEmpty()) {
      BranchTurn turn = context.branch().turn();
      if (turn != null && context.has(RecordedRule.CONDITIONS_AFTER_IGNORED_MESSAGES)) {
        turn.onMessageIgnored();
      }
      return;
    }
    // A restarted run numbers its messages from the start again.
    boolean tracksOrder = !context.branch().journal().isLastCopied();
    context.scheduler().startHandler(entry.name(), () -> runHandler(entry, tracksOrder));
  }

  void onHandlerEnded(String name) {
    lastFinishedMs = lastFinishedMs.isEmpty() ? new HashMap<>() : lastFinishedMs;
    lastFinishedMs.put(name, context.branch().journal().operationStartMs());
  }

  private void runHandler(InboxEntry entry, boolean tracksOrder) {
    BranchScope scope = context.branch().scope();
    BranchScope.Handler handler = scope.handler(entry.name());
    if (handler == null) {
      throw new IllegalStateException("no handler is registered for " + entry.name());
    }
    Result result;
    TypedValue returned = null;
    boolean isAnswered = entry.update();
    // A signal with the name of an update must not bypass the validator.
    boolean isValidated =
        entry.update() || handler.update() && context.has(RecordedRule.VALIDATED_SIGNALS);
    scope.runningHandler = entry.name();
    scope.answersUpdate = entry.update() && scope.isHandler();
    try {
      Object argument = deliver(entry, handler.argument());
      Result.Failure rejection =
          isValidated
              ? UpdateValidation.rejection(
                  context, entry.requestId(), () -> handler.validator().accept(argument))
              : null;
      if (rejection != null) {
        result = rejection;
        isAnswered = true;
        if (!entry.update()) {
          context.warn(
              RunWarning.UNHANDLED_MESSAGE,
              "signal "
                  + entry.name()
                  + " was rejected by the validator of the update with that name; send it as an update to get the error");
        }
      } else {
        context.handlers().warnIfLate(entry);
        if (tracksOrder) {
          newestHandled = new Handled(entry.sequence(), entry.name());
        }
        Object handlerResult = handler.code().apply(argument);
        if (!scope.cancellation().hasObservedCancel()) {
          context.ledger().onHandlerReturned(context.work());
        }
        // Also if the handler has caught its cancellation, because it may have changed fields
        // since.
        context.incarnation.handlerGate().onHandlerFinished(entry.name());

        returned = new TypedValue(context.payloads(), handler.result(), handlerResult);
        result =
            context.encodeResult(
                context.checkedPayloads(),
                "the answer to update " + entry.name(),
                handler.result(),
                handlerResult);
        if (result instanceof Result.Failure encodingFailure
            && context.has(RecordedRule.MESSAGE_PAYLOAD_ERRORS)) {
          // Must not be mistaken for a rejection: the handler's changes remain.
          String message = encodingFailure.message() + "; the update was carried out";
          result =
              new Result.Failure(
                  encodingFailure.type(),
                  message,
                  encodingFailure.supertypes(),
                  encodingFailure.origin());
        }
      }
    } catch (Incarnation.ThreadDiscarded discarded) {
      throw discarded;
    } catch (PayloadException malformed) {
      // Client input must not fail the run. In the first format, neither does a value that the
      // handler produces.
      if (!entry.update() && context.has(RecordedRule.MESSAGE_PAYLOAD_ERRORS)) {
        throw malformed;
      }
      result = context.toFailure(malformed);
    } catch (Throwable thrown) {
      if (!entry.update()) {
        context.suspension().checkHandler(context.branch(), thrown);
        throw thrown;
      }
      result =
          thrown instanceof ContinueAsNew ? refusedContinuation(thrown) : context.toFailure(thrown);
    } finally {
      scope.runningHandler = null;
    }
    if (isAnswered) {
      Result answer = result;
      context
          .branch()
          .perform(
              new Operation.UpdateResponse(entry.requestId(), answer, returned),
              () -> {
                if (answer instanceof Result.Failure failure) {
                  context
                      .services()
                      .logRejection(
                          "update " + entry.name() + " of " + context.info().workflowId(), failure);
                }
                return new Outcome.Answered(entry.requestId(), answer);
              });
    }
  }

  /**
   * Returns the outcome of taking a signal or update from the inbox. Client input must not fail the
   * run, so a signal that cannot be decoded is consumed and ignored. The active replica records the
   * error, so that all replicas agree and operators can find it. A signal that another build has
   * validated stays in the inbox, and blocks the replica.
   *
   * @param type the type to which the value will be decoded
   */
  Outcome.Received receivedOutcome(InboxEntry entry, Type type) {
    if (!entry.update()) {
      try {
        var _ = decode(entry, type, entry.strict() && !entry.validated());
      } catch (PayloadException malformed) {
        if (entry.validated() && (isDeclared(entry.name()) || mayBeFromAnotherBuild())) {
          throw new UnreadableHistory(
                  context, "the pending signal " + entry.name(), malformed.getMessage())
              .block();
        }
        LOG.warn(
            "signal {} of {} is ignored: {}",
            entry.name(),
            context.info().workflowId(),
            context.services().redact(malformed).getMessage());
        if (context.has(RecordedRule.MESSAGE_PAYLOAD_ERRORS)) {
          return new Outcome.Received(entry, Result.Failure.of(malformed).message());
        }
      } catch (Incarnation.ThreadDiscarded discarded) {
        throw discarded;
      } catch (Throwable failed) {
        // Thrown by the value's own code. It fails the run on every replica when the value is
        // delivered.
        return new Outcome.Received(entry);
      }
    }
    return new Outcome.Received(entry);
  }

  /**
   * Whether the workflow class declares the signal. Such a signal has one type, so only another
   * build can have validated an unreadable value. This holds even if the type is in a library that
   * fingerprints omit.
   */
  private boolean isDeclared(String signal) {
    RunInfo run = context.info();
    WorkflowType<?, ?> type =
        context.services().capabilities().types().find(run.type(), run.version());
    return type != null
        && type.code() instanceof SignalTypes signalTypes
        && signalTypes.signalType(signal) != null;
  }

  /**
   * Whether another build may have validated the run's signals. If not, a validated signal is
   * unreadable only if the code receives its name with several types.
   */
  private boolean mayBeFromAnotherBuild() {
    RunInfo run = context.info();
    return !run.lineage().isStart()
        || !context
            .services()
            .capabilities()
            .deployments()
            .wasWrittenByThisCode(run, run.startedMs());
  }

  /** Returns the argument type of the entry's handler, or {@code Object} if it has none. */
  Type handlerArgumentType(InboxEntry entry) {
    BranchScope.Handler handler = context.branch().scope().handler(entry.name());
    return handler == null ? Object.class : handler.argument();
  }

  /** Decodes a value for the workflow's code, which may keep it. */
  @Nullable Object deliver(InboxEntry entry, Type type) {
    BranchScope scope = context.branch().scope();
    // With the THREADS scheduler, a handler borrows the scope of unrelated code.
    if (scope.runningHandler == null || scope.isHandler()) {
      scope.lastRequestId = entry.requestId();
    }
    context.branch().incarnation().chargeJsonBytes(ValueReference.sizeOf(entry.value()));
    if (entry.update() || !context.has(RecordedRule.MESSAGE_PAYLOAD_ERRORS)) {
      // The journal does not say whether the writer could decode these.
      return decode(entry, type, entry.strict());
    }
    try {
      return decode(entry, type, false);
    } catch (PayloadException unreadable) {
      throw new UnreadableHistory(
              context, "the received signal " + entry.name(), unreadable.getMessage())
          .block();
    }
  }

  private @Nullable Object decode(InboxEntry entry, Type type, boolean strict) {
    String what = "the value of signal " + entry.name();
    byte[] json = context.decrypt(what, entry.value());
    if (strict) {
      context.payloads().checkFields(what, type, json);
    }
    Object value = context.decoder().decode(what, type, json);
    new StoredValues(context).checkMessage(entry, type, value, json);
    return value;
  }

  /** Keeps the failure's type, which replicas compare with the answers of earlier releases. */
  private Result.Failure refusedContinuation(Throwable continuation) {
    Result.Failure failure = context.toFailure(continuation);
    return new Result.Failure(
        failure.type(),
        "an update cannot continue as new, so the current run stays open with the update's changes; set a field, and continue as new in the entry method",
        failure.supertypes());
  }

  /** Returns whether handlers may run while the current branch waits. */
  public boolean canRunHandlers() {
    BranchScope scope = context.branch().scope();
    return scope.runningHandler == null && !scope.handledNames().isEmpty();
  }

  /**
   * Claims the oldest message with one of these names. Returns null if there is none or another
   * branch was faster. In a cooperative run, the branch holds the {@linkplain BranchTurn turn}
   * after a successful claim.
   */
  @Nullable InboxEntry claimNext(Set<String> signals) {
    InboxEntry entry = context.firstUnclaimed(signals, _ -> true);
    if (entry == null) {
      return null;
    }
    Branch branch = context.branch();
    BranchTurn turn = branch.turn();
    boolean claimed =
        turn == null
            ? branch.incarnation().inbox().tryClaim(entry)
            : !branch.journal().isNextPositionReserved() && turn.tryAcquireFor(entry);
    return claimed ? entry : null;
  }

  @SuppressWarnings({
    "unchecked",
    "NullAway",
    "TypeParameterUnusedInFormals"
  }) // read as T; null only if T may be
  <T extends @Nullable Object> T receive(String signal, Type type) {
    return (T) awaitValue(signal, type, BranchWaits.NO_TIMER).map(Value::value).orElse(null);
  }

  @SuppressWarnings("unchecked") // the value was read as this type
  <T> Optional<T> receive(String signal, Type type, long deadlineMs) {
    Optional<Value> signalValue = awaitValue(signal, type, deadlineMs);
    return signalValue.isEmpty()
        ? Optional.empty()
        : Optional.ofNullable((T) signalValue.get().value());
  }

  /** Wraps a signal value, which may be null. */
  private record Value(@Nullable Object value) {}

  private Optional<Value> awaitValue(String signal, Type type, long deadlineMs) {
    checkReceivable(signal);
    seenMessages().recordSignal(signal, type);
    while (true) {
      Outcome outcome = context.waits().awaitSignal(signal, type, deadlineMs);
      if (!(outcome instanceof Outcome.Received received)) {
        return Optional.empty();
      }
      Optional<Value> value = read(received, type);
      if (value.isPresent()) {
        return value;
      }
    }
  }

  /**
   * Decodes a received signal. Returns empty if it is unreadable; the run then continues as if it
   * had not arrived.
   */
  private Optional<Value> read(Outcome.Received received, Type type) {
    if (!received.decodeError().isEmpty()) {
      return Optional.empty();
    }
    warnIfOvertaken(received.entry());
    try {
      return Optional.of(new Value(deliver(received.entry(), type)));
    } catch (PayloadException malformed) {
      // Already reported when the signal was taken from the inbox.
      return Optional.empty();
    }
  }

  /**
   * Whether messages are pending, and all are of a kind whose handlers have already run past a
   * timeout without ending its wait. A steady stream of them could postpone it forever.
   */
  boolean hasOnlyBacklog(long deadlineMs, String awaitedSignal) {
    Predicate<InboxIndex.Header> isBacklog =
        message -> lastFinishedMs.getOrDefault(message.name(), 0L) > deadlineMs;
    BranchScope scope = context.branch().scope();
    return lastFinishedMs.values().stream().anyMatch(timeMs -> timeMs > deadlineMs)
        && context.firstUnclaimed(isBacklog) != null
        && context.firstUnclaimed(message ->
            (scope.isHandled(message.name()) || message.name().equals(awaitedSignal))
                && !isBacklog.test(message))
            == null;
  }

  /** Called at a continuation, because the next run cannot tell what this one has handled. */
  void warnIfPassingOnOvertaken() {
    InboxEntry signal =
        newestHandled == null
            ? null
            : context.firstUnclaimedInStore(
                waiting -> !waiting.update() && !CompletionToken.isResponse(waiting.name()));
    if (signal != null) {
      warnIfOvertaken(signal);
    }
  }

  /** The handler of a later message may have changed what the signal refers to. */
  private void warnIfOvertaken(InboxEntry signal) {
    Handled handled = newestHandled;
    if (handled != null && handled.sequence() > signal.sequence()) {
      context.warn(
          RunWarning.CODE,
          "the later message \""
              + handled.name()
              + "\" was handled while the signal \""
              + signal.name()
              + "\" waited for receive or poll; check the result. To keep their order, handle that signal in a handler, and await what it sets");
    }
  }

  @SuppressWarnings("unchecked") // the value was read as this type
  <T> Optional<T> poll(String signal, Type type) {
    checkReceivable(signal);
    seenMessages().recordSignal(signal, type);
    context.lastTurn().onAcceptingMessages(context.branch());
    while (true) {
      Outcome outcome =
          context.branch().perform(new Operation.Poll(signal), () -> pollInbox(signal, type));
      if (!(outcome instanceof Outcome.Received received)) {
        context.lastTurn().onEmptyPoll(context.branch(), signal);
        return Optional.empty();
      }
      Optional<Value> value = read(received, type);
      if (value.isPresent()) {
        return Optional.ofNullable((T) value.get().value());
      }
    }
  }

  private Outcome pollInbox(String signal, Type type) {
    while (true) {
      InboxEntry entry = context.firstUnclaimed(Set.of(signal), waiting -> !waiting.update());
      if (entry == null || context.lastTurn().isTooLate(context.branch(), entry)) {
        return new Outcome.NothingReceived(signal);
      }
      if (context.branch().incarnation().inbox().tryClaim(entry)) {
        return receivedOutcome(entry, type);
      }
    }
  }

  private void checkReceivable(String signal) {
    RunContext.checkName("signal", signal);
    if (context.branch().scope().isHandled(signal)) {
      throw new IllegalStateException(
          "signal "
              + signal
              + " of "
              + context.info().workflowId()
              + " has a handler; it cannot be received as well");
    }
  }
}
