package io.raftoral.workflow.internal.engine.request;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftoral.raft.ProposalResult;
import io.raftoral.raft.driver.Group.ProposalListener;
import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RequestOutcomeUnknownException;
import io.raftoral.workflow.internal.access.RequestKind;
import io.raftoral.workflow.internal.engine.cluster.ClusterCapabilities;
import io.raftoral.workflow.internal.engine.cluster.EngineConfig;
import io.raftoral.workflow.internal.engine.cluster.GroupClock;
import io.raftoral.workflow.internal.engine.cluster.Proposer;
import io.raftoral.workflow.internal.engine.cluster.WorkflowTypes;
import io.raftoral.workflow.internal.engine.lifecycle.Runs;
import io.raftoral.workflow.internal.engine.owners.Ownership;
import io.raftoral.workflow.internal.engine.replica.RunMemory;
import io.raftoral.workflow.internal.engine.state.codec.KeyLayout;
import io.raftoral.workflow.internal.engine.state.model.Applied;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.model.CommandHash;
import io.raftoral.workflow.internal.engine.state.model.OwnerTable;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.LineageReader;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import io.raftoral.workflow.internal.engine.task.TaskBoard;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.payload.MessageHash;
import io.raftoral.workflow.internal.payload.TransferScope;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Format;
import io.raftoral.workflow.internal.wire.Holder;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.RequestIdHeader;
import io.raftoral.workflow.internal.wire.TypeVersion;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Proposes the client requests that change state, and responds once they are applied. Also performs
 * admission control. May be called on any thread. Futures are completed on the apply thread, so
 * their callbacks must be fast.
 */
public final class EngineRequests {
  private final EngineConfig config;
  private final StateReader reader;
  private final Commands commands;
  private final ClusterCapabilities capabilities;
  private final LongAdder refusedStarts = new LongAdder();

  /** Proposals of this node that are not applied yet. Futures are completed outside the lock. */
  @GuardedBy("this")
  private final Map<Key, List<Proposal>> pending = new HashMap<>();

  /** The number of pending proposals that may create a run. The next field counts all others. */
  @GuardedBy("this")
  private int pendingStarts;

  @GuardedBy("this")
  private int pendingOthers;

  private volatile @Nullable Proposer proposer;
  private volatile @Nullable Runs runs;
  private volatile @Nullable Ownership ownership;

  /** The error for all further requests; null while the node is running. */
  private volatile @Nullable RaftoralException stopCause;

  /** The reason for rejecting new runs regardless of load; null if there is none. */
  private volatile @Nullable String startRejectionReason;

  /** Written only by the apply thread. */
  private volatile long openRuns;

  /**
   * Identifies a proposal. It includes the workflow ID, because clients may use one request ID for
   * several workflows.
   */
  private record Key(String workflowId, String requestId, long commandHash) {
    /** The event of a start has no request ID, so its hash covers that. */
    static Key start(String workflowId, long commandHash) {
      return new Key(workflowId, "", commandHash);
    }
  }

  /**
   * A proposed request that awaits its response. If it was appended and is still pending once its
   * index has been applied, it is permanently lost and can be rejected. The same holds, at any
   * index, if it was appended in an earlier term than the last applied entry, because terms never
   * decrease along a log.
   */
  private final class Proposal implements ProposalListener {
    private static final long NOT_APPENDED = Long.MAX_VALUE;

    private final Key key;
    private final Request.Command request;

    /** The log command that the request was translated into. */
    private final Command command;

    /** For a start, the existing run whose input it was compared with; null if there was none. */
    private final @Nullable RunInfo existing;

    private final boolean createsRun;
    private final CompletableFuture<Answer> answer = new CompletableFuture<>();
    private long index = NOT_APPENDED;
    private long term = NOT_APPENDED;

    /** Whether a snapshot was installed meanwhile, which may contain the command. */
    private boolean maybeInSnapshot;

    Proposal(
        Key key,
        Request.Command request,
        Command command,
        @Nullable RunInfo existingRun,
        boolean createsRun) {
      this.key = key;
      this.createsRun = createsRun;
      this.request = request;
      this.command = command;
      this.existing = existingRun;
    }

    @Override
    public void appended(long appendedIn, long appendedAt) {
      synchronized (EngineRequests.this) {
        index = appendedAt;
        term = appendedIn;
      }
    }

    @Override
    public void refused(ProposalResult.Reason reason, long leader) {
      if (!removePending(key, this::equals).isEmpty()) {
        answer.completeExceptionally(
            reason == ProposalResult.Reason.OVERLOADED
                ? new RefusedException(
                    RefusedException.Code.OVERLOADED,
                    request.shown()
                        + " was rejected: the leader has too many uncommitted entries; try again later")
                // The relay also refuses commands whose fate it does not know.
                : ownership != null && ownership.usesRelay()
                    ? unconfirmed(request)
                    : noLeader(request));
      }
    }

    private boolean isLost(long appliedIndex, long appliedTerm) {
      return index <= appliedIndex || term < appliedTerm;
    }
  }

  public EngineRequests(
      EngineConfig config,
      WorkflowTypes types,
      ClusterCapabilities capabilities,
      StateReader reader,
      GroupClock clock) {
    this.config = config;
    this.reader = reader;
    this.capabilities = capabilities;
    commands = new Commands(config, types, capabilities, reader, clock);
  }

  /** Supplies the components that need the group. Requests are accepted from then on. */
  public void bind(Proposer groupProposer, Ownership currentOwnership, Runs currentRuns) {
    ownership = currentOwnership;
    runs = currentRuns;
    proposer = groupProposer;
  }

  /** Returns the board that serves the requests of workers. */
  public TaskBoard tasks() {
    return Objects.requireNonNull(runs, "the engine is not bound to its group").tasks();
  }

  /**
   * Executes a command at most once per request ID. The future completes when the command is
   * applied on this node.
   *
   * <p>It fails with {@code LimitExceededException} or {@code RefusedException}. The code is {@code
   * NO_LEADER} if this node is not active or the proposal was lost, {@code OVERLOADED} if a limit
   * is reached, and otherwise describes what is wrong with the request. If the command may have
   * been executed nevertheless, the cause is a {@link RequestOutcomeUnknownException}.
   */
  public CompletableFuture<Answer> execute(Request.Command request) {
    return Objects.requireNonNull(execute(request, true));
  }

  /**
   * Executes a command, unless this node may be too far behind to decide it. An owner, or a deposed
   * leader, may lack a deletion or the end of a run that the client has already seen.
   *
   * @param caughtUp whether a read barrier has passed since the request arrived
   * @return null if the command has to wait for a read barrier
   */
  public @Nullable CompletableFuture<Answer> execute(Request.Command request, boolean caughtUp) {
    try {
      return propose(request, caughtUp);
    } catch (RaftoralException refused) {
      return CompletableFuture.failedFuture(refused);
    }
  }

  private @Nullable CompletableFuture<Answer> propose(Request.Command received, boolean caughtUp) {
    Proposer currentProposer = proposer;
    Runs currentRuns = runs;
    if (currentProposer == null || currentRuns == null || stopCause != null) {
      throw new RefusedException(
          RefusedException.Code.UNAVAILABLE,
          "node " + config.node() + " is not running; try another node");
    }
    Request.Command request =
        received instanceof Request.StartAgain again ? resolveRequestId(again) : received;
    boolean forOwner = isForOwner(request);
    boolean isResponsible = forOwner ? ownsSlotOf(request) : currentProposer.isLeader();
    boolean isAnnouncement = request instanceof Request.Announce;
    if (!isAnnouncement && (isResponsible || currentProposer.isUpgrader())) {
      capabilities.requireFormat(Format.EXECUTABLE, request.shown());
    }
    if (!isResponsible && !(isAnnouncement && currentProposer.isUpgrader())) {
      throw noLeader(request);
    }
    RunInfo existingRun = runFoundBy(request);
    boolean dependsOnLocalState =
        request instanceof Request.Restart
            || request instanceof Request.DecideStep
            || request instanceof Request.CompleteStep
            || request instanceof Request.Start && existingRun != null;
    if (dependsOnLocalState && !caughtUp) {
      return null;
    }
    if (request instanceof Request.CompleteStep step) {
      return new StepCompletion(config, capabilities, reader, step).execute(currentRuns);
    }
    Command command;
    // The node has few threads for such requests, so they need not wait for memory.
    try (RunMemory.Transfer memory = currentRuns.memory().new Transfer();
        TransferScope _ = TransferScope.open(memory::add)) {
      command = commands.toCommand(request, existingRun, currentRuns);
    }
    if (existingRun != null && command instanceof Command.Start) {
      CompletableFuture<Answer> answer = new CompletableFuture<>();
      completeStart(answer, existingRun, command, existingRun);
      return answer;
    }
    Proposal proposal = admit(request, command, existingRun);
    boolean isMessage =
        command instanceof Command.Signal
            || command instanceof Command.StartWithOptions start && !start.signal().isEmpty();
    if (forOwner && isMessage) {
      currentProposer
          .messageHolds()
          .submit(request.workflowId(), () -> currentProposer.proposeAsOwner(command, proposal));
    } else if (forOwner) {
      currentProposer.proposeAsOwner(command, proposal);
    } else {
      currentProposer.propose(command, proposal);
    }
    RaftoralException cause = stopCause;
    if (cause != null) {
      stop(cause);
    }
    return proposal.answer;
  }

  /**
   * Returns the run with which a start is compared: the newest, or the one that it found before.
   */
  private @Nullable RunInfo runFoundBy(Request.Command request) {
    RunInfo newest = commands.existingRun(request);
    if (newest == null || !(request instanceof Request.StartAgain)) {
      return newest;
    }
    long receiver = reader.request(newest, request.requestId()).run();
    return LineageReader.isBeforeReuse(receiver, newest)
        ? Objects.requireNonNullElse(reader.info(newest.slot(), receiver), newest)
        : newest;
  }

  /**
   * Gives an outbox start the application's request ID, unless an older release has executed it
   * under its row ID.
   */
  private Request.StartAgain resolveRequestId(Request.StartAgain start) {
    String rowId = start.requestId();
    String requestId = RequestIdHeader.find(start.start().headers(), rowId);
    if (requestId == null) {
      return start;
    }

    RunInfo newest = commands.existingRun(start);
    boolean isRowKnown = newest != null && reader.request(newest, rowId).known();
    return RequestIdHeader.remove(start, isRowKnown ? rowId : requestId);
  }

  private boolean ownsSlotOf(Request.Command request) {
    Ownership currentOwnership = ownership;
    return currentOwnership != null && currentOwnership.owns(ownerSlot(request));
  }

  /**
   * Whether a request is executed by a slot's owner instead of the leader. That includes creating a
   * schedule for a type that only some nodes run, because the leader may not have the type.
   */
  public boolean isForOwner(Request.Command request) {
    return RequestKind.isForOwner(request) && !isForUnownedRun(request)
        || request instanceof Request.CreateSchedule && ownerSlot(request) >= OwnerTable.SLOTS;
  }

  /**
   * Whether the request is a signal or cancellation for a run whose type no node can currently
   * execute. These need no workflow code, and the run's next owner will have applied them before it
   * takes over.
   */
  private boolean isForUnownedRun(Request.Command request) {
    Ownership currentOwnership = ownership;
    return (request instanceof Request.Signal || request instanceof Request.Cancel)
        && currentOwnership != null
        && !currentOwnership.owners().types().isEmpty()
        && Holder.NOBODY.equals(currentOwnership.owners().owner(ownerSlot(request)));
  }

  /**
   * Returns the slot whose owner executes the request. For a start it depends on the type, which
   * the owner must have.
   */
  public int ownerSlot(Request.Command request) {
    return switch (request) {
      case Request.Start start -> ownerSlot(start.workflowId(), start.type(), start.version());
      case Request.StartAgain again -> ownerSlot(again.start());
      case Request.CreateSchedule create ->
          ownerSlot(create.workflowId(), create.schedule().type(), 0);
      default -> ownerSlot(request.workflowId());
    };
  }

  private int ownerSlot(String workflowId, String type, int version) {
    Ownership currentOwnership = ownership;
    return currentOwnership == null || currentOwnership.owners().types().isEmpty()
        ? KeyLayout.slot(workflowId)
        : currentOwnership
            .owners()
            .slot(
                workflowId,
                type,
                version == 0 ? capabilities.newestStartableVersion(type) : version);
  }

  /**
   * Explains why no node can execute a request that needs an owner; null if there is an owner, or
   * soon will be.
   */
  public @Nullable String noOwnerReason(Request.Command request) {
    Ownership currentOwnership = ownership;
    OwnerTable owners = currentOwnership == null ? OwnerTable.NONE : currentOwnership.owners();
    int slot = isForOwner(request) ? ownerSlot(request) : 0;
    TypeVersion type = owners.type(slot);
    return type != null && Holder.NOBODY.equals(owners.owner(slot))
        ? capabilities.noCapableNodeMessage(type)
        : null;
  }

  /** Returns the slot whose owner executes a workflow ID. The workflow need not exist. */
  public int ownerSlot(String workflowId) {
    Ownership currentOwnership = ownership;
    // Read the store only if some types have dedicated slots.
    RunInfo info =
        currentOwnership == null || currentOwnership.owners().types().isEmpty()
            ? null
            : reader.info(workflowId);
    return info == null ? KeyLayout.slot(workflowId) : info.ownerSlot();
  }

  private static RefusedException noLeader(Request.Command request) {
    return new RefusedException(
        RefusedException.Code.NO_LEADER,
        request.shown()
            + " was rejected: this node is not the leader, or does not own the workflow; try again");
  }

  private static Throwable unconfirmed(Request.Command request) {
    return noLeader(request)
        .initCause(new RequestOutcomeUnknownException(request.shown() + " may have been executed"));
  }

  private Proposal admit(Request.Command request, Command command, @Nullable RunInfo existingRun) {
    boolean isStart = startOf(command) != null;
    // A start that finds its run is only a message. If that run ends first, the next one takes its
    // place.
    boolean createsRun =
        isStart
            && (existingRun == null
                || request instanceof Request.StartAgain start
                    && commands.replacesFinishedRun(start, existingRun));
    // Queued runs do not count towards the limit on open runs: their queue has its own limit.
    boolean isQueued = command instanceof Command.StartWithOptions again && again.queue() != null;
    String rejection = !createsRun ? null : isQueued ? overloadReason() : startRejection();
    int max = config.limits().maxOutstandingStarts();
    Key key =
        new Key(request.workflowId(), isStart ? "" : request.requestId(), CommandHash.of(command));
    Proposal proposal = new Proposal(key, request, command, existingRun, createsRun);
    if (rejection != null || !tryRegister(proposal, max)) {
      if (isStart) {
        refusedStarts.increment();
      }
      throw new RefusedException(
          RefusedException.Code.OVERLOADED,
          request.shown()
              + " was rejected: "
              + (rejection == null ? max + " other requests are in flight" : rejection)
              + "; try again later");
    }
    return proposal;
  }

  private static Command.@Nullable Start startOf(Command command) {
    return switch (command) {
      case Command.Start start -> start;
      case Command.StartWithOptions again -> again.start();
      default -> null;
    };
  }

  /** Rejects new runs with the reason {@code cause}. Passing null accepts them again. */
  public void rejectStarts(@Nullable String cause) {
    startRejectionReason = cause;
  }

  /** Whether new runs are currently accepted. */
  public boolean acceptsStarts() {
    return startRejection() == null;
  }

  /**
   * Returns the reason for rejecting new runs; null if they are accepted. Running work is not
   * affected.
   */
  private @Nullable String startRejection() {
    String reason = overloadReason();
    if (reason != null) {
      return reason;
    }
    int max = config.limits().maxOpenRuns();
    return openRuns + outstandingStarts() < max
        ? null
        : openRuns + " runs are open, and " + max + " is the limit";
  }

  /**
   * Returns the reason for rejecting all new runs, including queued ones; null if the node is not
   * overloaded.
   */
  private @Nullable String overloadReason() {
    String reason = startRejectionReason == null ? memoryRejection() : startRejectionReason;
    return reason == null && isLogOverloaded()
        ? "the leader's log writes are overloaded, so running workflows take priority over new ones"
        : reason;
  }

  private @Nullable String memoryRejection() {
    Runs currentRuns = runs;
    return currentRuns == null ? null : currentRuns.memory().startRejection();
  }

  private boolean isLogOverloaded() {
    Proposer currentProposer = proposer;
    return currentProposer != null && currentProposer.isOverloaded();
  }

  /** Whether new runs are rejected so that running ones can finish. */
  public boolean isOverloaded() {
    return overloadReason() != null;
  }

  /** The number of starts that were rejected because of overload. */
  public long refusedStarts() {
    return refusedStarts.sum();
  }

  /**
   * Registers a proposal. Returns false if {@code max} proposals of its kind (starts or others) are
   * already pending.
   */
  private synchronized boolean tryRegister(Proposal proposal, int max) {
    if ((proposal.createsRun ? pendingStarts : pendingOthers) >= max) {
      return false;
    }
    pending.computeIfAbsent(proposal.key, any -> new ArrayList<>()).add(proposal);
    adjustPendingCount(proposal, 1);
    return true;
  }

  @GuardedBy("this")
  private void adjustPendingCount(Proposal proposal, int delta) {
    if (proposal.createsRun) {
      pendingStarts += delta;
    } else {
      pendingOthers += delta;
    }
  }

  private synchronized int outstandingStarts() {
    return pendingStarts;
  }

  /** Removes and returns the matching proposals with this key. The caller must complete them. */
  @SuppressWarnings("MixedMutabilityReturnType")
  private synchronized List<Proposal> removePending(Key key, Predicate<? super Proposal> filter) {
    List<Proposal> proposals = pending.get(key);
    if (proposals == null) {
      return List.of();
    }
    List<Proposal> removed = new ArrayList<>();
    proposals.removeIf(proposal -> filter.test(proposal) && removed.add(proposal));
    if (proposals.isEmpty()) {
      pending.remove(key);
    }
    removed.forEach(proposal -> adjustPendingCount(proposal, -1));
    return removed;
  }

  /** Removes and returns all matching proposals. The caller must complete them. */
  @SuppressWarnings("MixedMutabilityReturnType")
  private synchronized List<Proposal> removePending(Predicate<? super Proposal> filter) {
    if (pending.isEmpty()) {
      return List.of();
    }
    List<Proposal> removed = new ArrayList<>();
    pending
        .values()
        .removeIf(proposals -> {
          proposals.removeIf(proposal -> filter.test(proposal) && removed.add(proposal));
          return proposals.isEmpty();
        });
    removed.forEach(proposal -> adjustPendingCount(proposal, -1));
    return removed;
  }

  // The following methods run on the apply thread.

  /** Handles an applied start, which either created a run or found an existing one. */
  public void onApplied(Applied.Started started) {
    if (started.respondsTo() != CommandHash.NONE) {
      completeStarts(
          removeAnswered(Key.start(started.info().workflowId(), started.respondsTo())),
          started.info());
    }
  }

  /**
   * Removes the proposals to which an event responds. Equal requests to a run get one event each,
   * in log order, because the run may change between them.
   */
  private synchronized List<Proposal> removeAnswered(Key key) {
    List<Proposal> equal = pending.get(key);
    return equal == null || key.commandHash == CommandHash.NONE
        ? removePending(key, _ -> true)
        : removePending(
            key, Collections.min(equal, Comparator.comparingLong(each -> each.index))::equals);
  }

  private void completeStarts(List<Proposal> proposals, RunInfo info) {
    for (Proposal proposal : proposals) {
      if (confirmOwnerOrFail(proposal)) {
        completeStart(proposal.answer, info, proposal.command, proposal.existing);
      }
    }
  }

  /**
   * Fails the proposal and returns false if this process no longer owns the workflow. This
   * implements the rule <b>Heard by its owner</b>: a request is acknowledged by the process that
   * owns the workflow at the request's position in the log. If ownership has moved, the client must
   * retry on the new owner.
   */
  private boolean confirmOwnerOrFail(Proposal proposal) {
    Request.Command request = proposal.request;
    boolean isOwner =
        !RequestKind.isForOwner(request)
            || ownership == null
            || ownership.execution().followsLeadership()
            || ownsSlotOf(request)
            || isForUnownedRun(request);
    if (!isOwner) {
      proposal.answer.completeExceptionally(unconfirmed(proposal.request));
    }
    return isOwner;
  }

  /**
   * Completes a start with the run that it created or found. Fails it if that run has a different
   * type or input.
   */
  private static void completeStart(
      CompletableFuture<Answer> answer,
      RunInfo info,
      Command command,
      @Nullable RunInfo existingRun) {
    Command.Start start = Objects.requireNonNull(startOf(command));
    Envelopes.Comparison comparison = info.compareStart(start.type(), start.input());
    if (comparison == Envelopes.Comparison.UNKNOWN
        && existingRun != null
        && Arrays.equals(existingRun.startInput(), info.startInput())) {
      // If the inputs were equal, the command would have reused the run's stored bytes.
      comparison = Envelopes.Comparison.DIFFERENT;
    } else if (comparison == Envelopes.Comparison.DIFFERENT
        && existingRun == null
        && info.type().equals(start.type())
        && !MessageHash.of(info.startInput()).differsFrom(MessageHash.of(start.input()))) {
      comparison = Envelopes.Comparison.UNKNOWN;
    }
    if (comparison == Envelopes.Comparison.SAME) {
      answer.complete(new Answer.Started(info.run()));
    } else if (comparison == Envelopes.Comparison.UNKNOWN) {
      // Two concurrent starts were encrypted with different keys, or differ in the order of a map.
      // The retry finds the run and compares its input.
      answer.completeExceptionally(
          new RefusedException(
              RefusedException.Code.NO_LEADER,
              "workflow "
                  + info.workflowId()
                  + " was started concurrently by another request; try again"));
    } else {
      answer.completeExceptionally(idInUse(info, start.type()));
    }
  }

  private static RefusedException idInUse(RunInfo run, String type) {
    return new RefusedException(
        RefusedException.Code.ID_IN_USE,
        "workflow id "
            + run.workflowId()
            + " belongs to a run of type "
            + run.type()
            + (run.type().equals(type) ? " with another input" : ", not " + type)
            + "; choose another id");
  }

  /** Rejects a start if the local state has another start under its ID. Reads the disk. */
  public void checkStart(Request.Start start) {
    RunInfo existing = commands.existingRun(start);
    if (existing != null && !commands.isSameStart(start, existing)) {
      throw idInUse(existing, start.type());
    }
  }

  /** Handles any other applied request, including one that had no effect. */
  public void onApplied(Applied.RequestHandled request) {
    for (Proposal proposal :
        removeAnswered(new Key(request.workflowId(), request.requestId(), request.respondsTo()))) {
      if (!confirmOwnerOrFail(proposal)) {
        continue;
      }
      RaftoralException refusal =
          request.status() == Applied.RequestStatus.REPLACED
                  && StaleCompletions.isBoundToCheckedRun(proposal.request)
              ? new RefusedException(
                  RefusedException.Code.NO_LEADER,
                  "workflow " + request.workflowId() + " has just got a new run; try again")
              : RequestErrors.refusal(request, proposal.command);
      if (refusal == null) {
        proposal.answer.complete(new Answer.Accepted());
      } else {
        proposal.answer.completeExceptionally(refusal);
      }
    }
    if (request.isRefusal()) {
      // The request may be a start whose signal was rejected by the run, or whose run was rejected
      // by the queue.
      removeAnswered(Key.start(request.workflowId(), request.respondsTo()))
          .forEach(proposal ->
              proposal.answer.completeExceptionally(
                  Objects.requireNonNull(RequestErrors.refusal(request, proposal.command))));
    }
  }

  /**
   * Records the applied index, its term and the number of open runs, and fails the proposals that
   * are now known to be lost.
   */
  public void onAppliedUpTo(long index, long term, long open) {
    openRuns = open;
    removePending(proposal -> proposal.isLost(index, term))
        .forEach(proposal ->
            proposal.answer.completeExceptionally(
                proposal.maybeInSnapshot
                    ? unconfirmed(proposal.request)
                    : noLeader(proposal.request)));
  }

  /**
   * Completes the pending plain starts that an installed snapshot contains, so that they are not
   * reported as lost. Other requests are deduplicated when the client retries them.
   */
  public void onSnapshotRestored() {
    List<Key> startKeys;
    synchronized (this) {
      pending.values().forEach(all -> all.forEach(proposal -> proposal.maybeInSnapshot = true));
      startKeys =
          pending.values().stream()
              .map(List::getFirst)
              .filter(each -> each.command instanceof Command.Start)
              .map(each -> each.key)
              .toList();
    }
    for (Key start : startKeys) {
      RunInfo info = reader.info(start.workflowId);
      if (info != null) {
        completeStarts(removePending(start, _ -> true), info);
      }
    }
  }

  /** Fails all pending requests and rejects later ones, because the node is stopping. */
  public void stop(RaftoralException cause) {
    stopCause = cause;
    removePending(any -> true).forEach(proposal -> proposal.answer.completeExceptionally(cause));
  }
}
