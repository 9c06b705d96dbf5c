package io.raftoral.workflow.internal.engine.state.codec;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.proto.v1.WorkflowProto.EntryNotes;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.internal.engine.state.model.BranchPath;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.Outcome.Answered;
import io.raftoral.workflow.internal.engine.state.model.Outcome.Assigned;
import io.raftoral.workflow.internal.engine.state.model.Outcome.BranchEnded;
import io.raftoral.workflow.internal.engine.state.model.Outcome.Cancelled;
import io.raftoral.workflow.internal.engine.state.model.Outcome.ChildEnded;
import io.raftoral.workflow.internal.engine.state.model.Outcome.ChildStart;
import io.raftoral.workflow.internal.engine.state.model.Outcome.ChildStarted;
import io.raftoral.workflow.internal.engine.state.model.Outcome.Computed;
import io.raftoral.workflow.internal.engine.state.model.Outcome.EffectDone;
import io.raftoral.workflow.internal.engine.state.model.Outcome.Ended;
import io.raftoral.workflow.internal.engine.state.model.Outcome.FailureHandling;
import io.raftoral.workflow.internal.engine.state.model.Outcome.Forked;
import io.raftoral.workflow.internal.engine.state.model.Outcome.InboxEntry;
import io.raftoral.workflow.internal.engine.state.model.Outcome.Join;
import io.raftoral.workflow.internal.engine.state.model.Outcome.Joined;
import io.raftoral.workflow.internal.engine.state.model.Outcome.LimitReached;
import io.raftoral.workflow.internal.engine.state.model.Outcome.MessageSent;
import io.raftoral.workflow.internal.engine.state.model.Outcome.NothingReceived;
import io.raftoral.workflow.internal.engine.state.model.Outcome.Received;
import io.raftoral.workflow.internal.engine.state.model.Outcome.Reencrypted;
import io.raftoral.workflow.internal.engine.state.model.Outcome.TimeRead;
import io.raftoral.workflow.internal.engine.state.model.Outcome.TimerFired;
import io.raftoral.workflow.internal.engine.state.model.Outcome.TimerSet;
import io.raftoral.workflow.internal.engine.state.model.Outcome.UuidDrawn;
import io.raftoral.workflow.internal.engine.state.model.Outcome.VersionMarked;
import io.raftoral.workflow.internal.payload.ArgumentFingerprints;
import io.raftoral.workflow.internal.wire.QueueCodec;
import io.raftoral.workflow.internal.wire.Result;
import io.raftoral.workflow.internal.wire.UnknownCommandException;
import java.io.IOException;
import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes journal outcomes. The most frequent ones take the faster path of {@link
 * StepCodec}.
 */
public final class OutcomeCodec {
  /** The bytes with which a tagged outcome starts: the key of field 100. */
  private static final ByteString TAG_PREFIX = ByteString.fromHex("a206");

  /** Precedes the value of a change. No JSON, envelope or reference starts with it. */
  private static final ByteString CHANGE_PREFIX = ByteString.copyFromUtf8("+");

  private OutcomeCodec() {}

  /** Returns the result of an assignment as it is stored. */
  static Result storedResult(Assigned assigned) {
    return assigned.isChange() && assigned.result() instanceof Result.Value value
        ? new Result.Value(CHANGE_PREFIX.concat(ByteString.copyFrom(value.json())).toByteArray())
        : assigned.result();
  }

  /** The inverse of {@link #storedResult}. */
  static Assigned assigned(String variable, Result stored) {
    return stored instanceof Result.Value(byte[] json)
            && json.length > 0
            && json[0] == CHANGE_PREFIX.byteAt(0)
        ? new Assigned(variable, new Result.Value(Arrays.copyOfRange(json, 1, json.length)), true)
        : new Assigned(variable, stored);
  }

  /** Encodes an outcome for commands and the store. */
  public static byte[] encode(Outcome outcome) {
    byte[] fastPathResult = StepCodec.encode(outcome);
    return fastPathResult != null ? fastPathResult : toProto(outcome).toByteArray();
  }

  /**
   * Encodes an outcome with its tag, which comes first so that untagged outcomes are easy to
   * recognize.
   */
  public static byte[] encode(Outcome outcome, Outcome.EntryTag tag) {
    if (tag.equals(Outcome.EntryTag.NONE)) {
      return encode(outcome);
    }
    return encodeTag(tag).concat(UnsafeByteOperations.unsafeWrap(encode(outcome))).toByteArray();
  }

  private static ByteString encodeTag(Outcome.EntryTag tag) {
    if (tag.equals(Outcome.EntryTag.NONE)) {
      return ByteString.EMPTY;
    }
    WorkflowProto.EntryTag.Builder out =
        WorkflowProto.EntryTag.newBuilder()
            .setBranch(UnsafeByteOperations.unsafeWrap(tag.branch().encode()))
            .setKeyPosition(tag.keyPosition())
            .setOutOfTurn(tag.outOfTurn());
    return WorkflowProto.Outcome.newBuilder()
        .setTag(tag.notes().getSerializedSize() == 0 ? out : out.setNotes(tag.notes()))
        .build()
        .toByteString();
  }

  /** Returns an encoded outcome with additional notes. */
  public static ByteString addNotes(ByteString encoded, EntryNotes added) {
    Outcome.EntryTag tag = decodeTag(encoded);
    return encodeTag(tag.withNotes(tag.notes().toBuilder().mergeFrom(added).build()))
        .concat(encoded.substring(encodeTag(tag).size()));
  }

  /** Returns the tag of an encoded outcome. */
  public static Outcome.EntryTag decodeTag(ByteString bytes) {
    if (bytes.isEmpty()
        || bytes.byteAt(0) != TAG_PREFIX.byteAt(0)
        || !bytes.startsWith(TAG_PREFIX)) {
      return Outcome.EntryTag.NONE;
    }
    try {
      WorkflowProto.EntryTag tag =
          WorkflowProto.EntryTag.parseFrom(
              bytes.substring(TAG_PREFIX.size()).newCodedInput().readBytes());
      return new Outcome.EntryTag(
          BranchPath.decode(tag.getBranch().toByteArray()),
          tag.getKeyPosition(),
          tag.getOutOfTurn(),
          tag.getNotes());
    } catch (IOException malformed) {
      throw new UnknownCommandException(
          "an outcome whose tag cannot be read (" + malformed.getMessage() + ")");
    }
  }

  private static WorkflowProto.Outcome toProto(Outcome outcome) {
    WorkflowProto.Outcome.Builder builder = WorkflowProto.Outcome.newBuilder();
    switch (outcome) {
      case Assigned a ->
          builder.setAssigned(
              WorkflowProto.Assigned.newBuilder()
                  .setVariable(a.variable())
                  .setResult(Result.encode(storedResult(a))));
      case EffectDone e ->
          builder.setEffect(
              effectBuilder(e.handling())
                  .setWorker(e.worker())
                  .setName(e.name())
                  .setAttempt(e.attempt())
                  .setResult(Result.encode(e.result()))
                  .setArguments(UnsafeByteOperations.unsafeWrap(e.arguments()))
                  .setInput(UnsafeByteOperations.unsafeWrap(e.input()))
                  .addAllCounts(RecordCodec.counts(e.counts())));
      case Outcome.EffectIntent i ->
          builder.setIntent(WorkflowProto.EffectIntent.newBuilder().setName(i.name()));
      case Computed c ->
          builder.setComputed(
              WorkflowProto.Computed.newBuilder()
                  .setName(c.name())
                  .setResult(Result.encode(c.result())));
      case TimerSet t ->
          builder.setTimerSet(
              WorkflowProto.TimerSet.newBuilder()
                  .setDurationMs(t.durationMs())
                  .setDeadlineMs(t.deadlineMs()));
      case TimerFired t -> {
        WorkflowProto.TimerFired.Builder fired =
            WorkflowProto.TimerFired.newBuilder().setAtMs(t.atMs()).setAction(t.action());
        builder.setTimerFired(t.supplied() == null ? fired : fired.setSupplied(t.supplied()));
      }
      case TimeRead t ->
          builder.setTimeRead(WorkflowProto.TimeRead.newBuilder().setTimeMs(t.timeMs()));
      case UuidDrawn u ->
          builder.setUuidDrawn(
              WorkflowProto.UuidDrawn.newBuilder()
                  .setMost(u.uuid().getMostSignificantBits())
                  .setLeast(u.uuid().getLeastSignificantBits()));
      case LimitReached l ->
          builder.setLimitReached(WorkflowProto.LimitReached.newBuilder().setMessage(l.message()));
      case Ended e ->
          builder.setEnded(
              toProto(e.reencrypted())
                  .setStatus(RecordCodec.status(e.status()))
                  .setResult(Result.encode(e.result()))
                  .setNextVersion(e.nextVersion())
                  .setRelease(e.release())
                  .setHandsOnChildren(e.transfersChildren())
                  .addAllCounts(RecordCodec.counts(e.counts())));
      case Received r ->
          builder.setReceived(
              WorkflowProto.Received.newBuilder()
                  .setSequence(r.entry().sequence())
                  .setName(r.entry().name())
                  .setValue(UnsafeByteOperations.unsafeWrap(r.entry().value()))
                  .setRequestId(r.entry().requestId())
                  .setUpdate(r.entry().update())
                  .setStrict(r.entry().strict())
                  .setValidated(r.entry().validated())
                  .setUnreadable(r.decodeError()));
      case NothingReceived n ->
          builder.setNothingReceived(
              WorkflowProto.NothingReceived.newBuilder().setName(n.signal()));
      case Answered a ->
          builder.setAnswered(
              WorkflowProto.Answered.newBuilder()
                  .setRequestId(a.requestId())
                  .setResult(Result.encode(a.result())));
      case Cancelled c ->
          builder.setCancelled(WorkflowProto.Cancelled.newBuilder().setReason(c.reason()));
      case Forked f ->
          builder.setForked(
              WorkflowProto.Forked.newBuilder()
                  .setJoin(join(f.join()))
                  .setChildren(f.children())
                  .setAtOnce(f.atOnce()));
      case Joined j -> {
        WorkflowProto.Joined.Builder joined = WorkflowProto.Joined.newBuilder();
        builder.setJoined(j.decidedBy() < 0 ? joined : joined.setDecidedBy(j.decidedBy()));
      }
      case BranchEnded b ->
          builder.setBranchEnded(
              WorkflowProto.BranchEnded.newBuilder().setResult(Result.encode(b.result())));
      case ChildStarted c -> builder.setChildStarted(child(c.start()));
      case ChildEnded c -> builder.setChildEnded(toProto(c));
      case MessageSent m -> builder.setMessageSent(toProto(m));
      case VersionMarked v ->
          builder.setVersionMarked(
              WorkflowProto.VersionMarked.newBuilder()
                  .setChangeId(v.changeId())
                  .setVersion(v.version()));
    }
    return builder.build();
  }

  /** Decodes the result of {@link #encode}. */
  public static Outcome decode(ByteString bytes) {
    Outcome fastPathResult = StepCodec.decodeOutcome(bytes);
    return fastPathResult != null ? fastPathResult : parse(bytes);
  }

  private static Outcome parse(ByteString bytes) {
    WorkflowProto.Outcome outcome;
    try {
      outcome = RecordCodec.parse(WorkflowProto.Outcome.parser(), bytes);
    } catch (InvalidProtocolBufferException malformed) {
      throw new UnknownCommandException(
          "an outcome that cannot be read (" + malformed.getMessage() + ")");
    }
    return switch (outcome.getKindCase()) {
      case ASSIGNED -> {
        WorkflowProto.Assigned a = outcome.getAssigned();
        yield assigned(a.getVariable(), Result.decode(a.getResult()));
      }
      case EFFECT -> {
        WorkflowProto.EffectDone e = outcome.getEffect();
        yield new EffectDone(
            e.getName(),
            e.getAttempt(),
            Result.decode(e.getResult()),
            e.getArguments().isEmpty()
                ? ArgumentFingerprints.UNKNOWN
                : e.getArguments().toByteArray(),
            e.getInput().isEmpty() ? EffectDone.NO_INPUT : e.getInput().toByteArray(),
            RecordCodec.counts(e.getCountsList()),
            e.hasHandling() ? handling(e.getHandling()) : null,
            e.getWorker());
      }
      case INTENT -> new Outcome.EffectIntent(outcome.getIntent().getName());
      case COMPUTED -> {
        WorkflowProto.Computed c = outcome.getComputed();
        yield new Computed(c.getName(), Result.decode(c.getResult()));
      }
      case TIMER_SET -> {
        WorkflowProto.TimerSet t = outcome.getTimerSet();
        yield new TimerSet(t.getDurationMs(), t.getDeadlineMs());
      }
      case TIMER_FIRED -> {
        WorkflowProto.TimerFired t = outcome.getTimerFired();
        yield new TimerFired(t.getAtMs(), t.getAction(), t.hasSupplied() ? t.getSupplied() : null);
      }
      case TIME_READ -> new TimeRead(outcome.getTimeRead().getTimeMs());
      case UUID_DRAWN -> {
        WorkflowProto.UuidDrawn u = outcome.getUuidDrawn();
        yield new UuidDrawn(new UUID(u.getMost(), u.getLeast()));
      }
      case LIMIT_REACHED -> new LimitReached(outcome.getLimitReached().getMessage());
      case ENDED -> {
        RunStatus status = RecordCodec.status(outcome.getEnded().getStatus());
        Result result = Result.decode(outcome.getEnded().getResult());
        yield new Ended(
            status.ended() ? status : Ended.of(result).status(),
            result,
            outcome.getEnded().getNextVersion(),
            outcome.getEnded().getRelease(),
            outcome.getEnded().getHandsOnChildren(),
            RecordCodec.counts(outcome.getEnded().getCountsList()),
            reencrypted(outcome.getEnded()));
      }
      case RECEIVED -> {
        WorkflowProto.Received r = outcome.getReceived();
        yield new Received(
            new InboxEntry(
                r.getSequence(),
                r.getRequestId(),
                r.getName(),
                r.getValue().toByteArray(),
                r.getUpdate(),
                r.getStrict(),
                r.getValidated()),
            r.getUnreadable());
      }
      case NOTHING_RECEIVED -> new NothingReceived(outcome.getNothingReceived().getName());
      case ANSWERED ->
          new Answered(
              outcome.getAnswered().getRequestId(),
              Result.decode(outcome.getAnswered().getResult()));
      case CANCELLED -> new Cancelled(outcome.getCancelled().getReason());
      case FORKED ->
          new Forked(
              join(outcome.getForked().getJoin()),
              outcome.getForked().getChildren(),
              outcome.getForked().getAtOnce());
      case JOINED ->
          new Joined(outcome.getJoined().hasDecidedBy() ? outcome.getJoined().getDecidedBy() : -1);
      case BRANCH_ENDED -> new BranchEnded(Result.decode(outcome.getBranchEnded().getResult()));
      case CHILD_STARTED -> new ChildStarted(child(outcome.getChildStarted()));
      case CHILD_ENDED -> childEnded(outcome.getChildEnded());
      case MESSAGE_SENT -> {
        WorkflowProto.MessageSent m = outcome.getMessageSent();
        yield new MessageSent(
            m.getWorkflowId(),
            m.getSignal(),
            m.getValue().toByteArray(),
            m.getValidated(),
            m.hasRefusal() ? Result.Failure.decode(m.getRefusal()) : null);
      }
      case VERSION_MARKED ->
          new VersionMarked(
              outcome.getVersionMarked().getChangeId(), outcome.getVersionMarked().getVersion());
      case KIND_NOT_SET -> throw new UnknownCommandException("a kind of outcome");
    };
  }

  private static WorkflowProto.ChildStarted child(ChildStart c) {
    Command.Start start =
        new Command.Start(
            0, c.workflowId(), c.type(), c.version(), c.input(), c.timeoutMs(), Map.of());
    WorkflowProto.ChildStarted.Builder builder =
        WorkflowProto.ChildStarted.newBuilder()
            .setStart(CommandCodec.start(start))
            .setOnParentClose(RecordCodec.onParentClose(c.onParentClose()));
    return c.queue() == null
        ? builder.build()
        : builder.setQueue(QueueCodec.encode(c.queue())).build();
  }

  private static ChildStart child(WorkflowProto.ChildStarted c) {
    Command.Start start = CommandCodec.start(0, c.getStart());
    return new ChildStart(
        start.workflowId(),
        start.type(),
        start.version(),
        start.input(),
        start.timeoutMs(),
        RecordCodec.onParentClose(c.getOnParentClose()),
        c.hasQueue() ? QueueCodec.decode(c.getQueue()) : null);
  }

  private static WorkflowProto.Join join(Join join) {
    return switch (join) {
      case ALL -> WorkflowProto.Join.JOIN_ALL;
      case ANY -> WorkflowProto.Join.JOIN_ANY;
      case RACE -> WorkflowProto.Join.JOIN_RACE;
    };
  }

  private static Join join(WorkflowProto.Join join) {
    return switch (join) {
      case JOIN_ALL -> Join.ALL;
      case JOIN_ANY -> Join.ANY;
      case JOIN_RACE -> Join.RACE;
      case UNRECOGNIZED -> throw new UnknownCommandException("a way to join branches");
    };
  }

  private static WorkflowProto.Ended.Builder toProto(Reencrypted values) {
    WorkflowProto.Ended.Builder out =
        WorkflowProto.Ended.newBuilder()
            .setStartInput(UnsafeByteOperations.unsafeWrap(values.startInput()));
    values
        .signals()
        .forEach((sequence, value) ->
            out.addSignals(
                WorkflowProto.Ended.SignalValue.newBuilder()
                    .setSequence(sequence)
                    .setValue(UnsafeByteOperations.unsafeWrap(value))));
    return out;
  }

  private static Reencrypted reencrypted(WorkflowProto.Ended in) {
    Map<Long, byte[]> signals = new TreeMap<>();
    in.getSignalsList()
        .forEach(signal -> signals.put(signal.getSequence(), signal.getValue().toByteArray()));
    return Reencrypted.of(in.getStartInput().toByteArray(), signals);
  }

  private static WorkflowProto.ChildEnded.Builder toProto(ChildEnded child) {
    RunStatus status = child.status();
    WorkflowProto.ChildEnded.Builder out =
        WorkflowProto.ChildEnded.newBuilder()
            .setWorkflowId(child.workflowId())
            .setResult(Result.encode(child.result()));
    return status == RunStatus.COMPLETED || status == RunStatus.FAILED
        ? out
        : out.setStatus(RecordCodec.status(status));
  }

  private static WorkflowProto.MessageSent.Builder toProto(MessageSent message) {
    WorkflowProto.MessageSent.Builder out =
        WorkflowProto.MessageSent.newBuilder()
            .setWorkflowId(message.workflowId())
            .setSignal(message.signal())
            .setValue(UnsafeByteOperations.unsafeWrap(message.value()))
            .setValidated(message.validated());
    return message.refusal() == null ? out : out.setRefusal(message.refusal().encodeFailure());
  }

  private static ChildEnded childEnded(WorkflowProto.ChildEnded in) {
    Result result = Result.decode(in.getResult());
    return in.hasStatus()
        ? new ChildEnded(in.getWorkflowId(), result, RecordCodec.status(in.getStatus()))
        : new ChildEnded(in.getWorkflowId(), result);
  }

  private static WorkflowProto.EffectDone.Builder effectBuilder(
      @Nullable FailureHandling handling) {
    WorkflowProto.EffectDone.Builder effect = WorkflowProto.EffectDone.newBuilder();
    if (handling == null) {
      return effect;
    }
    WorkflowProto.FailureHandling.Builder out =
        WorkflowProto.FailureHandling.newBuilder().setRebuildable(handling.rebuildable());
    if (handling.allowsRetry()) {
      out.setBackoffMs(handling.backoffMs());
    }
    if (handling.deadlineMs() != FailureHandling.NO_DEADLINE) {
      out.setDeadlineMs(handling.deadlineMs());
    }
    return effect.setHandling(handling.call() == null ? out : out.setCall(handling.call()));
  }

  private static FailureHandling handling(WorkflowProto.FailureHandling in) {
    return new FailureHandling(
        in.hasBackoffMs() ? in.getBackoffMs() : FailureHandling.NO_RETRY,
        in.hasDeadlineMs() ? in.getDeadlineMs() : FailureHandling.NO_DEADLINE,
        in.getRebuildable(),
        in.hasCall() ? in.getCall() : null);
  }
}
