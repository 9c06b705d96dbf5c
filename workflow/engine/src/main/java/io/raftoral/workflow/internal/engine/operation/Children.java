package io.raftoral.workflow.internal.engine.operation;

import io.raftoral.proto.v1.WorkflowProto.EntryNotes;
import io.raftoral.workflow.ChildWorkflow;
import io.raftoral.workflow.LimitExceededException;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.WorkflowCancelledException;
import io.raftoral.workflow.WorkflowFailedException;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.base.RecordedRule;
import io.raftoral.workflow.internal.engine.cluster.ClusterCapabilities;
import io.raftoral.workflow.internal.engine.replica.Branch;
import io.raftoral.workflow.internal.engine.replica.BranchCancellation;
import io.raftoral.workflow.internal.engine.replica.BranchSagas;
import io.raftoral.workflow.internal.engine.replica.Cause;
import io.raftoral.workflow.internal.engine.replica.ChildWork.ChildEnd;
import io.raftoral.workflow.internal.engine.replica.ContinueAsNew;
import io.raftoral.workflow.internal.engine.replica.Operation;
import io.raftoral.workflow.internal.engine.state.model.BranchPath;
import io.raftoral.workflow.internal.engine.state.model.ChildPolicy;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.Outcome.ChildStart;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import io.raftoral.workflow.internal.payload.TypedValue;
import io.raftoral.workflow.internal.wire.Result;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import org.jspecify.annotations.Nullable;

/** Starts and awaits child workflows for one incarnation of the parent run. */
final class Children {
  /**
   * A refused start is recorded as a failure, with a code such as this one in its list of
   * supertypes.
   */
  private static final String ID_IN_USE = RefusedException.Code.ID_IN_USE.name();

  private static final String UNAVAILABLE = RefusedException.Code.UNAVAILABLE.name();

  /** Marks a start that is repeated once the previous child with that ID has ended. */
  private static final String POSTPONED = "POSTPONED";

  private static final String STOPPED_REASON = "the branch that started this child was cancelled";

  private static final long MIN_ROLLOUT_PAUSE_MS = 20;
  private static final long MAX_ROLLOUT_PAUSE_MS = 1_000;

  /** Ending a child takes two journal positions, which the journal limit does not count. */
  private static final int MAX_ENDED_BY_SAGA = 10_000;

  private final RunContext context;

  /**
   * Children started by this incarnation that may not be applied yet, oldest first. Guarded by
   * itself.
   */
  private final LinkedHashMap<String, ChildStart> unappliedStarts = new LinkedHashMap<>();

  /** The children whose wait was ended by a handler's cancellation or continuation. */
  private final Set<String> givenUpByHandlers = ConcurrentHashMap.newKeySet();

  /** The IDs that a restarted run has used, including in its copied entries; otherwise empty. */
  private final Set<String> usedSinceRestart = ConcurrentHashMap.newKeySet();

  /**
   * The children with the default policy that each branch has started and not awaited, in order.
   * Only the branch that holds the turn changes a set.
   */
  private final Map<BranchPath, Set<String>> openByBranch = new ConcurrentHashMap<>();

  /**
   * The unawaited children of a cleanup, whose recorded policy does not show that it is a default.
   */
  private final Set<String> openInCleanup = new ConcurrentSkipListSet<>();

  /**
   * The unawaited children of a stored run of an older edition. The applier cancels them at the
   * run's end, but does not warn such a run.
   */
  private final Set<String> openInOlderRun = new ConcurrentSkipListSet<>();

  /** The children with the default policy whose end the code has not received. */
  private final Map<String, Unawaited> unawaited = new ConcurrentHashMap<>();

  private enum Unawaited {
    RUNNING,
    CANCELLED,
    /** Started by shielded code inside its saga, which lets it finish. */
    SHIELDED
  }

  Children(RunContext context) {
    this.context = context;
  }

  <I, O extends @Nullable Object> ChildWorkflow<O> start(
      WorkflowType<I, O> type,
      String id,
      I input,
      ChildPolicy onClose,
      @Nullable QueueEntry queue) {
    RunInfo.checkId(id);
    if (queue != null && !queue.deduplicationKey().isEmpty()) {
      // The wording is fixed: workflow code may store this message, and replays must reproduce it.
      throw new IllegalArgumentException(
          "child \""
              + id
              + "\" has a deduplication key, which only runs can have that a client starts");
    }
    String what = "the input of child " + id;
    byte[] json = context.checkedPayloads().encodeStable(what, type.inputType(), input);
    if (context.checkPayloadSize(what, json) instanceof Result.Failure tooLarge) {
      throw RunContext.toException(what, tooLarge);
    }
    TypedValue typedInput = new TypedValue(context.payloads(), type.inputType(), input);
    ChildStart start =
        new ChildStart(
            id, type.name(), type.version(), json, RunInfo.Origin.NO_DEADLINE, onClose, queue);
    Outcome outcome =
        context
            .branch()
            .perform(
                new Operation.StartChild(start, typedInput), () -> decideStart(start, typedInput));
    if (outcome instanceof Outcome.ChildEnded refused
        && refused.result() instanceof Result.Failure refusal) {
      if (refusal.isA(POSTPONED)) {
        var _ = awaitEnd(id, RunHead.NEVER);
        return start(type, id, input, onClose, queue);
      }
      if (refusal.isA(ID_IN_USE)) {
        context.warn(RunWarning.CHILD_NOT_STARTED, refusal.message());
      }
      throw new RefusedException(
          refusal.isA(ID_IN_USE)
              ? RefusedException.Code.ID_IN_USE
              : refusal.isA(UNAVAILABLE)
                  ? RefusedException.Code.UNAVAILABLE
                  : RefusedException.Code.UNKNOWN_TYPE,
          refusal.message());
    }
    if (context.info().lineage().wasRestarted()) {
      usedSinceRestart.add(id);
    }
    if (context.has(RecordedRule.LOSERS_CANCEL_CHILDREN)
        && !context.branch().path().equals(BranchPath.MAIN)
        && outcome instanceof Outcome.ChildStarted started
        && isEndedByJoin(started.start())) {
      openOf(context.branch().path()).add(id);
    }
    if (outcome instanceof Outcome.ChildStarted started) {
      track(started.start(), onClose.isCancelledWithParent());
    }
    return handleFor(id, type.resultType());
  }

  private void track(ChildStart recorded, boolean hasDefaultPolicy) {
    String id = recorded.workflowId();
    BranchSagas sagas = context.branch().sagas();
    if (isEndedBySaga(recorded)) {
      unawaited.put(id, sagas.isShieldedInSaga() ? Unawaited.SHIELDED : Unawaited.RUNNING);
    }
    boolean followsParent = hasDefaultPolicy || isEndedBySaga(recorded);
    if (followsParent) {
      sagas.addChild(id);
    }
    context.ledger().onChildStarted(sagas.work(), id, followsParent);
    // A compensation has a warning of its own.
    if (!hasDefaultPolicy || sagas.isPartOfCompensation()) {
      return;
    }
    if (recorded.onParentClose() == ChildPolicy.REQUEST_CANCEL) {
      openInCleanup.add(id);
    } else if (recorded.onParentClose() == ChildPolicy.CANCEL_WITH_PARENT_OR_AT_END
        && !context.has(RecordedRule.UNAWAITED_CHILD_WARNINGS)) {
      openInOlderRun.add(id);
    }
  }

  /**
   * Follows the recorded policy, because a deployment may change the requested one. In shielded
   * code, the default is recorded as {@code REQUEST_CANCEL}.
   */
  private boolean isEndedBySaga(ChildStart recorded) {
    return context.has(RecordedRule.SAGAS_END_CHILDREN)
        && (recorded.onParentClose().isCancelledWithParent()
            || recorded.onParentClose() == ChildPolicy.REQUEST_CANCEL
                && context.branch().cancellation().isShielded());
  }

  /** A shield around a join does not protect its branches from each other. */
  private boolean isEndedByJoin(ChildStart recorded) {
    BranchCancellation cancellation = context.branch().cancellation();
    return recorded.onParentClose() == ChildPolicy.CANCEL_WITH_PARENT_OR_AT_END
        || context.has(RecordedRule.RACES_END_CHILDREN)
            && recorded.onParentClose() == ChildPolicy.REQUEST_CANCEL
            && cancellation.isShielded()
            && !cancellation.hasOwnShield();
  }

  /** Reports the children whose results the code has not received when the run ends. */
  void onRunEnded(boolean succeeds) {
    warnIfOpen(
        openInCleanup,
        " of its cleanup; await the child's result, or start it with ParentClosePolicy.ABANDON");
    if (succeeds && context.incarnation.host().requests().cancelReason() == null) {
      warnIfOpen(
          openInOlderRun,
          "; await the child's result, or start it with a ParentClosePolicy:"
              + " ABANDON lets it finish, and REQUEST_CANCEL cancels it without this warning");
    }
    // Such a child may complete before this end is applied, which then finds nothing to report.
    givenUpByHandlers.stream()
        .filter(id -> unawaited.containsKey(id) && context.ledger().children().isOpen(id))
        .min(Comparator.naturalOrder())
        .ifPresent(id ->
            context.warn(
                RunWarning.CHILD_CANCELLED,
                "the wait for child \""
                    + id
                    + "\" was cancelled, and the run ended before the child; check whether its work must be undone."
                    + " Await it with saga.step, and pass its compensation"));
    boolean wereAllCancelled = context.wasCancelled();
    unawaited.entrySet().stream()
        .filter(child ->
            isUnreceived(
                child.getKey(), wereAllCancelled || child.getValue() == Unawaited.CANCELLED))
        .map(Map.Entry::getKey)
        .sorted()
        .forEach(id -> context.ledger().onChildLeft(context.work(), id, Cause.UNRECEIVED));
  }

  private boolean isUnreceived(String id, boolean wasCancelled) {
    boolean wasGivenUp = givenUpByHandlers.contains(id);
    if (!wasCancelled && !wasGivenUp) {
      return false;
    }
    ChildEnd end = context.ledger().children().endOf(id);
    return end == ChildEnd.IGNORED_CANCEL || wasGivenUp && end == ChildEnd.NOT_CANCELLED;
  }

  private void warnIfOpen(Set<String> ids, String advice) {
    ids.stream()
        .filter(context.ledger().children()::isOpen)
        .findFirst()
        .ifPresent(id ->
            context.warn(
                RunWarning.CHILD_CANCELLED,
                "the end of this run cancelled the open child \"" + id + "\"" + advice));
  }

  private Set<String> openOf(BranchPath branch) {
    return openByBranch.computeIfAbsent(branch, _ -> new LinkedHashSet<>());
  }

  /**
   * Passes the open children of the current branch, which is ending, to its parent. A parent that
   * has shielded the fork does not cancel them.
   */
  void passOpenTo(Branch parent) {
    Set<String> open = openByBranch.remove(context.branch().path());
    if (open != null
        && !parent.path().equals(BranchPath.MAIN)
        && !(context.has(RecordedRule.RACES_END_CHILDREN)
            && parent.cancellation().hasOwnShield())) {
      openOf(parent.path()).addAll(open);
    }
  }

  /** Cancels the open children of the current branch, because another has decided the join. */
  void cancelOpen() {
    BranchPath branch = context.branch().path();
    Set<String> open =
        context.has(RecordedRule.RACES_END_CHILDREN)
            ? openByBranch.get(branch)
            : openByBranch.remove(branch);
    boolean isLost =
        context.has(RecordedRule.SAGAS_RESOLVE_DOUBT)
            && context.branch().cancellation().hasLostRaceInSaga()
            && !context.branch().sagas().hasUndo();
    for (String id : open == null ? List.<String>of() : List.copyOf(open)) {
      if (!context.has(RecordedRule.RACES_END_CHILDREN)
          || unawaited.getOrDefault(id, Unawaited.CANCELLED) != Unawaited.CANCELLED) {
        tryCancel(id, isLost ? BranchCancellation.LOST_CHILD_REASON : STOPPED_REASON);
        warnIfInCleanup(id);
      }
    }
  }

  private void warnIfInCleanup(String id) {
    BranchSagas sagas = context.branch().sagas();
    if (context.has(RecordedRule.RACES_END_CHILDREN)
        && context.branch().cancellation().isShielded()
        && (sagas.isPartOfCompensation() || context.incarnation.wasCutShort())
        && context.ledger().children().isOpen(id)) {
      context.warn(
          RunWarning.COMPENSATION_INCOMPLETE,
          "cleanup cancelled its child \""
              + id
              + "\", because another branch ended first; check whether that child's work is still needed");
    }
  }

  /**
   * Waits for the children that {@link #cancelOpen} has cancelled in the loser of a race, whose
   * code has ended. Returns whether there were any.
   */
  boolean awaitLost() {
    Set<String> open = openByBranch.remove(context.branch().path());
    if (open == null || open.isEmpty()) {
      return false;
    }
    context.branch().scope().removeHandlers();
    try {
      for (String id : context.branch().sagas().runWithShield(() -> end(open, true))) {
        context.ledger().onChildLeft(context.work(), id, Cause.LOST_RACE);
      }
    } catch (LimitExceededException _) {
      // The journal is full, so the children that are still open are reported.
    }
    StateReader reader = context.services().reader();
    for (String id : open) {
      RunInfo child = reader.info(id);
      if (child == null ? unawaited.containsKey(id) : reader.isOpen(id, child.run())) {
        context.ledger().onChildLeft(context.work(), id, Cause.OPEN_CHILD);
      }
    }
    return true;
  }

  /**
   * Cancels those of these children that may be open, and waits until they have ended.
   *
   * @param isRace whether their branch has lost a race, which does not wait indefinitely
   * @return the children that completed nevertheless; only for warnings
   */
  List<String> end(Collection<String> ids, boolean isRace) {
    List<String> open =
        ids.stream().filter(unawaited::containsKey).limit(MAX_ENDED_BY_SAGA).toList();
    for (String id : open) {
      if (unawaited.get(id) == Unawaited.RUNNING) {
        tryCancel(id, "the saga that started this child is compensating");
        context.incarnation.exemptLastPosition();
      }
    }
    // Replay follows the recorded outcomes, so replicas need not agree on this time.
    long untilMs =
        ChildWait.waitEndMs(context, context.branch().journal().operationStartMs(), isRace);
    List<String> completed = new ArrayList<>();
    for (String id : open) {
      boolean isCancelled = unawaited.get(id) != Unawaited.SHIELDED;
      Outcome end = awaitEnd(id, untilMs);
      context.incarnation.exemptLastPosition();
      if (!(end instanceof Outcome.ChildEnded ended)) {
        if (!context.has(RecordedRule.UNLIMITED_CLEANUP)) {
          // In a stored run, an enclosing saga or race does not wait again.
          open.forEach(unawaited::remove);
        }
        break;
      }
      if (isCancelled
          && ended.result() instanceof Result.Value
          && context.ledger().children().endOf(id) != ChildEnd.NOTHING_LEFT) {
        completed.add(id);
      }
    }
    return completed;
  }

  private void tryCancel(String id, String reason) {
    try {
      cancel(id, reason);
    } catch (RefusedException | LimitExceededException _) {
      // The child is gone, or the journal is full. The end of this run cancels what is left.
    }
  }

  private void cancel(String id, String reason) {
    senderTo(id).cancel(reason);
    unawaited.replace(id, Unawaited.CANCELLED);
    openInOlderRun.remove(id);
  }

  private MessageSender senderTo(String id) {
    return new MessageSender(context, id, context.info()::isParentOf);
  }

  /** Returns the child's end, or the timer's outcome if {@code untilMs} comes first. */
  private Outcome awaitEnd(String id, long untilMs) {
    Outcome outcome =
        context
            .waits()
            .await(
                (signals, sinceMs) ->
                    new Operation.Wait(
                        Operation.Purpose.CHILD,
                        id,
                        signals,
                        new Operation.Span(sinceMs, untilMs),
                        null),
                new ChildWait(context, id, untilMs));
    if (outcome instanceof Outcome.ChildEnded) {
      unawaited.remove(id);
    }
    return outcome;
  }

  /**
   * Returns a handle to a child started by this run, or by a run whose children it has taken over.
   */
  <O extends @Nullable Object> ChildWorkflow<O> handleFor(String id, Type resultType) {
    RunInfo.checkId(id);
    new StoredValues(context).checkChildResult(id, resultType);
    return new Child<>(id, resultType);
  }

  /**
   * Validates a child's start and returns the outcome to record. As for a start by a client, every
   * member must have the workflow type. The child gets the requested version or, during an upgrade,
   * the newest that all members have. If there is no compatible version while the parent's code is
   * being rolled out, waits without recording anything.
   */
  private Outcome decideStart(ChildStart start, TypedValue input) {
    ClusterCapabilities capabilities = context.services().capabilities();
    int version;
    for (long pauseMs = MIN_ROLLOUT_PAUSE_MS;
        ;
        pauseMs = Math.min(2 * pauseMs, MAX_ROLLOUT_PAUSE_MS)) {
      // Checked first: if the rollout completed between the two checks, the child would be refused.
      boolean rollingOut = capabilities.deployments().isRollingOut(context.info());
      version = capabilities.compatibleVersion(start.type(), start.version());
      if (version != ClusterCapabilities.NONE
          ? !capabilities.awaitsAnnouncement(start.type(), version)
          : !rollingOut && capabilities.hasSeenAllAnnouncements()) {
        break;
      }
      String cancel = context.branch().cancellation().pendingCancel();
      if (cancel != null) {
        return new Outcome.Cancelled(cancel);
      }
      context.branch().pause(pauseMs);
    }
    if (version == ClusterCapabilities.NONE) {
      version = capabilities.resolveVersion(start.type(), start.version());
    }
    if (version == ClusterCapabilities.NONE) {
      List<String> membersWithoutType = capabilities.membersLacking(start.type());
      return refused(
          start,
          "workflow type "
              + start.type()
              + " is not registered on "
              + String.join(", ", membersWithoutType)
              + "; register it on every node");
    }
    String queueRejection = start.queue() == null ? null : queueRejectionReason(start.queue());
    if (queueRejection != null) {
      return refused(start, queueRejection, UNAVAILABLE);
    }
    if (isStillCompensating(start.workflowId())) {
      return refused(start, "its previous run is cancelled, and has to end first", POSTPONED);
    }
    String conflict = findConflict(start, input);
    if (conflict != null) {
      return refused(start, conflict + "; choose another id", ID_IN_USE);
    }
    ChildStart recorded =
        new ChildStart(
            start.workflowId(),
            start.type(),
            version,
            start.input(),
            start.timeoutMs(),
            effectivePolicy(start.onParentClose()),
            start.queue());
    if (isEndedBySaga(recorded) && context.ledger().isEnclosed(context.work())) {
      context.branch().journal().annotateNext(EntryNotes.newBuilder().setChildInSaga(true).build());
    }
    return new Outcome.ChildStarted(recorded);
  }

  private static Outcome refused(ChildStart start, String reason, String... code) {
    String message = "child \"" + start.workflowId() + "\" was not started: " + reason;
    return new Outcome.ChildEnded(
        start.workflowId(),
        new Result.Failure(RefusedException.class.getName(), message, List.of(code)));
  }

  /** Whether a restarted run would adopt a child that the failure of its source has cancelled. */
  private boolean isStillCompensating(String id) {
    if (!context.info().lineage().wasRestarted()) {
      return false;
    }
    StateReader reader = context.services().reader();
    RunInfo child = reader.info(id);
    RunHead head =
        child != null && isFromBeforeRestart(child)
            ? reader.headOrNull(child.slot(), child.run())
            : null;
    return head != null && !head.status().ended() && head.requests().cancelReason() != null;
  }

  private boolean isFromBeforeRestart(RunInfo child) {
    return !usedSinceRestart.contains(child.workflowId())
        && context.services().reader().isChildFromBeforeRestart(context.info(), child);
  }

  /**
   * Returns the policy to record for a child. A cancellation does not reach those that are part of
   * a cleanup.
   */
  private ChildPolicy effectivePolicy(ChildPolicy requested) {
    if (!requested.isCancelledWithParent()) {
      return requested;
    }
    return context.branch().cancellation().isCleaningUp()
        ? ChildPolicy.REQUEST_CANCEL
        : ChildPolicy.CANCEL_WITH_PARENT_OR_AT_END;
  }

  /** Returns why a child cannot be added to the queue, or null if it can. */
  private @Nullable String queueRejectionReason(QueueEntry entry) {

    return context.services().reader().hasQueue(entry.queue())
        ? null
        : "there is no queue \"" + entry.queue() + "\"; create it with raftoral queue put";
  }

  /**
   * Returns why the ID cannot be used, or null. An edition 1 run is refused only an ID that it has
   * used with another type or input.
   */
  private @Nullable String findConflict(ChildStart start, TypedValue input) {
    StateReader reader = context.services().reader();
    ChildStart earlierStart;
    List<String> oldest;
    synchronized (unappliedStarts) {
      earlierStart = unappliedStarts.putIfAbsent(start.workflowId(), start);
      // Each start prunes at most two entries, which bounds its cost.
      oldest = unappliedStarts.keySet().stream().limit(2).toList();
    }
    // Read outside the lock, for which other branches may be waiting. A child is removed only once
    // it is applied.
    for (String id : oldest) {
      if (reader.info(id) != null) {
        synchronized (unappliedStarts) {
          unappliedStarts.remove(id);
        }
      }
    }
    RunInfo known = reader.info(start.workflowId());
    if (context.has(RecordedRule.EXCLUSIVE_CHILD_IDS)) {
      if (known != null && isFromBeforeRestart(known)) {
        // A finished child is replaced, and an open one is adopted.
        return reader.isOpen(known.workflowId(), known.run())
            ? difference(start, input, known.type(), known.startInput())
            : null;
      }
      return known == null && earlierStart == null ? null : "its id is in use";
    }
    if (known == null) {
      return earlierStart == null
          ? null
          : difference(start, input, earlierStart.type(), earlierStart.input());
    }
    return known.origin().parent() == context.info().family()
            && !context.info().isRestartOfParentOf(known)
        ? difference(start, input, known.type(), known.startInput())
        : null;
  }

  private @Nullable String difference(
      ChildStart start, TypedValue input, String type, byte[] stored) {
    if (!start.type().equals(type)) {
      return "this run has started a child of that id with another type";
    }
    byte[] earlierInput = context.decrypt("the input of " + start.workflowId(), stored);
    return Arrays.equals(start.input(), earlierInput)
            || input.differsOnlyInProperties(start.input(), earlierInput)
        ? null
        : "this run has started a child of that id with another input";
  }

  private final class Child<O extends @Nullable Object> implements ChildWorkflow<O> {
    private final String id;
    private final Type resultType;

    private final boolean isOfHandler = context.branch().scope().belongsToHandler();

    /** The child's outcome, cached by the first call to {@link #result}. */
    private Outcome.@Nullable ChildEnded cachedOutcome;

    Child(String id, Type resultType) {
      this.id = id;
      this.resultType = resultType;
    }

    @Override
    public String id() {
      return id;
    }

    @Override
    public O result() {
      Outcome.ChildEnded known = cachedOutcome;
      if (known == null) {
        Branch branch = context.branch();
        branch.sagas().onStep();
        boolean isLate = true;
        try {
          known = (Outcome.ChildEnded) awaitEnd(id, RunHead.NEVER);
          isLate =
              branch.cancellation().pendingCancel() != null
                  && context.ledger().children().endOf(id) == ChildEnd.IGNORED_CANCEL;
        } catch (WorkflowCancelledException cancelled) {
          // The children must not keep working while the branch compensates.
          if (branch.cancellation().hasObservedCancel(ForkJoin.LOST_RACE_REASON)) {
            cancelOpen();
          } else if (isOfHandler
              || branch.cancellation().hasObservedCancel(ForkJoin.HANDLER_FAILED_REASON)) {
            givenUpByHandlers.add(id);
          }
          known = resultForUndo().orElseThrow(() -> cancelled);
        } catch (ContinueAsNew byHandler) {
          givenUpByHandlers.add(id);
          known = resultForUndo().orElseThrow(() -> byHandler);
          branch.handlerFailures().addHandlerFailure(byHandler);
        }
        openInCleanup.remove(id);
        openInOlderRun.remove(id);
        context
            .ledger()
            .onChildResult(context.work(), id, known.result() instanceof Result.Value, isLate);
        Set<String> open = openByBranch.get(context.branch().path());
        if (open != null) {
          open.remove(id);
        }
        if (known.status() == RunStatus.CANCELLED
            && isCancelledWithParent()
            && context.branch().cancellation().hasObservedCancel()) {
          context.warn(
              RunWarning.CHILD_CANCELLED,
              "child \""
                  + id
                  + "\" was cancelled with this run; to let it finish, start it with ParentClosePolicy.TERMINATE");
        }

        cachedOutcome = known;
      }
      if (known.result() instanceof Result.Failure failure) {
        throw failure.explain(
            new WorkflowFailedException(
                "child workflow \"" + id + "\"",
                known.status(),
                failure.type(),
                failure.message()));
      }
      return new ResultCodec<O>(context, "child", id, resultType).decodeOrThrow(known.result());
    }

    /** Stops a child that has an undo, and returns its end if it completes nevertheless. */
    private Optional<Outcome.ChildEnded> resultForUndo() {
      BranchSagas sagas = context.branch().sagas();
      if (!sagas.hasUndo()) {
        return Optional.empty();
      }
      Outcome.ChildEnded end =
          sagas.runWithShield(() -> {
            if (unawaited.get(id) == Unawaited.RUNNING) {
              tryCancel(id, STOPPED_REASON);
            }
            return (Outcome.ChildEnded) awaitEnd(id, RunHead.NEVER);
          });
      if (end.result() instanceof Result.Value) {
        return Optional.of(end);
      }
      context.ledger().onChildResult(context.work(), id, false, true);
      return Optional.empty();
    }

    @Override
    public void signal(String signal, @Nullable Object value) {
      senderTo(id).signal(signal, value);
    }

    @Override
    public void cancel(String reason) {
      Children.this.cancel(id, reason);
      openInCleanup.remove(id);
    }

    private boolean isCancelledWithParent() {
      RunInfo child = context.services().reader().info(id);
      return child != null
          && child.origin().onParentClose().isCancelledWithParent()
          && context.incarnation.host().requests().cancelReason() != null;
    }
  }
}
