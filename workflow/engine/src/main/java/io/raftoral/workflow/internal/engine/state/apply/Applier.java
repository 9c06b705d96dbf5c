package io.raftoral.workflow.internal.engine.state.apply;

import com.google.protobuf.ByteString;
import io.raftoral.proto.Roster;
import io.raftoral.proto.v1.WorkflowProto.RecoveryState;
import io.raftoral.proto.v1.WorkflowProto.SuppliedResult;
import io.raftoral.raft.driver.LogChecksum;
import io.raftoral.raft.driver.StateMachine.Committed;
import io.raftoral.raft.membership.ConfState;
import io.raftoral.raft.message.SnapshotMetadata;
import io.raftoral.storage.StateStore;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.internal.engine.state.codec.CommandCodec;
import io.raftoral.workflow.internal.engine.state.codec.KeyLayout;
import io.raftoral.workflow.internal.engine.state.codec.OrderedFieldWriter;
import io.raftoral.workflow.internal.engine.state.codec.OutcomeCodec;
import io.raftoral.workflow.internal.engine.state.codec.RecordCodec;
import io.raftoral.workflow.internal.engine.state.codec.StepCodec;
import io.raftoral.workflow.internal.engine.state.model.Applied;
import io.raftoral.workflow.internal.engine.state.model.BranchPath;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.model.CommandHash;
import io.raftoral.workflow.internal.engine.state.model.Epoch;
import io.raftoral.workflow.internal.engine.state.model.ExportProgress;
import io.raftoral.workflow.internal.engine.state.model.GroupMetadata;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.Outcome.Author;
import io.raftoral.workflow.internal.engine.state.model.Outcome.JournalEntry;
import io.raftoral.workflow.internal.engine.state.model.OwnerTable;
import io.raftoral.workflow.internal.engine.state.model.RunHead.BranchHead;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.queue.QueueState;
import io.raftoral.workflow.internal.engine.state.store.DeferredWork;
import io.raftoral.workflow.internal.engine.state.store.IdFilter;
import io.raftoral.workflow.internal.engine.state.store.OpenRun;
import io.raftoral.workflow.internal.engine.state.store.StateImage;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import io.raftoral.workflow.internal.engine.state.store.StateWriter;
import io.raftoral.workflow.internal.engine.state.store.WaitingStepTable;
import io.raftoral.workflow.internal.wire.Format;
import io.raftoral.workflow.internal.wire.Result;
import io.raftoral.workflow.internal.wire.UnknownCommandException;
import io.raftoral.workflow.internal.wire.WireCodec;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/**
 * The replicated state machine: applies committed entries to the state and returns the resulting
 * events. The same entries produce the same state on every node, independent of clocks, node
 * configuration and thread scheduling.
 *
 * <p>It enforces three protocol rules: {@linkplain #fence Fence}, {@linkplain #chain Chain}, and
 * {@linkplain #intentFree At most once}, of which it checks that a journal position has only one
 * intent (the record that precedes an at-most-once effect). A command that violates a rule changes
 * nothing and is reported as rejected.
 *
 * <p>Changes are written in batches, each of which includes the applied index. The class is
 * confined to the apply thread, except that {@link OpenBatch} lets other threads write the pending
 * batch.
 */
public final class Applier {
  private final KeyLayout keys;
  private final IdFilter ids = new IdFilter();
  private final StateWriter writer;
  private final Signals signals;
  private final ScheduleState schedules;
  private final Starts starts;
  private final QueueState queues;
  private final ExecutionState executions;
  private final DeploymentState deployments;
  private final OperatorRequests operatorRequests;
  private Roster roster = Roster.NONE;
  private boolean groupChanged;
  private volatile LogChecksum checksum = LogChecksum.EMPTY;
  private LogChecksum writtenChecksum = LogChecksum.EMPTY;

  /** The runs that the most recently applied entries changed. */
  private List<OpenRun> revisedRuns = List.of();

  /** Loads a group's state from {@code store}. */
  public Applier(KeyLayout keys, StateStore store) {
    this.keys = keys;
    writer = new StateWriter(keys, store, ids);
    signals = new Signals(writer);
    queues =
        new QueueState(
            writer,
            (run, reason) -> signals.endAndCloseChildren(run, RunStatus.TERMINATED, reason),
            signals.cascade::catchUp);
    executions = new ExecutionState(writer, queues.permits().executions());
    starts = new Starts(writer, signals, queues);
    deployments = new DeploymentState(writer);
    schedules = new ScheduleState(writer, signals, queues, deployments);
    operatorRequests = new OperatorRequests(writer);
    load();
  }

  /**
   * Creates an applier with another budget for a step of deferred work, and another cache size. For
   * tests.
   */
  Applier(KeyLayout keys, StateStore store, long stepBytes, long cacheBytes) {
    this(keys, store);
    writer.setMaxCachedBytes(cacheBytes);
    writer.deferred.setStepBytes(stepBytes);
  }

  private void load() {
    writer.load();
    queues.load();
    executions.load();
    schedules.load();
    deployments.load();
    roster = writer.roster();
    checksum =
        LogChecksum.decode(writer.get(keys.checksumHead()), writer.get(keys.checksumSamples()));
    writtenChecksum = checksum;
  }

  /** Replaces the group's state atomically and durably with a staged snapshot, and reloads it. */
  public void restore(StateImage.Staging staging) {
    ids.unloadAll();
    staging.install();
    load();
  }

  /** Sets the initial membership of an empty state. It is written together with the first entry. */
  public void bootstrap(ConfState members) {
    if (applied().index() != 0) {
      throw new IllegalStateException(
          "the state has applied " + applied() + " and cannot be bootstrapped");
    }
    writer.meta = writer.meta.withApplied(new SnapshotMetadata(0, 0, members));
    deployments.onMembersChanged(members);
  }

  /**
   * Returns a reader of the applied state for any thread. {@code current} is the store or its
   * {@linkplain OpenBatch#store up-to-date view}.
   */
  public StateReader reader(StateStore current) {
    return new StateReader(keys, current, ids);
  }

  /** Returns the checksum of the applied entries. Any thread. */
  public LogChecksum checksum() {
    return checksum;
  }

  /** Returns the group-wide metadata. */
  public GroupMetadata meta() {
    return writer.meta;
  }

  /** Returns the number of runs waiting in queues. They also count as open and sleeping. */
  public long waitingRuns() {
    return queues.waitingRuns();
  }

  /** Returns the step of deferred work that is due, or {@link DeferredWork#NO_STEP}. */
  public long nextStep() {
    return writer.deferred.nextStep();
  }

  /** Returns the index, term and membership of the last applied entry. */
  public SnapshotMetadata applied() {
    return writer.meta.applied();
  }

  /**
   * Whether the last batch changed the membership, the roster, a member's announced types or the
   * format.
   */
  public boolean hasChangedGroup() {
    return groupChanged;
  }

  /** Returns the nodes' names and addresses. */
  public Roster roster() {
    return roster;
  }

  /** Returns the members' builds and the completed rollouts. Any thread. */
  public DeploymentState.Snapshot deployments() {
    return deployments.snapshot();
  }

  /** Returns the exporters by name. The map never changes. */
  public SortedMap<String, ExportProgress> exporters() {
    return writer.exporters.progress();
  }

  /** Returns what the last restore has recorded. */
  public RecoveryState recovery() {
    return writer.recovery;
  }

  /** Returns the current owner table. */
  public OwnerTable owners() {
    return writer.owners;
  }

  /** Receives the new revisions of changed runs. */
  @FunctionalInterface
  public interface RevisionListener {
    /** Reports a run's new revision. */
    void onRevised(long run, long revision);
  }

  /** Reports the open runs that the most recently applied entries changed. */
  public void reportRevisions(RevisionListener listener) {
    for (OpenRun run : revisedRuns) {
      if (!run.isEnded()) {
        listener.onRevised(run.info.run(), run.revision());
      }
    }
  }

  /**
   * Applies entries and writes their changes to the store.
   *
   * @return the resulting events, in log order
   * @throws UnknownCommandException if this release does not know a command's kind or version; the
   *     node must stop
   */
  public List<Applied> apply(List<Committed> entries) {
    long before = applied().index();
    List<Applied> events = applyToBatch(entries);
    write();
    while (applied().index() - before < entries.size()) {
      events.addAll(
          applyToBatch(entries.subList((int) (applied().index() - before), entries.size())));
      write();
    }
    return events;
  }

  /**
   * Applies entries to the pending batch without {@linkplain #write writing} it. Stops early after
   * large work, so that small entries cannot pile up its changes and events; see {@link #applied}.
   */
  List<Applied> applyToBatch(List<Committed> entries) {
    List<Applied> events = new ArrayList<>();
    writer.events = events;
    groupChanged = false;
    SnapshotMetadata applied = applied();
    long spentBefore = writer.deferred.spentBytes();
    for (Committed entry : entries) {
      if (writer.deferred.spentBytes() - spentBefore >= DeferredWork.STEP_BYTES) {
        break;
      }
      if (entry.index() != applied.index() + 1) {
        throw new IllegalStateException(
            "cannot apply entry "
                + entry.index()
                + " out of order: the last applied index is "
                + applied.index());
      }
      writer.entryTerm = entry.term();
      ConfState members = applied.confState();
      switch (entry) {
        case Committed.Commands commands -> {
          commands.read((bytes, at, length) -> apply(CommandCodec.decode(bytes, at, length)));
        }
        case Committed.Configuration configuration -> {
          members = configuration.confState();
          deployments.onMembersChanged(members);
          groupChanged = true;
        }
      }
      applied = new SnapshotMetadata(entry.index(), entry.term(), members);
      if (writer.meta.hasLogChecksum()) {
        checksum = checksum.append(entry);
      }
    }
    writer.meta = writer.meta.withApplied(applied);
    revisedRuns = writer.takeRevised();
    return events;
  }

  /** Whether the pending batch is large enough to be written. */
  boolean isBatchLarge() {
    return writer.isBatchFull();
  }

  void write() {
    if (!checksum.equals(writtenChecksum)) {
      writer.batch.put(keys.checksumHead(), checksum.encodeHead());
      if (!checksum.hasSamplesOf(writtenChecksum)) {
        writer.batch.put(keys.checksumSamples(), checksum.encodeSamples());
      }
      writtenChecksum = checksum;
    }
    queues.write();
    writer.write();
  }

  private void apply(Command command) {
    int firstEvent = writer.events.size();
    writer.meta = writer.meta.withClockAdvanced(command.timeMs());
    Restores.skipLostRunNumbers(writer);
    writer.deferred.renewBudget();
    if (writer.deferred.isPending()) {
      CommandTargets.of(command, writer).forEach(signals.cascade::catchUp);
      queues.releaseEndedRuns();
    }
    OperatorRequests.Key request = operatorRequests.keyOf(command);
    if (request == null) {
      execute(command);
    } else if (!operatorRequests.respondAgain(request)) {
      execute(command);
      operatorRequests.remember(request, firstEvent);
    }
    markResponse(command, firstEvent);
    processEndedRuns();
    executions.deleteEnded(firstEvent);
    writer.deferred.endCommand();
  }

  private void execute(Command command) {
    switch (command) {
      case Command.ContinueWork work -> continueWork(work.step());
      case Command.Start start -> starts.start(start);
      case Command.StartWithOptions startWithOptions -> starts.startWithOptions(startWithOptions);
      case Command.Restart restart -> starts.restart(restart);
      case Command.Checkpoint checkpoint -> applyCheckpoint(checkpoint);
      case Command.Intent intent -> applyIntent(intent);
      case Command.Progress progress -> recordProgress(progress);
      case Command.RecordExecution record -> executions.record(record);
      case Command.EndExecution end -> executions.end(end);
      case Command.Diverged diverged -> recordDivergence(diverged);
      case Command.Sleep sleep -> putToSleep(sleep);
      case Command.Wake wake -> {
        OpenRun run = writer.openRun(wake.slot(), wake.run());
        if (run != null && run.isAsleep()) {
          writer.recordChangeAndWake(run);
        }
      }
      case Command.RemoveFinished removal -> {
        List<Long> removed = writer.deleteExpiredRuns(removal);
        if (!removed.isEmpty()) {
          writer.events.add(new Applied.Removed(removed));
        }
        if (!removal.next().isEmpty()) {
          writer.events.add(new Applied.Expiring(removal.next()));
        }
      }
      case Command.ExpireFinished expire -> writer.expiry.expire(expire);
      case Command.MigrateFinished migrate -> writer.expiry.migrate(migrate);
      case Command.AdvanceExport advance -> writer.exporters.advance(advance);
      case Command.ChangeExporter change -> writer.exporters.change(change.request());
      case Command.ChangeRecovery change -> Restores.change(writer, queues, change.request());
      case Command.Delete delete -> RunDeletion.apply(writer, delete);
      case Command.Signal signal -> signals.signal(signal);
      case Command.DecideStep decide -> signals.decideStep(decide.request());
      case Command.ReportBug report -> BugReports.record(writer, report.bug());
      case Command.Cancel cancel -> signals.cancel(cancel);
      case Command.Expire expire -> {
        OpenRun run = writer.openRun(expire.slot(), expire.run());
        long nowMs = writer.clockMs();
        if (run != null
            && queues.pausedTime(run.info.type()).deadlineMs(run.info, nowMs) <= nowMs
            && (expire.epoch().equals(epoch(run))
                || expire.epoch().isNone() && !writer.owners.isInEffect())) {
          signals.expire(expire);
        }
      }
      case Command.AssignSlots assign -> assignSlots(assign);
      case Command.UpdateRoster update -> updateRoster(update.roster());
      case Command.Announce announce -> applyAnnounce(announce);
      case Command.RaiseFormat raise -> raiseFormat(raise);
      case Command.CreateSchedule create -> schedules.create(create);
      case Command.ChangeSchedule change -> schedules.change(change);
      case Command.ScheduleDue due -> schedules.applyDue(due);
      case Command.RetimeSchedule retime -> schedules.retime(retime);
      case Command.PutQueue put -> queues.put(put);
      case Command.ChangeQueue change -> queues.change(change);
      case Command.PauseType pause -> queues.pauseType(pause.request());
      case Command.AcceptChange accept -> deployments.accept(accept.request());
      case Command.QueueDue due -> queues.applyDue(due);
      case Command.RequestPermit request -> queues.permits().applyRequest(request);
      case Command.ReleasePermits release ->
          queues.permits().releaseAll(release.holder(), release.numbers());
      case Command.TransferPermit transfer -> queues.permits().recordReuse(transfer);
      case Command.RenewPermits renewal -> queues.permits().applyHeartbeat(renewal);
      case Command.RevokePermits revocation -> queues.permits().revokeExpired(revocation);
    }
  }

  /** Each kind of work has its own budget, so that none starves the others or the queues. */
  private void continueWork(long step) {
    if (step == nextStep()) {
      signals.transfers.step();
      writer.deferred.renewBudget();
      signals.cascade.step();
      writer.deferred.renewBudget();
      schedules.step();
      writer.deferred.renewBudget();
      queues.step();
      writer.deferred.renewBudget();
      InboxEdit.step(writer);
      writer.deferred.renewBudget();
      writer.deferred.endStep();
    }
  }

  /**
   * Marks the one event that responds to a request. For a start, that is its run, unless the queue
   * or the run has refused it.
   */
  private void markResponse(Command command, int firstEvent) {
    long hash = CommandHash.of(command);
    if (hash == CommandHash.NONE) {
      return;
    }
    boolean isStart =
        command instanceof Command.Start || command instanceof Command.StartWithOptions;
    List<Applied> events = writer.events;
    for (int i = firstEvent; i < events.size(); i++) {
      if (events.get(i) instanceof Applied.RequestHandled e && (!isStart || e.isRefusal())) {
        events.set(
            i,
            new Applied.RequestHandled(
                e.workflowId(), e.requestId(), e.status(), e.deduplicationKeyHolder(), hash));
        return;
      }
    }
    for (int i = events.size() - 1; i >= firstEvent; i--) {
      if (events.get(i) instanceof Applied.Started e) {
        events.set(i, new Applied.Started(e.info(), e.created(), e.term(), e.queued(), hash));
        return;
      }
    }
  }

  /**
   * Updates queues and schedules for the runs that a command ended. This must finish before the
   * next command, because the pending work is not stored.
   */
  private void processEndedRuns() {
    queues.resetCommandBudget();
    queues.dispatchPending();
    // Purging a queue ends scheduled runs, and their schedules may then enqueue further runs.
    for (List<RunInfo> ended = writer.takeEndedScheduledRuns();
        !ended.isEmpty();
        ended = writer.takeEndedScheduledRuns()) {
      schedules.onRunsEnded(ended);
      queues.dispatchPending();
    }
  }

  private void applyAnnounce(Command.Announce a) {
    groupChanged = true;
    writer.batch.put(keys.node(a.node().node()), RecordCodec.node(a.node()).build().toByteArray());
    deployments.onAnnounced(a.node());
    writer.events.add(new Applied.Announced(a.node()));
    writer.events.add(
        new Applied.RequestHandled(a.node().name(), a.requestId(), Applied.RequestStatus.ACCEPTED));
  }

  private void raiseFormat(Command.RaiseFormat raise) {
    int format = raise.format();
    if (format > Format.NEWEST) {
      throw new UnknownCommandException(
          "format " + format + " of the group (the newest known is " + Format.NEWEST + ")");
    }
    if (format > writer.meta.format()) {
      groupChanged = true;
      writer.raiseFormat(format, raise.clusterId());
      deployments.update();
      writer.events.add(new Applied.FormatRaised(format));
    }
  }

  private void assignSlots(Command.AssignSlots a) {
    OwnerTable changed =
        writer
            .owners
            .withAssignments(a.assignments(), a.baseVersion(), writer.entryTerm)
            .withTypes(a.types(), writer.entryTerm);
    BitSet marked = a.marked();
    if (marked != null) {
      changed = changed.withMarked(marked);
    }
    if (!changed.equals(writer.owners)) {
      writer.owners = changed;
      writer.batch.put(keys.owners(), changed.encode().toByteArray());
      writer.events.add(new Applied.OwnersChanged(changed));
    }
  }

  private void updateRoster(Roster next) {
    if (next.revision() == roster.revision() + 1) {
      groupChanged = true;
      roster = next;
      writer.batch.put(keys.roster(), next.encode().toByteArray());
    }
  }

  private void applyCheckpoint(Command.Checkpoint c) {
    OpenRun run = writer.openRun(c.slot(), c.run());
    List<Outcome> outcomes = new ArrayList<>(c.outcomes().size());
    for (ByteString outcome : c.outcomes()) {
      outcomes.add(OutcomeCodec.decode(outcome));
    }
    Applied.@Nullable RejectionReason violation =
        checkFenceAndChain(run, c.branch(), c.author(), c.base(), c.first());
    if (violation == null && run != null) {
      violation = validateOutcomes(run, c.branch(), outcomes);
    }
    if (violation != null || run == null) {
      reject(c.run(), c.branch(), c.author(), c.first(), violation);
      return;
    }
    List<ByteString> corrected = CheckpointConflicts.resolve(writer, run, c, outcomes.getLast());
    if (corrected == null) {
      append(run, c, outcomes);
      return;
    }
    if (!corrected.isEmpty()) {
      append(
          run,
          new Command.Checkpoint(
              c.timeMs(),
              c.run(),
              c.slot(),
              c.branch(),
              c.author(),
              c.base(),
              c.first(),
              corrected),
          corrected.stream().map(OutcomeCodec::decode).toList());
    }
    if (corrected.size() < outcomes.size()) {
      reject(
          c.run(),
          c.branch(),
          c.author(),
          c.first() + corrected.size(),
          Applied.RejectionReason.MESSAGE_PENDING);
    }
  }

  private void append(OpenRun run, Command.Checkpoint c, List<Outcome> outcomes) {
    boolean step = isPlainStep(run, c, outcomes);
    if (step) {
      writer.recordStep(run);
    } else {
      writer.recordChangeAndWake(run);
    }
    List<JournalEntry> entries = new ArrayList<>(outcomes.size());
    long position = c.first();
    BranchHead head = run.branch(c.branch());
    for (int i = 0; i < outcomes.size(); i++, position++) {
      Outcome outcome = outcomes.get(i);
      head =
          new BranchHead(
              position + 1,
              c.author(),
              null,
              writer.updateTimer(run.info, c.branch(), head, position, outcome));
      entries.add(
          new JournalEntry(
              position,
              c.author(),
              writer.clockMs(),
              outcome,
              c.outcomes().get(i).size(),
              OutcomeCodec.decodeTag(c.outcomes().get(i))));
    }
    run.setBranch(c.branch(), head);
    run.addCheckpoints(outcomes.size());
    OrderedFieldWriter record =
        StepCodec.journalRecord(c.author(), writer.clockMs(), c.outcomes(), step ? run : null);
    RecordCodec.put(
        writer.batch, keys.journal(run.info.slot(), c.run(), c.branch(), position - 1), record);
    writer.events.add(new Applied.Advanced(run.info, c.branch(), c.author(), entries, head));
    for (JournalEntry entry : CheckpointConflicts.inApplyOrder(writer, run, entries)) {
      applyOutcome(run, c, entry);
    }
  }

  private void reject(
      long run,
      BranchPath branch,
      Author author,
      long position,
      Applied.@Nullable RejectionReason violation) {
    Applied.RejectionReason reason =
        violation == null ? Applied.RejectionReason.NOT_OPEN : violation;
    writer.events.add(new Applied.Rejected(run, branch, author, position, reason));
  }

  /**
   * Whether the outcomes are a plain step: the head need not be rewritten, because {@link
   * RecordCodec#advanceHead} can derive all of its changes from the journal.
   */
  private boolean isPlainStep(OpenRun run, Command.Checkpoint c, List<Outcome> outcomes) {
    if (!c.branch().equals(BranchPath.MAIN) || run.isAsleep()) {
      return false;
    }
    for (int i = 0; i < outcomes.size(); i++) {
      boolean step =
          switch (outcomes.get(i)) {
            case Outcome.EffectDone effect ->
                !WaitingStepTable.isRecorded(effect, writer.meta.format())
                    && !OutcomeCodec.decodeTag(c.outcomes().get(i)).notes().hasSupplied();
            case Outcome.Assigned _,
                Outcome.Computed _,
                Outcome.TimeRead _,
                Outcome.UuidDrawn _,
                Outcome.VersionMarked _ ->
                true;
            case Outcome.TimerFired fired -> fired.supplied() == null;
            default -> false;
          };
      if (!step) {
        return false;
      }
    }
    return true;
  }

  /** Applies the changes that an accepted outcome makes outside the journal. */
  private void applyOutcome(OpenRun run, Command.Checkpoint c, JournalEntry entry) {
    long position = entry.position();
    writer.warnings.apply(run.info, entry.tag().notes());
    WaitingStepTable.onOutcome(
        writer,
        run,
        run.info.cooperative() ? entry.tag().branch() : c.branch(),
        entry.outcome(),
        entry.timeMs());
    SuppliedResult supplied = entry.supplied();
    if (supplied != null) {
      signals.recordCompletion(run, supplied);
    }
    switch (entry.outcome()) {
      case Outcome.Assigned assigned -> run.recordAssignment(assigned, c.branch(), position);
      case Outcome.Received received -> {
        signals.markReceived(run, received.entry().sequence());
        if (!received.decodeError().isEmpty()) {
          writer.warnings.add(
              run.info,
              RunWarning.UNHANDLED_MESSAGE,
              "signal "
                  + received.name()
                  + " was ignored, because its value is unreadable; the history shows why");
        }
      }
      case Outcome.Answered answered -> signals.recordAnswer(run, answered);
      case Outcome.Forked forked -> run.recordFork(forked, c.branch(), position, c.author());
      case Outcome.ChildStarted child ->
          starts.startChild(run, child.start(), entry.tag().notes().getChildInSaga());
      case Outcome.MessageSent message -> signals.send(run, c.branch().label() + position, message);
      case Outcome.Ended ended -> {
        writer.endRun(run, ended.status(), ended.result(), ended.release());
        if (ended.status() == RunStatus.CONTINUED_AS_NEW
            && ended.result() instanceof Result.Value input) {
          starts.continueAsNew(run, ended, input.json());
        }
        if (!ended.transfersChildren()) {
          signals.closeChildren(run);
        }
      }
      case Outcome.Cancelled _ -> {
        if (c.branch().equals(BranchPath.MAIN) && entry.tag().branch().equals(BranchPath.MAIN)) {
          run.asks(run.asks().withCancelObserved());
          writer.abandonParkedWaiters(run);
        }
      }
      case Outcome.EffectDone _,
          Outcome.Computed _,
          Outcome.TimerSet _,
          Outcome.TimerFired _,
          Outcome.TimeRead _,
          Outcome.UuidDrawn _,
          Outcome.LimitReached _,
          Outcome.NothingReceived _,
          Outcome.EffectIntent _,
          Outcome.Joined _,
          Outcome.BranchEnded _,
          Outcome.ChildEnded _,
          Outcome.VersionMarked _ -> {}
    }
  }

  private void applyIntent(Command.Intent i) {
    OpenRun run = writer.openRun(i.slot(), i.run());
    Applied.@Nullable RejectionReason violation =
        checkFenceAndChain(run, i.branch(), i.author(), i.base(), i.position());
    if (violation == null && run != null && !intentFree(run.branch(i.branch()))) {
      violation = Applied.RejectionReason.INTENT_HELD;
    }
    if (violation != null || run == null) {
      reject(i.run(), i.branch(), i.author(), i.position(), violation);
      return;
    }
    writer.recordChangeAndWake(run);
    run.setBranch(i.branch(), run.branch(i.branch()).withIntent(i.author(), i.position()));
    writer.events.add(new Applied.IntentHeld(run.info, i.branch(), i.author(), i.position()));
  }

  /**
   * Stores an effect's progress outside the journal, if it comes from the current epoch and the
   * attempt has no outcome yet.
   */
  private void recordProgress(Command.Progress p) {
    OpenRun run = writer.openRun(p.slot(), p.run());
    if (run != null && p.epoch().equals(epoch(run)) && isCurrent(run, p)) {
      writer.put(
          keys.progress(p.slot(), p.run(), p.branch()),
          RecordCodec.encodeProgress(p.first(), p.json()));
      if (p.first() >= 0) {
        writer.events.add(new Applied.ProgressReported(p.run(), p.branch(), writer.clockMs()));
      }
    }
  }

  /**
   * Whether the progress belongs to the effect at the branch's next position. Always true for a
   * cooperative run, whose other branches advance the shared journal while an effect runs.
   */
  private static boolean isCurrent(OpenRun run, Command.Progress p) {
    return run.info.cooperative()
        || run.hasBranch(p.branch()) && run.branch(p.branch()).next() == p.position();
  }

  private void recordDivergence(Command.Diverged d) {
    int slot = KeyLayout.slot(d.workflowId());
    boolean runExists = writer.info(slot, d.run()) != null;
    if (runExists) {
      // Do not write directly to the batch: the run may be finished, and its deletion must see this
      // key.
      writer.put(
          keys.divergence(slot, d.run(), d.divergence().node()),
          WireCodec.encode(d.divergence()).toByteArray());
    }
    writer.events.add(
        new Applied.RequestHandled(
            d.workflowId(),
            d.requestId(),
            runExists ? Applied.RequestStatus.ACCEPTED : Applied.RequestStatus.NO_RUN));
  }

  /**
   * Puts a waiting run to sleep, unless it has changed since it was seen waiting; its threads must
   * then process that change. The command may be repeated, because the proposer may not know yet
   * that the run is sleeping.
   */
  private void putToSleep(Command.Sleep r) {
    OpenRun run = writer.openRun(r.slot(), r.run());
    if (run != null
        && writer.mayStart(run)
        && r.epoch().equals(epoch(run))
        && r.revision() == run.revision()
        && queues.permits().tryPark(run, r.holder(), r.permitRequests())) {
      writer.putToSleep(run, r.wakeMs(), r.activities());
      // A run with a pending permit request may be woken at any moment, so it keeps its own permit.
      if (r.permitRequests().isEmpty()) {
        queues.releasePermitIfLongSleep(run.info, r.wakeMs(), r.activities());
      } else {
        writer.events.add(new Applied.WaitersParked(r.run(), r.holder(), r.permitRequests()));
      }
    }
  }

  /**
   * Returns the epoch that commands for a run must carry: that of its slot, or the entry's term
   * without an owner table.
   */
  private Epoch epoch(OpenRun run) {
    return writer.owners.requiredEpoch(run.info.ownerSlot(), writer.entryTerm);
  }

  private Applied.@Nullable RejectionReason checkFenceAndChain(
      @Nullable OpenRun run, BranchPath branch, Author author, long base, long position) {
    if (run == null || !writer.mayStart(run)) {
      return Applied.RejectionReason.NOT_OPEN;
    }
    if (!fence(author, epoch(run))) {
      return Applied.RejectionReason.FENCE;
    }
    if (!run.hasBranch(branch)) {
      return Applied.RejectionReason.CHAIN;
    }
    return chain(run.branch(branch), author, base, position) ? null : Applied.RejectionReason.CHAIN;
  }

  /**
   * Rule <b>Fence</b>: a command is accepted only in an entry of the term in which it was computed.
   * Comparing entry terms alone would reject nothing, because they never decrease along a log,
   * while queues and re-elections can put old commands into new entries. With an {@link
   * OwnerTable}, the epoch of the run's slot at this log index replaces the term, so the owner's
   * commands are accepted under any leader.
   */
  static boolean fence(Author author, Epoch epoch) {
    return author.epoch().equals(epoch);
  }

  /**
   * Rule <b>Chain</b>: a command must fill the next empty position of its branch and continue the
   * history that its author knows. Either the author read all earlier positions from the journal,
   * or it wrote the previous outcome itself. The first write wins.
   */
  static boolean chain(BranchHead head, Author author, long base, long position) {
    return position == head.next() && (base == position - 1 || author.equals(head.lastAuthor()));
  }

  /**
   * Rule <b>At most once</b>, replicated half: a position has at most one intent, whose holder
   * never changes.
   */
  static boolean intentFree(BranchHead head) {
    return head.intent() == null;
  }

  /**
   * Checks that there is at least one outcome, that an end comes last and in the right branch, and
   * that every received signal is in the inbox. Returns the violation, or null.
   */
  private Applied.@Nullable RejectionReason validateOutcomes(
      OpenRun run, BranchPath branch, List<Outcome> outcomes) {
    if (outcomes.isEmpty()) {
      return Applied.RejectionReason.MALFORMED;
    }
    for (int i = 0; i < outcomes.size(); i++) {
      Outcome outcome = outcomes.get(i);
      boolean last = i == outcomes.size() - 1;
      boolean main = branch.equals(BranchPath.MAIN);
      if (outcome instanceof Outcome.Ended && !(last && main)
          || outcome instanceof Outcome.BranchEnded && (!last || main) && !run.info.cooperative()) {
        return Applied.RejectionReason.MALFORMED;
      }
      if (outcome instanceof Outcome.Received received
          && !signals.isPending(run, received.entry().sequence())) {
        return Applied.RejectionReason.NO_SIGNAL;
      }
    }
    return null;
  }
}
