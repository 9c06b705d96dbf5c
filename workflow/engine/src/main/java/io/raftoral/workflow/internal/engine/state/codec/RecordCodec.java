package io.raftoral.workflow.internal.engine.state.codec;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import com.google.protobuf.UnsafeByteOperations;
import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.raft.membership.ConfState;
import io.raftoral.raft.message.SnapshotMetadata;
import io.raftoral.storage.StateStore;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.internal.engine.state.model.BranchPath;
import io.raftoral.workflow.internal.engine.state.model.ChildPolicy;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.model.Epoch;
import io.raftoral.workflow.internal.engine.state.model.ExecutionRules;
import io.raftoral.workflow.internal.engine.state.model.GroupMetadata;
import io.raftoral.workflow.internal.engine.state.model.Lineage;
import io.raftoral.workflow.internal.engine.state.model.Outcome.Author;
import io.raftoral.workflow.internal.engine.state.model.Outcome.InboxEntry;
import io.raftoral.workflow.internal.engine.state.model.Outcome.JournalEntry;
import io.raftoral.workflow.internal.engine.state.model.RequestFingerprint;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.engine.state.model.RunHead.BranchHead;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.payload.MessageHash;
import io.raftoral.workflow.internal.wire.Format;
import io.raftoral.workflow.internal.wire.QueueCodec;
import io.raftoral.workflow.internal.wire.Result;
import io.raftoral.workflow.internal.wire.TypeVersion;
import io.raftoral.workflow.internal.wire.UnknownCommandException;
import io.raftoral.workflow.internal.wire.WireCodec;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes the records in the state store, and the messages that they share with
 * commands.
 */
public final class RecordCodec {
  private RecordCodec() {}

  public static <M> M parse(Parser<M> parser, byte[] bytes) {
    try {
      return parse(parser, UnsafeByteOperations.unsafeWrap(bytes));
    } catch (InvalidProtocolBufferException malformed) {
      throw new UnknownCommandException("a stored record (" + malformed.getMessage() + ")");
    }
  }

  /**
   * Parses without copying: byte strings in the message alias {@code bytes}, which must never be
   * modified.
   */
  public static <M> M parse(Parser<M> parser, ByteString bytes)
      throws InvalidProtocolBufferException {
    CodedInputStream in = bytes.newCodedInput();
    in.enableAliasing(true);
    M message = parser.parseFrom(in);
    in.checkLastTagWas(0);
    return message;
  }

  /** Sets {@code key} to {@code record}, which is serialized directly into the batch. */
  public static void put(StateStore.Batch batch, byte[] key, OrderedFieldWriter record) {
    batch.put(key, record.sizeBytes(), record::write);
  }

  public static byte[] meta(GroupMetadata meta) {
    ConfState members = meta.applied().confState();
    return WorkflowProto.Meta.newBuilder()
        .setFormat(meta.format())
        .setAppliedIndex(meta.applied().index())
        .setAppliedTerm(meta.applied().term())
        .setMembers(
            WorkflowProto.Members.newBuilder()
                .addAllVoters(members.voters())
                .addAllLearners(members.learners())
                .addAllVotersOutgoing(members.votersOutgoing())
                .addAllLearnersNext(members.learnersNext())
                .setAutoLeave(members.autoLeave()))
        .setClockMs(meta.clockMs())
        .setNextRun(meta.nextRun())
        .setOpenRuns(meta.openRuns())
        .setEndedRuns(meta.endedRuns())
        .setAsleepRuns(meta.asleepRuns())
        .setClusterId(meta.clusterId())
        .build()
        .toByteArray();
  }

  public static GroupMetadata meta(byte[] bytes) {
    WorkflowProto.Meta meta = parse(WorkflowProto.Meta.parser(), bytes);
    if (meta.getFormat() < Format.FIRST || meta.getFormat() > Format.NEWEST) {
      throw new UnknownCommandException(
          "a state of format " + meta.getFormat() + " (the newest known is " + Format.NEWEST + ")");
    }
    WorkflowProto.Members members = meta.getMembers();
    ConfState confState =
        new ConfState(
            members.getVotersList(),
            members.getLearnersList(),
            members.getVotersOutgoingList(),
            members.getLearnersNextList(),
            members.getAutoLeave());
    return new GroupMetadata(
        meta.getFormat(),
        new SnapshotMetadata(meta.getAppliedIndex(), meta.getAppliedTerm(), confState),
        meta.getClockMs(),
        meta.getNextRun(),
        meta.getOpenRuns(),
        meta.getEndedRuns(),
        meta.getAsleepRuns(),
        meta.getClusterId());
  }

  /** Encodes a node's announcement. For a command, the caller adds the request ID. */
  public static WorkflowProto.Announce.Builder node(Command.NodeTypes node) {
    WorkflowProto.Announce.Builder builder =
        WorkflowProto.Announce.newBuilder().setNode(node.node()).setName(node.name());
    for (TypeVersion type : node.types()) {
      builder.addTypes(type(type));
    }
    return builder;
  }

  public static WorkflowProto.TypeVersion type(TypeVersion type) {
    return WorkflowProto.TypeVersion.newBuilder()
        .setType(type.type())
        .setVersion(type.version())
        .build();
  }

  public static TypeVersion type(WorkflowProto.TypeVersion type) {
    return new TypeVersion(type.getType(), type.getVersion());
  }

  public static Command.NodeTypes node(WorkflowProto.Announce node) {
    return new Command.NodeTypes(
        node.getNode(),
        node.getName(),
        node.getTypesList().stream().map(RecordCodec::type).toList());
  }

  public static byte[] encodeInfo(RunInfo info) {
    WorkflowProto.RunInfo.Builder builder =
        WorkflowProto.RunInfo.newBuilder()
            .setWorkflowId(info.workflowId())
            .setType(info.type())
            .setTypeVersion(info.version())
            .setInput(UnsafeByteOperations.unsafeWrap(info.input()))
            .setStartedMs(info.startedMs())
            .setCooperative(info.cooperative())
            .setEdition(info.rules().recordedEdition())
            .setJournalFormat(info.rules().journalFormat())
            .setHasStartMessage(info.hasStartMessage());
    RunInfo.Origin origin = info.origin();
    if (origin.deadlineMs() != RunInfo.Origin.NO_DEADLINE) {
      builder.setDeadlineMs(origin.deadlineMs());
    }
    if (origin.timeoutMs() != RunInfo.Origin.NO_DEADLINE) {
      builder.setTimeoutMs(origin.timeoutMs());
    }
    if (origin.parent() != RunInfo.Origin.NO_RUN) {
      builder
          .setParent(
              WorkflowProto.RunRef.newBuilder()
                  .setRun(origin.parent())
                  .setSlot(origin.parentSlot()))
          .setOnParentClose(onParentClose(origin.onParentClose()));
    }
    builder
        .setPreviousRun(info.lineage().previous())
        .setSchedule(origin.schedule())
        .setRestartOf(info.lineage().restartOf())
        .addAllHeaders(WireCodec.encode(origin.headers()))
        .setDelayMs(origin.delayMs())
        .setFamily(info.lineage().family())
        .setFirstRun(info.lineage().first())
        .setOriginalRun(info.lineage().original())
        .addAllRememberedRuns(info.lineage().remembered())
        .addAllInheritedKeys(origin.inheritedKeys())
        .addAllCounts(counts(origin.counts()));
    if (info.format() != Format.FIRST) {
      builder.setFormat(info.format());
    }
    if (info.ownerSlot() != info.slot()) {
      builder.setOwnerSlot(info.ownerSlot());
    }
    RunInfo.Queued queued = origin.queued();
    if (queued != null) {
      WorkflowProto.Queued.Builder queuedProto =
          WorkflowProto.Queued.newBuilder()
              .setEntry(QueueCodec.encode(queued.entry()))
              .setTicket(queued.ticket());
      builder.setQueued(
          queued.timeoutMs() == RunInfo.Origin.NO_DEADLINE
              ? queuedProto
              : queuedProto.setTimeoutMs(queued.timeoutMs()));
    }
    byte[] startInput = origin.startInput();
    return (startInput == null
            ? builder
            : builder.setStartInput(UnsafeByteOperations.unsafeWrap(startInput)))
        .build()
        .toByteArray();
  }

  public static RunInfo decodeInfo(long run, byte[] bytes) {
    WorkflowProto.RunInfo info = parse(WorkflowProto.RunInfo.parser(), bytes);
    int slot = KeyLayout.slot(info.getWorkflowId());
    return new RunInfo(
        run,
        slot,
        info.getWorkflowId(),
        info.getType(),
        info.getTypeVersion(),
        info.getInput().toByteArray(),
        info.getStartedMs(),
        new RunInfo.Origin(
            info.hasDeadlineMs() ? info.getDeadlineMs() : RunInfo.Origin.NO_DEADLINE,
            info.getParent().getRun(),
            info.getParent().getSlot(),
            info.hasParent() ? onParentClose(info.getOnParentClose()) : ChildPolicy.ABANDON,
            new Lineage(
                info.getPreviousRun(),
                info.getRestartOf(),
                info.getFamily(),
                info.getFirstRun(),
                info.getOriginalRun(),
                info.getRememberedRunsList()),
            info.getSchedule(),
            info.hasStartInput() ? info.getStartInput().toByteArray() : null,
            WireCodec.decode(info.getHeadersList()),
            info.getDelayMs(),
            info.hasQueued() ? decodeQueued(info.getQueued()) : null,
            counts(info.getCountsList()),
            info.hasTimeoutMs() ? info.getTimeoutMs() : RunInfo.Origin.NO_DEADLINE,
            info.getInheritedKeysList()),
        Math.max(info.getFormat(), Format.FIRST),
        info.getOwnerSlot() == 0 ? slot : info.getOwnerSlot(),
        new ExecutionRules(info.getCooperative(), info.getEdition(), info.getJournalFormat()),
        info.getHasStartMessage());
  }

  /** Encodes effect counters in the map's iteration order. */
  public static List<WorkflowProto.Count> counts(Map<String, Long> counts) {
    return counts.entrySet().stream()
        .map(each ->
            WorkflowProto.Count.newBuilder()
                .setName(each.getKey())
                .setAmount(each.getValue())
                .build())
        .toList();
  }

  /** Decodes effect counters, keeping their order. */
  @SuppressWarnings("MixedMutabilityReturnType")
  public static Map<String, Long> counts(List<WorkflowProto.Count> counts) {
    if (counts.isEmpty()) {
      return Map.of();
    }
    Map<String, Long> decoded = new LinkedHashMap<>();
    counts.forEach(each -> decoded.put(each.getName(), each.getAmount()));
    return decoded;
  }

  private static RunInfo.Queued decodeQueued(WorkflowProto.Queued queued) {
    return new RunInfo.Queued(
        QueueCodec.decode(queued.getEntry()),
        queued.getTicket(),
        queued.hasTimeoutMs() ? queued.getTimeoutMs() : RunInfo.Origin.NO_DEADLINE);
  }

  public static byte[] head(RunHead head) {
    RunHead.Requests requests = head.requests();
    WorkflowProto.RunHead.Builder builder =
        WorkflowProto.RunHead.newBuilder()
            .setStatus(status(head.status()))
            .setSignals(requests.signals())
            .setPendingSignals(requests.pending())
            .setCancelHeard(requests.cancelObserved())
            .setTimedOut(requests.timedOut())
            .setChildrenCancelledMs(requests.childrenCancelledMs())
            .setCancelledMs(requests.cancelledMs())
            .setEndedMs(head.endedMs())
            .setNeedsLookup(head.needsLookup())
            .setRelease(head.release())
            .setCheckpoints(head.checkpoints())
            .setMain(encode(BranchPath.MAIN, head.main()))
            .setRevision(head.revision())
            .addAllTurns(head.parkedWaiters())
            .addAllActivities(head.activities().stream().map(WireCodec::encode).toList());
    if (requests.cancelReason() != null) {
      builder.setCancelReason(requests.cancelReason());
    }
    if (requests.steps().getSerializedSize() > 0) {
      builder.setSteps(requests.steps());
    }
    if (head.isAsleep()) {
      builder.setWakeMs(head.wakeMs());
    }
    return builder.build().toByteArray();
  }

  public static RunHead head(byte[] bytes) {
    WorkflowProto.RunHead head = parse(WorkflowProto.RunHead.parser(), bytes);
    return new RunHead(
        status(head.getStatus()),
        head.getEndedMs(),
        head.getCheckpoints(),
        head.hasMain() ? decode(head.getMain()) : BranchHead.EMPTY,
        head.getRevision(),
        head.hasWakeMs() ? head.getWakeMs() : RunHead.AWAKE,
        new RunHead.Requests(
            head.getSignals(),
            head.getPendingSignals(),
            head.hasCancelReason() ? head.getCancelReason() : null,
            head.getCancelHeard(),
            head.getTimedOut(),
            head.getChildrenCancelledMs(),
            head.getCancelledMs(),
            head.getSteps()),
        head.getActivitiesList().stream().map(WireCodec::decode).toList(),
        head.getRelease(),
        List.copyOf(head.getTurnsList()),
        head.getNeedsLookup());
  }

  /**
   * Brings a stored head up to date with the last record of the main branch's journal. This is
   * needed because plain steps change a run without rewriting its head.
   *
   * @param last the record's last position
   */
  public static RunHead advanceHead(RunHead head, long last, byte[] bytes) {
    WorkflowProto.JournalRecord record = parse(WorkflowProto.JournalRecord.parser(), bytes);
    return record.getRevision() <= head.revision()
        ? head
        : new RunHead(
            head.status(),
            head.endedMs(),
            record.getCheckpoints(),
            new BranchHead(last + 1, decodeAuthor(record.getBy()), null, BranchHead.NO_TIMER),
            record.getRevision(),
            head.wakeMs(),
            head.requests(),
            head.activities(),
            head.release(),
            head.parkedWaiters(),
            head.needsLookup());
  }

  public static byte[] encodeBranchHead(BranchPath branch, BranchHead head) {
    return encode(branch, head).toByteArray();
  }

  public static BranchHead decodeBranchHead(byte[] bytes) {
    return decode(parse(WorkflowProto.BranchHead.parser(), bytes));
  }

  private static WorkflowProto.BranchHead encode(BranchPath branch, BranchHead head) {
    WorkflowProto.BranchHead.Builder builder =
        WorkflowProto.BranchHead.newBuilder().setBranch(branch(branch)).setNext(head.next());
    if (head.lastAuthor() != null) {
      builder.setLastBy(encodeAuthor(head.lastAuthor()));
    }
    if (head.intent() != null) {
      builder.setIntent(encodeAuthor(head.intent()));
    }
    if (head.timerDeadlineMs() != BranchHead.NO_TIMER) {
      builder.setTimerDeadlineMs(head.timerDeadlineMs());
    }
    return builder.build();
  }

  private static BranchHead decode(WorkflowProto.BranchHead head) {
    return new BranchHead(
        head.getNext(),
        head.hasLastBy() ? decodeAuthor(head.getLastBy()) : null,
        head.hasIntent() ? decodeAuthor(head.getIntent()) : null,
        head.hasTimerDeadlineMs() ? head.getTimerDeadlineMs() : BranchHead.NO_TIMER);
  }

  /**
   * Decodes up to {@code limit} of a record's entries in {@code [from, to)}. {@code last} is its
   * last position.
   */
  public static List<JournalEntry> decodeJournalEntries(
      long last, byte[] bytes, long from, long to, int limit) {
    WorkflowProto.JournalRecord record = parse(WorkflowProto.JournalRecord.parser(), bytes);
    long first = last - record.getOutcomeCount() + 1;
    long end = Math.min(to, last + 1);
    List<JournalEntry> entries = new ArrayList<>();
    for (long position = Math.max(from, first);
        position < end && entries.size() < limit;
        position++) {
      ByteString outcome = record.getOutcome((int) (position - first));
      entries.add(
          new JournalEntry(
              position,
              decodeAuthor(record.getBy()),
              record.getTimeMs(),
              OutcomeCodec.decode(outcome),
              outcome.size(),
              OutcomeCodec.decodeTag(outcome)));
    }
    return entries;
  }

  public static byte[] encodeInbox(InboxEntry entry) {
    return inboxRecord(entry).toByteArray();
  }

  static WorkflowProto.InboxRecord inboxRecord(InboxEntry entry) {
    return WorkflowProto.InboxRecord.newBuilder()
        .setRequestId(entry.requestId())
        .setName(entry.name())
        .setValue(UnsafeByteOperations.unsafeWrap(entry.value()))
        .setUpdate(entry.update())
        .setStrict(entry.strict())
        .setValidated(entry.validated())
        .setArrivedMs(entry.arrivedMs())
        .build();
  }

  public static InboxEntry decodeInbox(long sequence, byte[] bytes) {
    return decodeInbox(sequence, parse(WorkflowProto.InboxRecord.parser(), bytes));
  }

  static InboxEntry decodeInbox(long sequence, WorkflowProto.InboxRecord record) {
    return new InboxEntry(
        sequence,
        record.getRequestId(),
        record.getName(),
        record.getValue().toByteArray(),
        record.getUpdate(),
        record.getStrict(),
        record.getValidated(),
        record.getArrivedMs());
  }

  /**
   * The deduplication record of an applied request.
   *
   * @param appliedMs when it was applied, on the group's clock
   * @param run the run of the same workflow ID that received the request and stores the response,
   *     or {@link #THIS_RUN}
   * @param answer the response to an update; null until there is one
   * @param audit the audit entry; null if the request named no requester
   */
  public record RequestRecord(
      long appliedMs,
      long run,
      @Nullable Result answer,
      @Nullable AuditEntry audit,
      RequestFingerprint fingerprint) {
    /** Refers to the run with which the record is stored. */
    public static final long THIS_RUN = 0;

    /**
     * Frees a request ID that an earlier run has used. It is too old to be copied to a later run.
     */
    public static final RequestRecord FREED =
        new RequestRecord(Long.MIN_VALUE, THIS_RUN, null, null, RequestFingerprint.UNKNOWN);

    /**
     * Returns the copy that a later run stores, which points to the run that received the request.
     */
    public RequestRecord inheritedFrom(long holder) {
      return new RequestRecord(appliedMs, run == THIS_RUN ? holder : run, null, null, fingerprint);
    }
  }

  /**
   * The audit entry of a request to a run: its kind, its subject (a signal name or a reason) and
   * the requester.
   */
  public record AuditEntry(String kind, String subject, String requester) {
    /** Returns an entry, or null if the requester is empty. */
    public static @Nullable AuditEntry of(String kind, String about, String by) {
      return by.isEmpty() ? null : new AuditEntry(kind, about, by);
    }
  }

  public static byte[] request(RequestRecord request) {
    WorkflowProto.RequestRecord.Builder builder =
        WorkflowProto.RequestRecord.newBuilder()
            .setAppliedMs(request.appliedMs())
            .setRun(request.run())
            .setPrint(request.fingerprint().summary())
            .setHashBasis(request.fingerprint().value().basis())
            .setContentHash(request.fingerprint().value().content())
            .setOrderHash(request.fingerprint().value().order());
    AuditEntry auditEntry = request.audit();
    if (auditEntry != null) {
      builder
          .setKind(auditEntry.kind())
          .setAbout(auditEntry.subject())
          .setBy(auditEntry.requester());
    }
    Result answer = request.answer();
    return (answer == null ? builder : builder.setAnswer(Result.encode(answer)))
        .build()
        .toByteArray();
  }

  public static RequestRecord request(byte[] bytes) {
    WorkflowProto.RequestRecord record = parse(WorkflowProto.RequestRecord.parser(), bytes);
    return new RequestRecord(
        record.getAppliedMs(),
        record.getRun(),
        record.hasAnswer() ? Result.decode(record.getAnswer()) : null,
        AuditEntry.of(record.getKind(), record.getAbout(), record.getBy()),
        new RequestFingerprint(
            record.getPrint(),
            new MessageHash(
                record.getHashBasis(), record.getContentHash(), record.getOrderHash())));
  }

  public static byte[] encodeProgress(long first, byte[] json) {
    return WorkflowProto.ProgressRecord.newBuilder()
        .setFirst(first)
        .setValue(UnsafeByteOperations.unsafeWrap(json))
        .build()
        .toByteArray();
  }

  public static byte[] encodeVariable(BranchPath branch, long first, long last) {
    return WorkflowProto.VariableRef.newBuilder()
        .setBranch(branch(branch))
        .setFirst(first)
        .setLast(last)
        .build()
        .toByteArray();
  }

  public static WorkflowProto.VariableRef decodeVariable(byte[] bytes) {
    return parse(WorkflowProto.VariableRef.parser(), bytes);
  }

  public static WorkflowProto.RunRef ref(Command.RunRef run) {
    return WorkflowProto.RunRef.newBuilder().setRun(run.run()).setSlot(run.slot()).build();
  }

  public static Command.RunRef ref(WorkflowProto.RunRef run) {
    return new Command.RunRef(run.getRun(), run.getSlot());
  }

  static WorkflowProto.By encodeAuthor(Author author) {
    return WorkflowProto.By.newBuilder()
        .setTerm(author.epoch().value())
        .setIncarnation(author.incarnation())
        .build();
  }

  static Author decodeAuthor(WorkflowProto.By by) {
    return new Author(Epoch.of(by.getTerm()), by.getIncarnation());
  }

  static ByteString branch(BranchPath branch) {
    return branch.path().isEmpty()
        ? ByteString.EMPTY
        : UnsafeByteOperations.unsafeWrap(branch.encode());
  }

  public static BranchPath branch(ByteString encoded) {
    return BranchPath.decode(encoded.toByteArray());
  }

  public static WorkflowProto.RunHead.Status status(RunStatus status) {
    return switch (status) {
      case RUNNING -> WorkflowProto.RunHead.Status.STATUS_RUNNING;
      case COMPLETED -> WorkflowProto.RunHead.Status.STATUS_COMPLETED;
      case FAILED -> WorkflowProto.RunHead.Status.STATUS_FAILED;
      case CANCELLED -> WorkflowProto.RunHead.Status.STATUS_CANCELLED;
      case TERMINATED -> WorkflowProto.RunHead.Status.STATUS_TERMINATED;
      case TIMED_OUT -> WorkflowProto.RunHead.Status.STATUS_TIMED_OUT;
      case CONTINUED_AS_NEW -> WorkflowProto.RunHead.Status.STATUS_CONTINUED_AS_NEW;
    };
  }

  public static RunStatus status(WorkflowProto.RunHead.Status status) {
    return switch (status) {
      case STATUS_RUNNING -> RunStatus.RUNNING;
      case STATUS_COMPLETED -> RunStatus.COMPLETED;
      case STATUS_FAILED -> RunStatus.FAILED;
      case STATUS_CANCELLED -> RunStatus.CANCELLED;
      case STATUS_TERMINATED -> RunStatus.TERMINATED;
      case STATUS_TIMED_OUT -> RunStatus.TIMED_OUT;
      case STATUS_CONTINUED_AS_NEW -> RunStatus.CONTINUED_AS_NEW;
      case UNRECOGNIZED -> throw new UnknownCommandException("a run's status");
    };
  }

  public static WorkflowProto.OnParentClose onParentClose(ChildPolicy policy) {
    return switch (policy) {
      case TERMINATE -> WorkflowProto.OnParentClose.ON_PARENT_CLOSE_TERMINATE;
      case REQUEST_CANCEL -> WorkflowProto.OnParentClose.ON_PARENT_CLOSE_REQUEST_CANCEL;
      case ABANDON -> WorkflowProto.OnParentClose.ON_PARENT_CLOSE_ABANDON;
      case CANCEL_WITH_PARENT -> WorkflowProto.OnParentClose.ON_PARENT_CLOSE_CANCEL_WITH_PARENT;
      case CANCEL_WITH_PARENT_OR_AT_END ->
          WorkflowProto.OnParentClose.ON_PARENT_CLOSE_CANCEL_WITH_PARENT_OR_AT_END;
    };
  }

  public static ChildPolicy onParentClose(WorkflowProto.OnParentClose policy) {
    return switch (policy) {
      case ON_PARENT_CLOSE_TERMINATE -> ChildPolicy.TERMINATE;
      case ON_PARENT_CLOSE_REQUEST_CANCEL -> ChildPolicy.REQUEST_CANCEL;
      case ON_PARENT_CLOSE_ABANDON -> ChildPolicy.ABANDON;
      case ON_PARENT_CLOSE_CANCEL_WITH_PARENT -> ChildPolicy.CANCEL_WITH_PARENT;
      case ON_PARENT_CLOSE_CANCEL_WITH_PARENT_OR_AT_END -> ChildPolicy.CANCEL_WITH_PARENT_OR_AT_END;
      case UNRECOGNIZED -> throw new UnknownCommandException("what happens to a child");
    };
  }

  /**
   * Returns the token that identifies a queue's configuration, for optimistic concurrency control.
   */
  public static String queueRevision(long createdMs, long changes) {
    return Long.toString(createdMs, Character.MAX_RADIX) + "-" + changes;
  }
}
