package io.raftoral.workflow.internal.engine.state.codec;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.wire.Format;
import io.raftoral.workflow.internal.wire.Holder;
import io.raftoral.workflow.internal.wire.QueueCodec;
import io.raftoral.workflow.internal.wire.Schedule;
import io.raftoral.workflow.internal.wire.UnknownCommandException;
import io.raftoral.workflow.internal.wire.WarningCodec;
import io.raftoral.workflow.internal.wire.WireCodec;
import java.util.BitSet;

/**
 * Encodes and decodes the commands in the Raft log.
 *
 * <p>Every command carries the applier version that it needs. An older node stops with {@link
 * UnknownCommandException}; it never skips a command.
 *
 * <p>The protobuf schema uses older names for some commands: {@code Rest} is {@link Command.Sleep},
 * {@code Forget} is {@link Command.RemoveFinished}, {@code StartAgain} is {@link
 * Command.StartWithOptions}, and a "place" is a queue permit.
 */
public final class CommandCodec {
  /** The newest command version that this release can apply. */
  static final int APPLIER_VERSION = 11;

  private CommandCodec() {}

  /** Encodes a command for the log. */
  public static byte[] encode(Command command) {
    return switch (command) {
      case Command.Checkpoint checkpoint ->
          StepCodec.encode(requiredApplierVersion(command), checkpoint);
      case Command.RequestPermit request ->
          StepCodec.encode(requiredApplierVersion(command), request);
      default -> toProto(command).toByteArray();
    };
  }

  private static WorkflowProto.Command toProto(Command command) {
    WorkflowProto.Command.Builder builder =
        WorkflowProto.Command.newBuilder()
            .setVersion(requiredApplierVersion(command))
            .setTimeMs(command.timeMs());
    switch (command) {
      case Command.Start s -> builder.setStart(start(s));
      case Command.DecideStep d -> builder.setDecideStep(d.request());
      case Command.ReportBug r -> builder.setReportBug(r.bug());
      case Command.Restart r -> builder.setRestart(restart(r));
      case Command.Signal s ->
          builder.setSignal(
              WorkflowProto.Signal.newBuilder()
                  .setWorkflowId(s.workflowId())
                  .setRequestId(s.requestId())
                  .setName(s.name())
                  .setValue(UnsafeByteOperations.unsafeWrap(s.value()))
                  .setUpdate(s.update())
                  .setRun(s.run())
                  .setStrict(s.strict())
                  .setValidated(s.validated())
                  .setBy(s.requester()));
      case Command.Cancel c ->
          builder.setCancel(
              WorkflowProto.Cancel.newBuilder()
                  .setWorkflowId(c.workflowId())
                  .setRequestId(c.requestId())
                  .setReason(c.reason())
                  .setTerminate(c.terminate())
                  .setEffectInFlight(c.effectInFlight())
                  .setRun(c.run())
                  .setBy(c.requester()));
      case Command.Expire e -> {
        WorkflowProto.Expire.Builder expire =
            WorkflowProto.Expire.newBuilder()
                .setRun(ref(e.run(), e.slot()))
                .setUndo(e.compensate())
                .setEffectInFlight(e.effectInFlight())
                .setEpoch(e.epoch().value());
        if (!e.warnings().isEmpty()) {
          expire.setWarnings(WarningCodec.encode(e.warnings()));
        }
        builder.setExpire(expire);
      }
      case Command.AssignSlots a -> {
        WorkflowProto.Assign.Builder assign =
            WorkflowProto.Assign.newBuilder().setFrom(a.baseVersion());
        for (Command.AssignSlots.Assignment part : a.assignments()) {
          assign.addParts(
              WorkflowProto.Assign.Part.newBuilder()
                  .setSlots(UnsafeByteOperations.unsafeWrap(part.slots().toByteArray()))
                  .setTo(part.to().encode()));
        }
        a.types().forEach(type -> assign.addTypes(RecordCodec.type(type)));
        BitSet marked = a.marked();
        builder.setAssign(
            marked == null
                ? assign
                : assign.setMarked(UnsafeByteOperations.unsafeWrap(marked.toByteArray())));
      }
      case Command.Checkpoint _, Command.RequestPermit _ ->
          throw new IllegalArgumentException(command + " is written by StepCodec");
      case Command.Intent i ->
          builder.setIntent(
              WorkflowProto.Intent.newBuilder()
                  .setRun(ref(i.run(), i.slot()))
                  .setBranch(RecordCodec.branch(i.branch()))
                  .setBy(RecordCodec.encodeAuthor(i.author()))
                  .setBase(i.base())
                  .setPosition(i.position()));
      case Command.Sleep r -> {
        WorkflowProto.Sleep.Builder sleep =
            WorkflowProto.Sleep.newBuilder()
                .setRun(ref(r.run(), r.slot()))
                .setTerm(r.epoch().value())
                .setRevision(r.revision())
                .setWakeMs(r.wakeMs())
                .addAllActivities(r.activities().stream().map(WireCodec::encode).toList());
        builder.setRest(
            r.permitRequests().isEmpty()
                ? sleep
                : sleep.addAllPlaces(r.permitRequests()).setHolder(r.holder().encode()));
      }
      case Command.RemoveFinished f -> {
        WorkflowProto.Forget.Builder removal =
            WorkflowProto.Forget.newBuilder()
                .setEndedBeforeMs(f.endedBeforeMs())
                .setKeepAwaited(f.keepAwaited());
        f.runs().forEach(run -> removal.addRuns(ref(run.run(), run.slot())));
        f.next().forEach(run -> removal.addNext(ref(run.run(), run.slot())));
        builder.setForget(removal);
      }
      case Command.ExpireFinished e ->
          builder.setExpireFinished(
              WorkflowProto.ExpireFinished.newBuilder()
                  .setType(e.partition().type())
                  .setStatus(RecordCodec.status(e.partition().status()))
                  .setEndedBeforeMs(e.endedBeforeMs())
                  .setMaxRuns(e.maxRuns())
                  .setMaxLookups(e.maxLookups()));
      case Command.AdvanceExport a -> builder.setAdvanceExport(ExportCodec.encodeAdvance(a));
      case Command.ChangeRecovery c -> builder.setChangeRecovery(WireCodec.encode(c.request()));
      case Command.ChangeExporter c -> builder.setChangeExporter(WireCodec.encode(c.request()));
      case Command.ContinueWork c -> builder.setContinueWork(c.step());
      case Command.MigrateFinished m ->
          builder.setMigrateFinished(
              WorkflowProto.MigrateFinished.newBuilder().setMaxRuns(m.maxRuns()));
      case Command.Delete d ->
          builder.setDeleteRun(
              WorkflowProto.DeleteRun.newBuilder()
                  .setWorkflowId(d.workflowId())
                  .setRun(d.run())
                  .setRequestId(d.requestId()));
      case Command.Progress p ->
          builder.setProgress(
              WorkflowProto.Progress.newBuilder()
                  .setRun(ref(p.run(), p.slot()))
                  .setBranch(RecordCodec.branch(p.branch()))
                  .setTerm(p.epoch().value())
                  .setPosition(p.position())
                  .setFirst(p.first())
                  .setValue(UnsafeByteOperations.unsafeWrap(p.json())));
      case Command.RecordExecution r ->
          builder.setRecordExecution(
              WorkflowProto.RecordExecution.newBuilder()
                  .setEpoch(r.epoch().value())
                  .setHolder(r.holder().encode())
                  .setRecord(ExecutionCodec.encode(r.record())));
      case Command.EndExecution e ->
          builder.setEndExecution(
              WorkflowProto.EndExecution.newBuilder()
                  .setEpoch(e.epoch().value())
                  .setId(e.id())
                  .setHasResult(e.hasResult()));
      case Command.Diverged d ->
          builder.setDiverged(
              WorkflowProto.Diverged.newBuilder()
                  .setWorkflowId(d.workflowId())
                  .setRun(d.run())
                  .setDivergence(WireCodec.encode(d.divergence()))
                  .setRequestId(d.requestId()));
      case Command.Announce a ->
          builder.setAnnounce(RecordCodec.node(a.node()).setRequestId(a.requestId()));
      case Command.StartWithOptions options -> {
        WorkflowProto.StartWithOptions.Builder start =
            WorkflowProto.StartWithOptions.newBuilder()
                .setStart(start(options.start()))
                .setRequestId(options.requestId())
                .setReuse(WireCodec.encode(options.reuse()))
                .setSignal(options.signal())
                .setSignalValue(UnsafeByteOperations.unsafeWrap(options.value()))
                .setStrict(options.strict())
                .setValidated(options.validated())
                .setUpdate(options.update());
        QueueEntry queue = options.queue();
        builder.setStartAgain(queue == null ? start : start.setQueue(QueueCodec.encode(queue)));
      }
      case Command.PutQueue put -> builder.setPutQueue(QueueCodec.encode(put.request()));
      case Command.ChangeQueue change ->
          builder.setChangeQueue(QueueCodec.encode(change.request()));
      case Command.AcceptChange c -> builder.setAcceptChange(WireCodec.encode(c.request()));
      case Command.PauseType pause -> builder.setPauseType(QueueCodec.encode(pause.request()));
      case Command.QueueDue due ->
          builder.setQueueDue(WorkflowProto.QueueDue.newBuilder().addAllNames(due.names()));
      case Command.ReleasePermits release ->
          builder.setReturnPlace(
              WorkflowProto.ReturnPlace.newBuilder()
                  .setHolder(release.holder().encode())
                  .addAllNumbers(release.numbers()));
      case Command.TransferPermit transfer ->
          builder.setPassPlace(
              WorkflowProto.PassPlace.newBuilder()
                  .setHolder(transfer.holder().encode())
                  .setNumber(transfer.number())
                  .setRun(ref(transfer.run().run(), transfer.run().slot()))
                  .setEffect(transfer.effect())
                  .setPasses(transfer.transfers()));
      case Command.RenewPermits renewal ->
          builder.setKeepPlaces(
              WorkflowProto.KeepPlaces.newBuilder().setHolder(renewal.holder().encode()));
      case Command.RevokePermits revocation ->
          builder.setLosePlaces(
              WorkflowProto.LosePlaces.newBuilder()
                  .addAllHolders(revocation.holders().stream().map(Holder::encode).toList()));
      case Command.RaiseFormat r ->
          builder.setRaise(
              WorkflowProto.Raise.newBuilder().setFormat(r.format()).setClusterId(r.clusterId()));
      case Command.CreateSchedule s ->
          builder.setCreateSchedule(
              WorkflowProto.CreateSchedule.newBuilder()
                  .setSchedule(s.schedule().encode())
                  .setRequestId(s.requestId())
                  .setReplace(s.replace())
                  .setSeen(s.expectedRevision()));
      case Command.ChangeSchedule s -> {
        WorkflowProto.ChangeSchedule.Builder change =
            WorkflowProto.ChangeSchedule.newBuilder()
                .setId(s.id())
                .setRequestId(s.requestId())
                .setAction(action(s.action()))
                .addAllTimesMs(s.timesMs())
                .setTypeVersion(s.version())
                .setSeen(s.expectedRevision());
        builder.setChangeSchedule(
            s.nextMs() == Schedule.NEVER ? change : change.setNextMs(s.nextMs()));
      }
      case Command.ScheduleDue d -> {
        WorkflowProto.ScheduleDue.Builder due =
            WorkflowProto.ScheduleDue.newBuilder()
                .setId(d.id())
                .setDueMs(d.dueMs())
                .setCoalesces(d.coalesces())
                .setTypeVersion(d.version());
        if (d.missedCount() > 0) {
          due.setPassedMs(d.passedMs()).setLeftOut(d.missedCount());
        }
        builder.setScheduleDue(d.nextMs() == Schedule.NEVER ? due : due.setNextMs(d.nextMs()));
      }
      case Command.RetimeSchedule r -> {
        WorkflowProto.RetimeSchedule.Builder retime =
            WorkflowProto.RetimeSchedule.newBuilder().setId(r.id()).setDueMs(r.dueMs());
        builder.setRetimeSchedule(
            r.nextMs() == Schedule.NEVER ? retime : retime.setNextMs(r.nextMs()));
      }
      case Command.UpdateRoster e -> builder.setRoster(e.roster().encode());
      case Command.Wake w ->
          builder.setWake(WorkflowProto.Wake.newBuilder().setRun(ref(w.run(), w.slot())));
    }
    return builder.build();
  }

  /**
   * Returns the version to send a command with. The commands that precede {@link Format#EXECUTABLE}
   * keep their first versions, so a node that was not upgraded stalls the cluster without stopping.
   */
  private static int requiredApplierVersion(Command command) {
    return switch (command) {
      case Command.Announce _, Command.UpdateRoster _ -> 2;
      case Command.RaiseFormat _ -> 3;
      default -> 11;
    };
  }

  /**
   * Decodes the result of {@link #encode}.
   *
   * @throws UnknownCommandException if this release cannot apply the command
   */
  public static Command decode(byte[] bytes, int at, int length) {
    ByteString encoded = UnsafeByteOperations.unsafeWrap(bytes, at, length);
    Command fastPathCommand = StepCodec.decodeCommand(encoded);
    return fastPathCommand != null ? fastPathCommand : decode(encoded);
  }

  private static Command decode(ByteString encoded) {
    WorkflowProto.Command command;
    try {
      command = RecordCodec.parse(WorkflowProto.Command.parser(), encoded);
    } catch (InvalidProtocolBufferException malformed) {
      throw new UnknownCommandException(
          "a command that cannot be read (" + malformed.getMessage() + ")");
    }
    if (command.getVersion() > APPLIER_VERSION) {
      throw new UnknownCommandException(
          "a command of version "
              + command.getVersion()
              + " (the newest known is "
              + APPLIER_VERSION
              + ")");
    }
    return CommandDecoder.decode(command);
  }

  public static WorkflowProto.Start start(Command.Start s) {
    WorkflowProto.Start.Builder start =
        WorkflowProto.Start.newBuilder()
            .setWorkflowId(s.workflowId())
            .setType(s.type())
            .setTypeVersion(s.version())
            .setInput(UnsafeByteOperations.unsafeWrap(s.input()))
            .addAllHeaders(WireCodec.encode(s.headers()))
            .setDelayMs(s.delayMs());
    return (s.timeoutMs() == RunInfo.Origin.NO_DEADLINE ? start : start.setTimeoutMs(s.timeoutMs()))
        .build();
  }

  public static Command.Start start(long timeMs, WorkflowProto.Start s) {
    return new Command.Start(
        timeMs,
        s.getWorkflowId(),
        s.getType(),
        s.getTypeVersion(),
        s.getInput().toByteArray(),
        s.hasTimeoutMs() ? s.getTimeoutMs() : RunInfo.Origin.NO_DEADLINE,
        WireCodec.decode(s.getHeadersList()),
        s.getDelayMs());
  }

  private static WorkflowProto.Restart restart(Command.Restart r) {
    WorkflowProto.Restart.Builder restart =
        WorkflowProto.Restart.newBuilder()
            .setWorkflowId(r.workflowId())
            .setSource(r.sourceRun())
            .setTypeVersion(r.version())
            .setSentSignals(r.signalCount())
            .setRequestId(r.requestId())
            .setBy(r.requester())
            .setInput(UnsafeByteOperations.unsafeWrap(r.input()))
            .setStartInput(UnsafeByteOperations.unsafeWrap(r.startInput()));
    for (Command.Restart.BranchPrefix part : r.prefixes()) {
      restart.addParts(
          WorkflowProto.Restart.Part.newBuilder()
              .setBranch(RecordCodec.branch(part.branch()))
              .addAllOutcomes(part.outcomes())
              .addAllTimesMs(part.timesMs()));
    }
    r.signals().forEach(entry -> restart.addSignals(RecordCodec.inboxRecord(entry)));
    return (r.keys().getSerializedSize() == 0 ? restart : restart.setKeys(r.keys())).build();
  }

  private static WorkflowProto.ChangeSchedule.Action action(Command.ScheduleAction action) {
    return switch (action) {
      case PAUSE -> WorkflowProto.ChangeSchedule.Action.ACTION_PAUSE;
      case RESUME -> WorkflowProto.ChangeSchedule.Action.ACTION_RESUME;
      case DELETE -> WorkflowProto.ChangeSchedule.Action.ACTION_DELETE;
      case BACKFILL -> WorkflowProto.ChangeSchedule.Action.ACTION_BACKFILL;
    };
  }

  private static WorkflowProto.RunRef ref(long run, int slot) {
    return WorkflowProto.RunRef.newBuilder().setRun(run).setSlot(slot).build();
  }
}
