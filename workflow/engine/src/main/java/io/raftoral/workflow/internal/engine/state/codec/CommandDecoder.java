package io.raftoral.workflow.internal.engine.state.codec;

import io.raftoral.proto.Roster;
import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.model.Epoch;
import io.raftoral.workflow.internal.engine.state.model.ExpiryPartition;
import io.raftoral.workflow.internal.engine.state.model.Outcome.InboxEntry;
import io.raftoral.workflow.internal.wire.Holder;
import io.raftoral.workflow.internal.wire.QueueCodec;
import io.raftoral.workflow.internal.wire.Schedule;
import io.raftoral.workflow.internal.wire.UnknownCommandException;
import io.raftoral.workflow.internal.wire.WarningCodec;
import io.raftoral.workflow.internal.wire.WireCodec;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;

/**
 * Converts a parsed command message to its {@link Command}, with one method for each larger kind.
 */
final class CommandDecoder {
  private CommandDecoder() {}

  static Command decode(WorkflowProto.Command command) {
    long timeMs = command.getTimeMs();
    return switch (command.getKindCase()) {
      case START -> CommandCodec.start(timeMs, command.getStart());
      case RESTART -> restart(timeMs, command.getRestart());
      case SIGNAL -> signal(timeMs, command.getSignal());
      case DECIDE_STEP -> new Command.DecideStep(timeMs, command.getDecideStep());
      case REPORT_BUG -> new Command.ReportBug(timeMs, command.getReportBug());
      case CANCEL -> cancel(timeMs, command.getCancel());
      case EXPIRE -> expire(timeMs, command.getExpire());
      case ASSIGN -> assignSlots(timeMs, command.getAssign());
      case CHECKPOINT -> checkpoint(timeMs, command.getCheckpoint());
      case INTENT -> intent(timeMs, command.getIntent());
      case REST -> sleep(timeMs, command.getRest());
      case DIVERGED -> diverged(timeMs, command.getDiverged());
      case FORGET -> removeFinished(timeMs, command.getForget());
      case EXPIRE_FINISHED -> expireFinished(timeMs, command.getExpireFinished());
      case ADVANCE_EXPORT -> ExportCodec.decodeAdvance(timeMs, command.getAdvanceExport());
      case CHANGE_RECOVERY ->
          new Command.ChangeRecovery(timeMs, WireCodec.decode(command.getChangeRecovery()));
      case CHANGE_EXPORTER ->
          new Command.ChangeExporter(timeMs, WireCodec.decode(command.getChangeExporter()));
      case CONTINUE_WORK -> new Command.ContinueWork(timeMs, command.getContinueWork());
      case MIGRATE_FINISHED ->
          new Command.MigrateFinished(timeMs, command.getMigrateFinished().getMaxRuns());
      case DELETE_RUN -> delete(timeMs, command.getDeleteRun());
      case WAKE -> wake(timeMs, command.getWake().getRun());
      case PROGRESS -> progress(timeMs, command.getProgress());
      case RECORD_EXECUTION -> recordExecution(timeMs, command.getRecordExecution());
      case END_EXECUTION -> endExecution(timeMs, command.getEndExecution());
      case ANNOUNCE -> announce(timeMs, command.getAnnounce());
      case START_AGAIN -> startWithOptions(timeMs, command.getStartAgain());
      case RAISE ->
          new Command.RaiseFormat(
              timeMs, command.getRaise().getFormat(), command.getRaise().getClusterId());
      case CREATE_SCHEDULE -> createSchedule(timeMs, command.getCreateSchedule());
      case CHANGE_SCHEDULE -> changeSchedule(timeMs, command.getChangeSchedule());
      case SCHEDULE_DUE -> scheduleDue(timeMs, command.getScheduleDue());
      case RETIME_SCHEDULE -> retimeSchedule(timeMs, command.getRetimeSchedule());
      case PUT_QUEUE -> new Command.PutQueue(timeMs, QueueCodec.decode(command.getPutQueue()));
      case CHANGE_QUEUE ->
          new Command.ChangeQueue(timeMs, QueueCodec.decode(command.getChangeQueue()));
      case ACCEPT_CHANGE ->
          new Command.AcceptChange(timeMs, WireCodec.decode(command.getAcceptChange()));
      case PAUSE_TYPE -> new Command.PauseType(timeMs, QueueCodec.decode(command.getPauseType()));
      case ASK_PLACE -> requestPermit(timeMs, command.getAskPlace());
      case RETURN_PLACE ->
          new Command.ReleasePermits(
              timeMs,
              Holder.decode(command.getReturnPlace().getHolder()),
              command.getReturnPlace().getNumbersList());
      case PASS_PLACE -> transferPermit(timeMs, command.getPassPlace());
      case KEEP_PLACES ->
          new Command.RenewPermits(timeMs, Holder.decode(command.getKeepPlaces().getHolder()));
      case LOSE_PLACES ->
          new Command.RevokePermits(
              timeMs,
              command.getLosePlaces().getHoldersList().stream().map(Holder::decode).toList());
      case QUEUE_DUE -> new Command.QueueDue(timeMs, command.getQueueDue().getNamesList());
      case ROSTER ->
          new Command.UpdateRoster(
              timeMs, Roster.decode(command.getRoster(), UnknownCommandException::new));
      case KIND_NOT_SET -> throw new UnknownCommandException("a kind of command");
    };
  }

  private static Command signal(long timeMs, WorkflowProto.Signal s) {
    return new Command.Signal(
        timeMs,
        s.getWorkflowId(),
        s.getRequestId(),
        s.getName(),
        s.getValue().toByteArray(),
        s.getUpdate(),
        s.getRun(),
        s.getStrict(),
        s.getBy(),
        s.getValidated());
  }

  private static Command cancel(long timeMs, WorkflowProto.Cancel c) {
    return new Command.Cancel(
        timeMs,
        c.getWorkflowId(),
        c.getRequestId(),
        c.getReason(),
        c.getTerminate(),
        c.getRun(),
        c.getBy(),
        c.getEffectInFlight());
  }

  private static Command expire(long timeMs, WorkflowProto.Expire e) {
    return new Command.Expire(
        timeMs,
        e.getRun().getRun(),
        e.getRun().getSlot(),
        e.getUndo(),
        Epoch.of(e.getEpoch()),
        e.getEffectInFlight(),
        WarningCodec.decode(e.getWarnings()));
  }

  private static Command assignSlots(long timeMs, WorkflowProto.Assign a) {
    return new Command.AssignSlots(
        timeMs,
        a.getFrom(),
        a.getPartsList().stream()
            .map(part ->
                new Command.AssignSlots.Assignment(
                    BitSet.valueOf(part.getSlots().toByteArray()), Holder.decode(part.getTo())))
            .toList(),
        a.getTypesList().stream().map(RecordCodec::type).toList(),
        a.hasMarked() ? BitSet.valueOf(a.getMarked().toByteArray()) : null);
  }

  private static Command checkpoint(long timeMs, WorkflowProto.Checkpoint c) {
    return new Command.Checkpoint(
        timeMs,
        c.getRun().getRun(),
        c.getRun().getSlot(),
        RecordCodec.branch(c.getBranch()),
        RecordCodec.decodeAuthor(c.getBy()),
        c.getBase(),
        c.getFirst(),
        c.getOutcomesList());
  }

  private static Command intent(long timeMs, WorkflowProto.Intent i) {
    return new Command.Intent(
        timeMs,
        i.getRun().getRun(),
        i.getRun().getSlot(),
        RecordCodec.branch(i.getBranch()),
        RecordCodec.decodeAuthor(i.getBy()),
        i.getBase(),
        i.getPosition());
  }

  private static Command sleep(long timeMs, WorkflowProto.Sleep r) {
    return new Command.Sleep(
        timeMs,
        r.getRun().getRun(),
        r.getRun().getSlot(),
        Epoch.of(r.getTerm()),
        r.getRevision(),
        r.getWakeMs(),
        r.getActivitiesList().stream().map(WireCodec::decode).toList(),
        Holder.decode(r.getHolder()),
        r.getPlacesList());
  }

  private static Command diverged(long timeMs, WorkflowProto.Diverged d) {
    return new Command.Diverged(
        timeMs,
        d.getWorkflowId(),
        d.getRun(),
        WireCodec.decode(d.getDivergence()),
        d.getRequestId());
  }

  private static Command removeFinished(long timeMs, WorkflowProto.Forget f) {
    return new Command.RemoveFinished(
        timeMs,
        f.getEndedBeforeMs(),
        f.getKeepAwaited(),
        refs(f.getRunsList()),
        refs(f.getNextList()));
  }

  private static Command expireFinished(long timeMs, WorkflowProto.ExpireFinished e) {
    return new Command.ExpireFinished(
        timeMs,
        new ExpiryPartition(e.getType(), RecordCodec.status(e.getStatus())),
        e.getEndedBeforeMs(),
        e.getMaxRuns(),
        e.getMaxLookups());
  }

  private static Command delete(long timeMs, WorkflowProto.DeleteRun d) {
    return new Command.Delete(timeMs, d.getWorkflowId(), d.getRun(), d.getRequestId());
  }

  private static Command wake(long timeMs, WorkflowProto.RunRef run) {
    return new Command.Wake(timeMs, run.getRun(), run.getSlot());
  }

  private static Command progress(long timeMs, WorkflowProto.Progress p) {
    return new Command.Progress(
        timeMs,
        p.getRun().getRun(),
        p.getRun().getSlot(),
        RecordCodec.branch(p.getBranch()),
        Epoch.of(p.getTerm()),
        p.getPosition(),
        p.getFirst(),
        p.getValue().toByteArray());
  }

  private static Command recordExecution(long timeMs, WorkflowProto.RecordExecution r) {
    return new Command.RecordExecution(
        timeMs,
        Epoch.of(r.getEpoch()),
        Holder.decode(r.getHolder()),
        ExecutionCodec.decode(r.getRecord()));
  }

  private static Command endExecution(long timeMs, WorkflowProto.EndExecution e) {
    return new Command.EndExecution(timeMs, Epoch.of(e.getEpoch()), e.getId(), e.getHasResult());
  }

  private static Command announce(long timeMs, WorkflowProto.Announce a) {
    return new Command.Announce(timeMs, RecordCodec.node(a), a.getRequestId());
  }

  private static Command startWithOptions(long timeMs, WorkflowProto.StartWithOptions s) {
    return new Command.StartWithOptions(
        CommandCodec.start(timeMs, s.getStart()),
        s.getRequestId(),
        WireCodec.decode(s.getReuse()),
        s.getSignal(),
        s.getSignalValue().toByteArray(),
        s.getStrict(),
        s.hasQueue() ? QueueCodec.decode(s.getQueue()) : null,
        s.getValidated(),
        s.getUpdate());
  }

  private static Command changeSchedule(long timeMs, WorkflowProto.ChangeSchedule s) {
    return new Command.ChangeSchedule(
        timeMs,
        s.getId(),
        s.getRequestId(),
        action(s.getAction()),
        s.hasNextMs() ? s.getNextMs() : Schedule.NEVER,
        s.getTimesMsList(),
        s.getTypeVersion(),
        s.getSeen());
  }

  private static Command scheduleDue(long timeMs, WorkflowProto.ScheduleDue d) {
    return new Command.ScheduleDue(
        timeMs,
        d.getId(),
        d.getDueMs(),
        d.hasNextMs() ? d.getNextMs() : Schedule.NEVER,
        d.getTypeVersion(),
        d.hasPassedMs() ? d.getPassedMs() : d.getDueMs(),
        d.getLeftOut(),
        d.getCoalesces());
  }

  private static Command retimeSchedule(long timeMs, WorkflowProto.RetimeSchedule r) {
    return new Command.RetimeSchedule(
        timeMs, r.getId(), r.getDueMs(), r.hasNextMs() ? r.getNextMs() : Schedule.NEVER);
  }

  private static Command requestPermit(long timeMs, WorkflowProto.RequestPermit a) {
    return new Command.RequestPermit(
        timeMs,
        Holder.decode(a.getHolder()),
        a.getNumber(),
        QueueCodec.decode(a.getEntry()),
        new Command.RunRef(a.getRun().getRun(), a.getRun().getSlot()),
        a.getEffect(),
        a.getReturnedList());
  }

  private static Command transferPermit(long timeMs, WorkflowProto.PassPlace p) {
    Command.RunRef run = new Command.RunRef(p.getRun().getRun(), p.getRun().getSlot());
    return new Command.TransferPermit(
        timeMs, Holder.decode(p.getHolder()), p.getNumber(), run, p.getEffect(), p.getPasses());
  }

  private static Command createSchedule(long timeMs, WorkflowProto.CreateSchedule c) {
    return new Command.CreateSchedule(
        timeMs, Schedule.decode(c.getSchedule()), c.getRequestId(), c.getReplace(), c.getSeen());
  }

  private static Command.Restart restart(long timeMs, WorkflowProto.Restart r) {
    List<InboxEntry> signals = new ArrayList<>();
    for (WorkflowProto.InboxRecord signal : r.getSignalsList()) {
      signals.add(RecordCodec.decodeInbox(signals.size() + 1L, signal));
    }
    return new Command.Restart(
        timeMs,
        r.getWorkflowId(),
        r.getSource(),
        r.getTypeVersion(),
        r.getPartsList().stream()
            .map(part ->
                new Command.Restart.BranchPrefix(
                    RecordCodec.branch(part.getBranch()),
                    part.getOutcomesList(),
                    part.getTimesMsList()))
            .toList(),
        signals,
        r.getSentSignals(),
        r.getRequestId(),
        r.getBy(),
        r.getInput().toByteArray(),
        r.getStartInput().toByteArray(),
        r.getKeys());
  }

  private static Command.ScheduleAction action(WorkflowProto.ChangeSchedule.Action action) {
    return switch (action) {
      case ACTION_PAUSE -> Command.ScheduleAction.PAUSE;
      case ACTION_RESUME -> Command.ScheduleAction.RESUME;
      case ACTION_DELETE -> Command.ScheduleAction.DELETE;
      case ACTION_BACKFILL -> Command.ScheduleAction.BACKFILL;
      case UNRECOGNIZED -> throw new UnknownCommandException("what happens to a schedule");
    };
  }

  private static List<Command.RunRef> refs(List<WorkflowProto.RunRef> runs) {
    return runs.stream().map(run -> new Command.RunRef(run.getRun(), run.getSlot())).toList();
  }
}
