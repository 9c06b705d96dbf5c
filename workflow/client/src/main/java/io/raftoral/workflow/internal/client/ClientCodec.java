package io.raftoral.workflow.internal.client;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import io.raftoral.proto.v1.ClientProto;
import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.workflow.HistoryPage;
import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.RefusedException.RefusalDetail;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Answer.Refusal;
import io.raftoral.workflow.internal.wire.Format;
import io.raftoral.workflow.internal.wire.Holder;
import io.raftoral.workflow.internal.wire.QueueCodec;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.Result;
import io.raftoral.workflow.internal.wire.UnknownCommandException;
import io.raftoral.workflow.internal.wire.WarningCodec;
import io.raftoral.workflow.internal.wire.WireCodec;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes the client protocol ({@code client.proto}). Decoding validates each message.
 */
public final class ClientCodec {
  private ClientCodec() {}

  /**
   * A request with its transport flags.
   *
   * @param forwarded whether a node has forwarded the request, which is then not forwarded again
   * @param relayed whether a node sent it to the leader because it cannot reach the workflow's
   *     owner
   */
  public record Call(Request request, boolean forwarded, boolean relayed) {
    /** A request that is not relayed. */
    public Call(Request request, boolean forwarded) {
      this(request, forwarded, false);
    }
  }

  /**
   * A response with a leader hint.
   *
   * @param leaderAddress {@code host:port} of the leader as the answering node knows it, empty if
   *     it knows none
   */
  public record Reply(Answer answer, String leaderAddress) {}

  /** Encodes a request. */
  public static byte[] encode(Call call) {
    ClientProto.Request.Builder out =
        ClientProto.Request.newBuilder()
            .setForwarded(call.forwarded())
            .setRelayed(call.relayed())
            .setKnowsReferences(true);
    out.setStrict(call.request() instanceof Request.Strict);
    switch (call.request().plain()) {
      case Request.Strict nested ->
          throw new IllegalArgumentException("a request that is strict twice: " + nested);
      case Request.Start start -> out.setStart(start(start));
      case Request.StartAgain startAgain -> {
        ClientProto.StartAgain.Builder body =
            ClientProto.StartAgain.newBuilder()
                .setStart(start(startAgain.start()))
                .setRequestId(startAgain.requestId())
                .setReuse(WireCodec.encode(startAgain.reuse()))
                .setSignal(startAgain.signal())
                .setSignalJson(wrap(startAgain.signalJson()));
        QueueEntry queue = startAgain.queue();
        if (queue != null) {
          body.setQueue(QueueCodec.encode(queue));
        }
        if (startAgain.update()) {
          out.setStartAndUpdate(body);
        } else if (queue != null) {
          out.setStartQueued(body);
        } else if (startAgain.start().delayMs() != 0) {
          out.setStartLater(body);
        } else {
          out.setStartAgain(body);
        }
      }
      case Request.Signal signal -> {
        ClientProto.Signal.Builder body =
            ClientProto.Signal.newBuilder()
                .setWorkflowId(signal.workflowId())
                .setRequestId(signal.requestId())
                .setName(signal.name())
                .setValueJson(wrap(signal.json()))
                .setUpdate(signal.update())
                .setRun(signal.run())
                .setBy(signal.by());
        var ignored =
            signal.run() == Request.Command.ANY_RUN ? out.setSignal(body) : out.setSignalRun(body);
      }
      case Request.Cancel cancel -> {
        ClientProto.Cancel.Builder body =
            ClientProto.Cancel.newBuilder()
                .setWorkflowId(cancel.workflowId())
                .setRequestId(cancel.requestId())
                .setReason(cancel.reason())
                .setTerminate(cancel.terminate())
                .setRun(cancel.run())
                .setBy(cancel.by());
        var ignored =
            cancel.run() == Request.Command.ANY_RUN ? out.setCancel(body) : out.setCancelRun(body);
      }
      case Request.Restart restart -> {
        ClientProto.Restart.Builder body =
            ClientProto.Restart.newBuilder()
                .setWorkflowId(restart.workflowId())
                .setPosition(restart.position())
                .setVersion(restart.version())
                .setRequestId(restart.requestId())
                .setRun(restart.run())
                .setBy(restart.by())
                .setDropsSignals(restart.dropsSignals());
        if (restart.expectedSteps() != Request.Restart.ANY_STEPS) {
          body.setExpectedSteps(restart.expectedSteps());
        }
        boolean plain = restart.run() == Request.Command.ANY_RUN && !restart.dropsSignals();
        var ignored = plain ? out.setRestart(body) : out.setRestartRun(body);
      }
      case Request.CompleteStep step ->
          out.setCompleteStep(
              ClientProto.CompleteStep.newBuilder()
                  .setWorkflowId(step.workflowId())
                  .setRequestId(step.requestId())
                  .setStep(step.step())
                  .setRun(step.run())
                  .setAt(step.at())
                  .setJson(ByteString.copyFrom(step.json()))
                  .setBy(step.by()));
      case Request.DecideStep step -> {
        ClientProto.DecideStep.Builder body =
            ClientProto.DecideStep.newBuilder()
                .setWorkflowId(step.workflowId())
                .setRequestId(step.requestId())
                .setStep(step.step())
                .setFail(step.fail())
                .setConfirmed(step.confirmed())
                .setRun(step.run())
                .setBy(step.by());
        out.setDecideStep(
            step.position() == Request.DecideStep.OPEN_RUN
                ? body
                : body.setPosition(step.position()));
      }
      case Request.ChangeExporter change -> out.setChangeExporter(WireCodec.encode(change));
      case Request.Delete delete ->
          out.setDeleteRun(
              WorkflowProto.DeleteRun.newBuilder()
                  .setWorkflowId(delete.workflowId())
                  .setRun(delete.run())
                  .setRequestId(delete.requestId()));
      case Request.Diverged diverged ->
          out.setDiverged(
              WorkflowProto.Diverged.newBuilder()
                  .setWorkflowId(diverged.workflowId())
                  .setRun(diverged.run())
                  .setDivergence(WireCodec.encode(diverged.divergence()))
                  .setRequestId(diverged.requestId()));
      case Request.Announce announce -> out.setAnnounce(ClusterCodec.encode(announce));
      case Request.CreateSchedule create when create.schedule().window().isLimited() ->
          out.setCreateScheduleWithWindow(ClusterCodec.encode(create));
      case Request.CreateSchedule create when create.schedule().runTimeoutMs() != 0 ->
          out.setCreateScheduleWithTimeout(ClusterCodec.encode(create));
      case Request.CreateSchedule create -> out.setCreateSchedule(ClusterCodec.encode(create));
      case Request.ChangeSchedule change -> out.setChangeSchedule(ClusterCodec.encode(change));
      case Request.PutQueue put -> out.setPutQueue(QueueCodec.encode(put));
      case Request.ChangeQueue change -> out.setChangeQueue(QueueCodec.encode(change));
      case Request.AcceptChange accept -> out.setAcceptChange(WireCodec.encode(accept));
      case Request.PauseType pause -> out.setPauseType(QueueCodec.encode(pause));
      case Request.AskRecovery ask -> out.setAskRecovery(ask.afterId());
      case Request.AskFailingSteps ask -> out.setAskFailingSteps(ask.workflowId());
      case Request.AskInbox ask ->
          out.setAskInbox(
              ClientProto.AskInbox.newBuilder()
                  .setWorkflowId(ask.workflowId())
                  .setAfterSequence(ask.afterSequence()));
      case Request.ChangeRecovery change -> out.setChangeRecovery(WireCodec.encode(change));
      case Request.AskQueues ask ->
          out.setAskQueues(
              ClientProto.AskQueues.newBuilder().setName(ask.name()).setAfter(ask.after()));
      case Request.AskSchedules ask ->
          out.setAskSchedules(
              ClientProto.AskSchedules.newBuilder()
                  .setId(ask.id())
                  .setKnowsExtendedCron(true)
                  .setFormat(Format.NEWEST));
      case Request.AwaitUpdate await ->
          out.setAwaitUpdate(
              ClientProto.AwaitUpdate.newBuilder()
                  .setWorkflowId(await.workflowId())
                  .setRequestId(await.requestId()));
      case Request.Query query ->
          out.setQuery(
              ClientProto.Query.newBuilder()
                  .setWorkflowId(query.workflowId())
                  .setName(query.name())
                  .setArgumentJson(wrap(query.argumentJson()))
                  .setOpensRefusals(true));
      case Request.AwaitEnd await ->
          out.setAwaitEnd(
              ClientProto.AwaitEnd.newBuilder()
                  .setWorkflowId(await.workflowId())
                  .setRun(await.run()));
      case Request.Describe describe ->
          out.setDescribe(
              ClientProto.Describe.newBuilder()
                  .setWorkflowId(describe.workflowId())
                  .setRun(describe.run()));
      case Request.ListRuns list -> out.setListRuns(RunCodec.filter(list.filter()));
      case Request.History history ->
          out.setHistory(
              ClientProto.History.newBuilder()
                  .setWorkflowId(history.workflowId())
                  .setPageToken(history.pageToken())
                  .setLimit(history.limit() == HistoryPage.MAX_PAGE_SIZE ? 0 : history.limit()));
      case Request.Replicas replicas ->
          out.setReplicas(
              ClientProto.Replicas.newBuilder()
                  .setWorkflowId(replicas.workflowId())
                  .setDecision(decision(replicas.decision()))
                  .setThreads(replicas.threads())
                  .setNode(replicas.node()));
      case Request.TakeBackup backup ->
          out.setBackup(
              ClientProto.Backup.newBuilder()
                  .setView(backup.view())
                  .setCursor(wrap(backup.cursor()))
                  .setStale(backup.stale()));
      case Request.ChangeMember change ->
          out.setChangeMember(
              ClientProto.ChangeMember.newBuilder()
                  .setMemberId(change.memberId())
                  .setNextRevision(change.nextRevision())
                  .setKind(ClusterCodec.kind(change.kind()))
                  .setNode(change.node())
                  .setAddress(change.address())
                  .setVote(change.vote()));
      case Request.AskMembers members ->
          out.setAskMembers(ClientProto.AskMembers.newBuilder().setNewest(members.newest()));
      case Request.AskCluster cluster ->
          out.setAskCluster(ClientProto.AskCluster.newBuilder().setBrief(cluster.brief()));
      case Request.AskNode node ->
          out.setAskNode(ClientProto.AskNode.newBuilder().setBrief(node.brief()));
      case Request.OfWorker task -> out.setTask(TaskCodec.encode(task));
      case Request.AskTypes ignored -> out.setAskTypes(ClientProto.AskTypes.getDefaultInstance());
      case Request.Search search -> out.setSearch(RunCodec.encode(search.search()));
      case Request.AskStatistics ask ->
          out.setAskStatistics(ClientProto.AskStatistics.newBuilder().setSeconds(ask.seconds()));
      case Request.AskPermit ask ->
          out.setAskPermit(
              ClientProto.AskPermit.newBuilder()
                  .setHolder(ask.holder().encode())
                  .setLeaving(ask.leaving())
                  .setClosing(ask.closing())
                  .setBusy(ask.busy())
                  .setUrgent(ask.urgent())
                  .setAppliedIndex(ask.appliedIndex())
                  .setLongRunning(wrap(ask.longRunning().toByteArray()))
                  .addAllGone(ask.gone()));
      case Request.AwaitChanges watch -> out.setAwaitChanges(WaitCodec.encode(watch));
      case Request.UpdateWaits update -> out.setUpdateWaits(WaitCodec.encode(update));
      case Request.PollWaits poll -> out.setPollWaits(poll.session());
      case Request.ExtendLease extend ->
          out.setExtendLease(
              ClientProto.ExtendLease.newBuilder()
                  .setHolder(extend.holder().encode())
                  .addAllVoters(extend.voters()));
      case Request.AskExtensionAge ask ->
          out.setAskExtensionAge(
              ClientProto.AskExtensionAge.newBuilder()
                  .setHolder(ask.holder().encode())
                  .setOwner(ask.owner().encode()));
      case Request.OfStore store -> out.setStore(StoreCodec.encode(store));
      case Request.ReadExport export -> out.setReadExport(StoreCodec.encode(export));
      case Request.Probe probe -> out.setProbe(probe.holder().encode());
      case Request.ReplayRuns replay -> out.setReplayRuns(BuildCodec.encode(replay));
      case Request.AcceptBuild accept ->
          out.setAcceptBuild(ClientProto.AcceptBuild.newBuilder().setNode(accept.node()));
      case Request.Bundle bundle ->
          out.setBundle(
              ClientProto.Bundle.newBuilder()
                  .setHolder(bundle.holder().encode())
                  .setTerm(bundle.term())
                  .setNumber(bundle.number())
                  .addAllCommands(bundle.commands().stream().map(ClientCodec::wrap).toList()));
    }
    return out.build().toByteArray();
  }

  private static ClientProto.Start start(Request.Start start) {
    ClientProto.Start.Builder out =
        ClientProto.Start.newBuilder()
            .setType(start.type())
            .setVersion(start.version())
            .setWorkflowId(start.workflowId())
            .setInputJson(wrap(start.inputJson()))
            .addAllHeaders(WireCodec.encode(start.headers()))
            .setDelayMs(start.delayMs());
    return (start.timeoutMs() == Request.Start.NO_TIMEOUT
            ? out
            : out.setTimeoutMs(start.timeoutMs()))
        .build();
  }

  private static Request.Start start(ClientProto.Start in) throws InvalidProtocolBufferException {
    return new Request.Start(
        in.getType(),
        nonNegative("version", in.getVersion()),
        in.getWorkflowId(),
        in.getInputJson().toByteArray(),
        in.hasTimeoutMs() ? in.getTimeoutMs() : Request.Start.NO_TIMEOUT,
        WireCodec.decode(in.getHeadersList()),
        in.getDelayMs());
  }

  private static Request.StartAgain startAgain(ClientProto.StartAgain in, boolean update)
      throws InvalidProtocolBufferException {
    return new Request.StartAgain(
        start(in.getStart()),
        in.getRequestId(),
        reuse(in.getReuse()),
        in.getSignal(),
        in.getSignalJson().toByteArray(),
        false,
        in.hasQueue() ? QueueMessages.checked(() -> QueueCodec.decode(in.getQueue())) : null,
        update);
  }

  private static Request.Signal signal(ClientProto.Signal in) {
    return new Request.Signal(
        in.getWorkflowId(),
        in.getRequestId(),
        in.getName(),
        in.getValueJson().toByteArray(),
        in.getUpdate(),
        in.getRun(),
        false,
        in.getBy());
  }

  private static Request.CompleteStep completeStep(ClientProto.CompleteStep in) {
    return new Request.CompleteStep(
        in.getWorkflowId(),
        in.getRequestId(),
        in.getStep(),
        in.getRun(),
        in.getAt(),
        in.getJson().toByteArray(),
        in.getBy());
  }

  private static Request.DecideStep decideStep(ClientProto.DecideStep in) {
    return new Request.DecideStep(
        in.getWorkflowId(),
        in.getRequestId(),
        in.getStep(),
        in.getFail(),
        in.getRun(),
        in.getBy(),
        in.hasPosition() ? in.getPosition() : Request.DecideStep.OPEN_RUN,
        in.getConfirmed());
  }

  private static Request.Cancel cancel(ClientProto.Cancel in) {
    return new Request.Cancel(
        in.getWorkflowId(),
        in.getRequestId(),
        in.getReason(),
        in.getTerminate(),
        in.getRun(),
        in.getBy());
  }

  private static Request.Restart restart(ClientProto.Restart in)
      throws InvalidProtocolBufferException {
    return new Request.Restart(
        in.getWorkflowId(),
        in.getPosition(),
        nonNegative("version", in.getVersion()),
        in.getRequestId(),
        in.getRun(),
        in.getBy(),
        in.getDropsSignals(),
        in.hasExpectedSteps() ? in.getExpectedSteps() : Request.Restart.ANY_STEPS);
  }

  private static IdReuse reuse(WorkflowProto.IdReuse reuse) throws InvalidProtocolBufferException {
    try {
      return WireCodec.decode(reuse);
    } catch (UnknownCommandException newer) {
      throw new InvalidProtocolBufferException(String.valueOf(newer.getMessage()));
    }
  }

  /** Decodes a request. */
  public static Call decodeCall(byte[] bytes) throws InvalidProtocolBufferException {
    ClientProto.Request in = ClientProto.Request.parseFrom(bytes);
    Request request =
        switch (in.getBodyCase()) {
          case START -> start(in.getStart());
          case START_AGAIN -> startAgain(in.getStartAgain(), false);
          case START_LATER -> startAgain(in.getStartLater(), false);
          case START_QUEUED -> startAgain(in.getStartQueued(), false);
          case START_AND_UPDATE -> startAgain(in.getStartAndUpdate(), true);
          case SIGNAL -> signal(in.getSignal());
          case SIGNAL_RUN -> signal(in.getSignalRun());
          case CANCEL -> cancel(in.getCancel());
          case CANCEL_RUN -> cancel(in.getCancelRun());
          case COMPLETE_STEP -> completeStep(in.getCompleteStep());
          case DECIDE_STEP -> decideStep(in.getDecideStep());
          case RESTART -> restart(in.getRestart());
          case RESTART_RUN -> restart(in.getRestartRun());
          case CHANGE_EXPORTER -> WireCodec.decode(in.getChangeExporter());
          case DELETE_RUN ->
              new Request.Delete(
                  in.getDeleteRun().getWorkflowId(),
                  in.getDeleteRun().getRun(),
                  in.getDeleteRun().getRequestId());
          case DIVERGED ->
              new Request.Diverged(
                  in.getDiverged().getWorkflowId(),
                  in.getDiverged().getRun(),
                  WireCodec.decode(in.getDiverged().getDivergence()),
                  in.getDiverged().getRequestId());
          case ANNOUNCE -> ClusterCodec.decode(in.getAnnounce());
          case CREATE_SCHEDULE_WITH_TIMEOUT ->
              ClusterCodec.decode(in.getCreateScheduleWithTimeout());
          case CREATE_SCHEDULE_WITH_WINDOW -> ClusterCodec.decode(in.getCreateScheduleWithWindow());
          case CREATE_SCHEDULE -> ClusterCodec.decode(in.getCreateSchedule());
          case CHANGE_SCHEDULE -> ClusterCodec.decode(in.getChangeSchedule());
          case PUT_QUEUE -> QueueMessages.checked(() -> QueueCodec.decode(in.getPutQueue()));
          case CHANGE_QUEUE -> QueueMessages.checked(() -> QueueCodec.decode(in.getChangeQueue()));
          case ACCEPT_CHANGE -> WireCodec.decode(in.getAcceptChange());
          case PAUSE_TYPE -> QueueCodec.decode(in.getPauseType());
          case ASK_RECOVERY -> new Request.AskRecovery(in.getAskRecovery());
          case ASK_FAILING_STEPS -> new Request.AskFailingSteps(in.getAskFailingSteps());
          case ASK_INBOX ->
              new Request.AskInbox(
                  in.getAskInbox().getWorkflowId(), in.getAskInbox().getAfterSequence());
          case CHANGE_RECOVERY -> WireCodec.decode(in.getChangeRecovery());
          case ASK_QUEUES ->
              new Request.AskQueues(in.getAskQueues().getName(), in.getAskQueues().getAfter());
          case ASK_SCHEDULES -> new Request.AskSchedules(in.getAskSchedules().getId());
          case AWAIT_UPDATE ->
              new Request.AwaitUpdate(
                  in.getAwaitUpdate().getWorkflowId(), in.getAwaitUpdate().getRequestId());
          case QUERY ->
              new Request.Query(
                  in.getQuery().getWorkflowId(),
                  in.getQuery().getName(),
                  in.getQuery().getArgumentJson().toByteArray());
          case AWAIT_END ->
              new Request.AwaitEnd(in.getAwaitEnd().getWorkflowId(), in.getAwaitEnd().getRun());
          case DESCRIBE ->
              new Request.Describe(in.getDescribe().getWorkflowId(), in.getDescribe().getRun());
          case LIST_RUNS -> new Request.ListRuns(RunCodec.filter(in.getListRuns()));
          case HISTORY ->
              new Request.History(
                  in.getHistory().getWorkflowId(),
                  in.getHistory().getPageToken(),
                  limit(in.getHistory().getLimit()));
          case REPLICAS ->
              new Request.Replicas(
                  in.getReplicas().getWorkflowId(),
                  decision(in.getReplicas().getDecision()),
                  in.getReplicas().getThreads(),
                  in.getReplicas().getNode());
          case BACKUP ->
              new Request.TakeBackup(
                  in.getBackup().getView(),
                  in.getBackup().getCursor().toByteArray(),
                  in.getBackup().getStale());
          case CHANGE_MEMBER ->
              new Request.ChangeMember(
                  ClusterCodec.kind(in.getChangeMember().getKind()),
                  in.getChangeMember().getNode(),
                  in.getChangeMember().getAddress(),
                  in.getChangeMember().getVote(),
                  in.getChangeMember().getMemberId(),
                  in.getChangeMember().getNextRevision());
          case ASK_MEMBERS -> new Request.AskMembers(in.getAskMembers().getNewest());
          case ASK_CLUSTER -> new Request.AskCluster(in.getAskCluster().getBrief());
          case ASK_NODE -> new Request.AskNode(in.getAskNode().getBrief());
          case TASK -> TaskCodec.decode(in.getTask());
          case ASK_TYPES -> new Request.AskTypes();
          case SEARCH -> new Request.Search(RunCodec.decode(in.getSearch()));
          case ASK_STATISTICS ->
              new Request.AskStatistics(ClusterCodec.seconds(in.getAskStatistics()));
          case ASK_PERMIT -> {
            ClientProto.AskPermit ask = in.getAskPermit();
            yield new Request.AskPermit(
                Holder.decode(ask.getHolder()),
                ask.getLeaving(),
                ask.getClosing(),
                ask.getBusy(),
                ask.getUrgent(),
                ask.getAppliedIndex(),
                BitSet.valueOf(ask.getLongRunning().toByteArray()),
                ask.getGoneList());
          }
          case AWAIT_CHANGES -> WaitCodec.decode(in.getAwaitChanges());
          case UPDATE_WAITS -> WaitCodec.decode(in.getUpdateWaits());
          case POLL_WAITS -> new Request.PollWaits(in.getPollWaits());
          case EXTEND_LEASE ->
              new Request.ExtendLease(
                  Holder.decode(in.getExtendLease().getHolder()),
                  in.getExtendLease().getVotersList());
          case ASK_EXTENSION_AGE ->
              new Request.AskExtensionAge(
                  Holder.decode(in.getAskExtensionAge().getHolder()),
                  Holder.decode(in.getAskExtensionAge().getOwner()));
          case STORE -> StoreCodec.decode(in.getStore());
          case READ_EXPORT -> StoreCodec.decode(in.getReadExport());
          case PROBE -> new Request.Probe(Holder.decode(in.getProbe()));
          case REPLAY_RUNS -> BuildCodec.decode(in.getReplayRuns());
          case ACCEPT_BUILD -> new Request.AcceptBuild(in.getAcceptBuild().getNode());
          case BUNDLE ->
              new Request.Bundle(
                  Holder.decode(in.getBundle().getHolder()),
                  in.getBundle().getTerm(),
                  in.getBundle().getNumber(),
                  in.getBundle().getCommandsList().stream().map(ByteString::toByteArray).toList());
          case BODY_NOT_SET ->
              throw new InvalidProtocolBufferException(
                  "the request needs a newer release: upgrade this node, or use another one");
        };
    if (!in.getKnowsReferences()) {
      // The sender would take a reference to the payload store for the value.
      throw senderTooOld();
    }
    return new Call(
        in.getStrict() ? new Request.Strict(request) : request, in.getForwarded(), in.getRelayed());
  }

  static InvalidProtocolBufferException senderTooOld() {
    return new InvalidProtocolBufferException(
        "its sender is older than release 0.10.0: upgrade the sender");
  }

  /** Encodes a response. */
  public static byte[] encode(Reply reply) {
    ClientProto.Answer.Builder out =
        ClientProto.Answer.newBuilder().setLeaderAddress(reply.leaderAddress());
    switch (reply.answer()) {
      case Answer.Refused refused ->
          out.setRefused(
              ClientProto.Refused.newBuilder()
                  .setCode(code(refused.refusal()))
                  .setMessage(refused.message())
                  .setDetail(code(refused.detail())));
      case Answer.Started started ->
          out.setStarted(ClientProto.Started.newBuilder().setRun(started.run()));
      case Answer.Completed completed ->
          out.setEnded(
              ClientProto.Ended.newBuilder()
                  .setStatus(ClientProto.RunStatus.RUN_STATUS_COMPLETED)
                  .setResultJson(wrap(completed.resultJson()))
                  .setRejectsRenames(completed.rejectsRenames())
                  .setResultType(completed.resultType()));
      case Answer.Failed failed -> out.setEnded(encode(failed));
      case Answer.Accepted accepted -> out.setAccepted(ClientProto.Accepted.getDefaultInstance());
      case Answer.Answered answered ->
          out.setAnswered(ClientProto.Answered.newBuilder().setValueJson(wrap(answered.json())));
      case Answer.StillRunning running ->
          out.setStillRunning(ClientProto.StillRunning.getDefaultInstance());
      case Answer.Described described ->
          out.setDescription(
              RunCodec.encode(described.description()).toBuilder()
                  .setCooperative(described.cooperative())
                  .setEdition(described.edition())
                  .setWarnings(WarningCodec.encode(described.warnings())));
      case Answer.Listed listed -> out.setPage(RunCodec.encode(listed));
      case Answer.History history -> out.setHistory(RunCodec.encode(history));
      case Answer.Replicas replicas -> out.setReplicas(RunCodec.encode(replicas.replicas()));
      case Answer.FailingSteps steps -> out.setFailingGroups(steps.page());
      case Answer.Inbox inbox -> out.setInboxPage(inbox.page());
      case Answer.RecoveryPage page ->
          out.setRecoveryPage(
              ClientProto.RecoveryPage.newBuilder()
                  .setState(page.state())
                  .addAllHeldIds(page.heldIds()));
      case Answer.Queues queues -> out.setQueues(QueueMessages.encode(queues));
      case Answer.Schedules schedules -> out.setSchedules(ClusterCodec.encode(schedules));
      case Answer.BackupPart backup ->
          out.setBackupPart(
              ClientProto.BackupPart.newBuilder()
                  .setView(backup.view())
                  .setHeader(wrap(backup.header()))
                  .setData(wrap(backup.data()))
                  .setNext(wrap(backup.next())));
      case Answer.Members members -> out.setMembers(ClusterCodec.encode(members));
      case Answer.Cluster cluster -> out.setCluster(ClusterCodec.encode(cluster.status()));
      case Answer.Node node -> out.setNode(ClusterCodec.encode(node));
      case Answer.TaskBatch batch -> out.setTaskBatch(TaskCodec.encode(batch));
      case Answer.OpenTasks open -> out.setTaskStatus(TaskCodec.encode(open));
      case Answer.Types types -> out.setTypes(ClusterCodec.encode(types.types()));
      case Answer.Matches matches -> out.setMatches(RunCodec.encode(matches));
      case Answer.Statistics statistics ->
          out.setStatistics(ClusterCodec.encode(statistics.statistics()));
      case Answer.Permit permit -> {
        ClientProto.Permit.Builder granted =
            ClientProto.Permit.newBuilder()
                .setVersion(permit.version())
                .setGive(permit.give())
                .setOthersBusy(permit.othersBusy())
                .setExtendable(permit.extendable())
                .setGrace(wrap(permit.grace().toByteArray()))
                .setOf(wrap(permit.of().toByteArray()));
        Holder to = permit.to();
        out.setPermit(to == null ? granted : granted.setTo(to.encode()));
      }
      case Answer.Changes changes -> out.setChanges(WaitCodec.encode(changes));
      case Answer.EndedWaits ended -> out.setEndedWaits(WaitCodec.encode(ended));
      case Answer.ExtensionAge age -> out.setExtensionAgeMs(age.ageMs());
      case Answer.Probed probed -> out.setProbed(probed.report());
      case Answer.Replayed replayed -> out.setReplayed(replayed.report());
      case Answer.BundleReceipt receipt ->
          out.setTaken(
              ClientProto.Taken.newBuilder()
                  .addAllIndexes(receipt.indexes())
                  .setRefusal(receipt.refusal()));
    }
    return out.build().toByteArray();
  }

  /** Decodes a response. */
  public static Reply decodeReply(byte[] bytes) throws InvalidProtocolBufferException {
    ClientProto.Answer in = ClientProto.Answer.parseFrom(bytes);
    Answer answer =
        switch (in.getBodyCase()) {
          case REFUSED ->
              new Answer.Refused(
                  refusal(in.getRefused().getCode()),
                  in.getRefused().getMessage(),
                  detail(in.getRefused()));
          case STARTED -> new Answer.Started(in.getStarted().getRun());
          case ENDED -> ended(in.getEnded());
          case ACCEPTED -> new Answer.Accepted();
          case ANSWERED -> new Answer.Answered(in.getAnswered().getValueJson().toByteArray());
          case STILL_RUNNING -> new Answer.StillRunning();
          case DESCRIPTION ->
              new Answer.Described(
                  RunCodec.decode(in.getDescription()),
                  in.getDescription().getCooperative(),
                  Math.max(1, in.getDescription().getEdition()),
                  WarningCodec.decode(in.getDescription().getWarnings()));
          case PAGE -> RunCodec.decode(in.getPage());
          case HISTORY -> RunCodec.decode(in.getHistory());
          case REPLICAS -> new Answer.Replicas(RunCodec.decode(in.getReplicas()));
          case FAILING_GROUPS -> new Answer.FailingSteps(in.getFailingGroups());
          case INBOX_PAGE -> new Answer.Inbox(in.getInboxPage());
          case RECOVERY_PAGE ->
              new Answer.RecoveryPage(
                  in.getRecoveryPage().getState(), in.getRecoveryPage().getHeldIdsList());
          case QUEUES -> QueueMessages.decode(in.getQueues());
          case SCHEDULES -> ClusterCodec.decode(in.getSchedules());
          case BACKUP_PART ->
              new Answer.BackupPart(
                  in.getBackupPart().getView(),
                  in.getBackupPart().getHeader().toByteArray(),
                  in.getBackupPart().getData().toByteArray(),
                  in.getBackupPart().getNext().toByteArray());
          case MEMBERS -> ClusterCodec.decode(in.getMembers());
          case CLUSTER -> new Answer.Cluster(ClusterCodec.decode(in.getCluster()));
          case NODE -> ClusterCodec.decodeNode(in.getNode());
          case TASK_BATCH -> TaskCodec.decode(in.getTaskBatch());
          case TASK_STATUS -> TaskCodec.decode(in.getTaskStatus());
          case TYPES -> new Answer.Types(ClusterCodec.decode(in.getTypes()));
          case MATCHES -> RunCodec.decode(in.getMatches());
          case STATISTICS -> new Answer.Statistics(ClusterCodec.decode(in.getStatistics()));
          case PERMIT ->
              new Answer.Permit(
                  in.getPermit().getVersion(),
                  nonNegative("give", in.getPermit().getGive()),
                  in.getPermit().hasTo() ? Holder.decode(in.getPermit().getTo()) : null,
                  BitSet.valueOf(in.getPermit().getOf().toByteArray()),
                  in.getPermit().getOthersBusy(),
                  BitSet.valueOf(in.getPermit().getGrace().toByteArray()),
                  in.getPermit().getExtendable());
          case CHANGES -> WaitCodec.decode(in.getChanges());
          case ENDED_WAITS -> WaitCodec.decode(in.getEndedWaits());
          case EXTENSION_AGE_MS -> new Answer.ExtensionAge(in.getExtensionAgeMs());
          case PROBED -> new Answer.Probed(in.getProbed());
          case REPLAYED -> new Answer.Replayed(in.getReplayed());
          case TAKEN ->
              new Answer.BundleReceipt(in.getTaken().getIndexesList(), in.getTaken().getRefusal());
          case BODY_NOT_SET ->
              throw new InvalidProtocolBufferException(
                  "the response needs a newer release: upgrade this client");
        };
    return new Reply(answer, in.getLeaderAddress());
  }

  private static ClientProto.Ended encode(Answer.Failed failed) {
    RunStatus status = failed.status();
    ClientProto.Ended.Builder out =
        ClientProto.Ended.newBuilder()
            .setStatus(
                status == null
                    ? ClientProto.RunStatus.RUN_STATUS_UNSPECIFIED
                    : RunCodec.status(status))
            .setFailureType(failed.failureType())
            .setFailureMessage(failed.failureMessage());
    Result.Failure failure = failed.failure();
    return (failure == null ? out : out.setFailure(failure.encodeFailure())).build();
  }

  private static Answer failed(@Nullable RunStatus status, ClientProto.Ended in) {
    return new Answer.Failed(
        status,
        in.getFailureType(),
        in.getFailureMessage(),
        in.hasFailure() ? Result.Failure.decode(in.getFailure()) : null);
  }

  private static Answer ended(ClientProto.Ended in) throws InvalidProtocolBufferException {
    if (in.getStatus() == ClientProto.RunStatus.RUN_STATUS_UNSPECIFIED
        || in.getStatus() == ClientProto.RunStatus.UNRECOGNIZED) {
      return failed(null, in);
    }
    RunStatus status = RunCodec.status(in.getStatus());
    return switch (status) {
      case COMPLETED ->
          new Answer.Completed(
              in.getResultJson().toByteArray(), in.getRejectsRenames(), in.getResultType());
      case FAILED, CANCELLED, TERMINATED, TIMED_OUT, CONTINUED_AS_NEW -> failed(status, in);
      case RUNNING ->
          throw new InvalidProtocolBufferException("an ended run that is still running");
    };
  }

  private static ClientProto.RefusalCode code(Refusal refusal) {
    return switch (refusal) {
      case NO_LEADER -> ClientProto.RefusalCode.REFUSAL_CODE_NO_LEADER;
      case OVERLOADED -> ClientProto.RefusalCode.REFUSAL_CODE_OVERLOADED;
      case UNKNOWN_WORKFLOW -> ClientProto.RefusalCode.REFUSAL_CODE_UNKNOWN_WORKFLOW;
      case UNKNOWN_TYPE -> ClientProto.RefusalCode.REFUSAL_CODE_UNKNOWN_TYPE;
      case ID_IN_USE -> ClientProto.RefusalCode.REFUSAL_CODE_ID_IN_USE;
      case BAD_REQUEST -> ClientProto.RefusalCode.REFUSAL_CODE_BAD_REQUEST;
      case RUN_ENDED -> ClientProto.RefusalCode.REFUSAL_CODE_RUN_ENDED;
      case UNAVAILABLE -> ClientProto.RefusalCode.REFUSAL_CODE_UNAVAILABLE;
      case LIMIT_EXCEEDED -> ClientProto.RefusalCode.REFUSAL_CODE_LIMIT_EXCEEDED;
      case OUTCOME_UNKNOWN -> ClientProto.RefusalCode.REFUSAL_CODE_OUTCOME_UNKNOWN;
    };
  }

  private static Refusal refusal(ClientProto.RefusalCode code) {
    return switch (code) {
      case REFUSAL_CODE_NO_LEADER -> Refusal.NO_LEADER;
      case REFUSAL_CODE_OVERLOADED -> Refusal.OVERLOADED;
      case REFUSAL_CODE_UNKNOWN_WORKFLOW -> Refusal.UNKNOWN_WORKFLOW;
      case REFUSAL_CODE_UNKNOWN_TYPE -> Refusal.UNKNOWN_TYPE;
      case REFUSAL_CODE_ID_IN_USE -> Refusal.ID_IN_USE;
      case REFUSAL_CODE_BAD_REQUEST -> Refusal.BAD_REQUEST;
      case REFUSAL_CODE_RUN_ENDED -> Refusal.RUN_ENDED;
      case REFUSAL_CODE_UNAVAILABLE -> Refusal.UNAVAILABLE;
      case REFUSAL_CODE_LIMIT_EXCEEDED -> Refusal.LIMIT_EXCEEDED;
      // "Outcome unknown" is the only safe interpretation of a newer node's code.
      case REFUSAL_CODE_OUTCOME_UNKNOWN, REFUSAL_CODE_UNSPECIFIED, UNRECOGNIZED ->
          Refusal.OUTCOME_UNKNOWN;
    };
  }

  private static int limit(int entries) throws InvalidProtocolBufferException {
    int given = nonNegative("the limit", entries);
    return given == 0 ? HistoryPage.MAX_PAGE_SIZE : Math.min(given, HistoryPage.MAX_PAGE_SIZE);
  }

  private static int nonNegative(String what, int value) throws InvalidProtocolBufferException {
    if (value < 0) {
      throw new InvalidProtocolBufferException(
          what + " is out of range: " + Integer.toUnsignedString(value));
    }
    return value;
  }

  /** Wraps the array without copying it, because the records never modify their bytes. */
  private static ByteString wrap(byte[] bytes) {
    return UnsafeByteOperations.unsafeWrap(bytes);
  }

  static ClientProto.Decision decision(Request.Replicas.Decision decision) {
    return switch (decision) {
      case NONE -> ClientProto.Decision.DECISION_LOOK;
      case RETRY -> ClientProto.Decision.DECISION_RETRY;
      case SKIP -> ClientProto.Decision.DECISION_SKIP;
    };
  }

  static Request.Replicas.Decision decision(ClientProto.Decision decision)
      throws InvalidProtocolBufferException {
    return switch (decision) {
      case DECISION_LOOK -> Request.Replicas.Decision.NONE;
      case DECISION_RETRY -> Request.Replicas.Decision.RETRY;
      case DECISION_SKIP -> Request.Replicas.Decision.SKIP;
      case UNRECOGNIZED ->
          throw new InvalidProtocolBufferException("a decision that this version does not know");
    };
  }

  private static ClientProto.Refused.Detail code(RefusalDetail detail) {
    return switch (detail) {
      case NONE -> ClientProto.Refused.Detail.DETAIL_NONE;
      case DENIED -> ClientProto.Refused.Detail.DETAIL_DENIED;
      case UNSUPPORTED -> ClientProto.Refused.Detail.DETAIL_UNSUPPORTED;
    };
  }

  private static RefusalDetail detail(ClientProto.Refused refused) {
    return switch (refused.getDetail()) {
      case DETAIL_NONE, UNRECOGNIZED -> RefusalDetail.NONE;
      case DETAIL_DENIED -> RefusalDetail.DENIED;
      case DETAIL_UNSUPPORTED -> RefusalDetail.UNSUPPORTED;
      case DETAIL_UNSPECIFIED -> RefusalDetail.infer(refused.getMessage());
    };
  }
}
