package io.raftoral.workflow.internal.engine.state.codec;

import com.google.protobuf.ByteString;
import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.proto.v1.WorkflowProto.Assigned;
import io.raftoral.proto.v1.WorkflowProto.By;
import io.raftoral.proto.v1.WorkflowProto.Checkpoint;
import io.raftoral.proto.v1.WorkflowProto.EffectDone;
import io.raftoral.proto.v1.WorkflowProto.JournalRecord;
import io.raftoral.proto.v1.WorkflowProto.RequestPermit;
import io.raftoral.proto.v1.WorkflowProto.RunRef;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.internal.engine.state.model.BranchPath;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.model.Epoch;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.Outcome.Author;
import io.raftoral.workflow.internal.payload.ArgumentFingerprints;
import io.raftoral.workflow.internal.wire.Holder;
import io.raftoral.workflow.internal.wire.Result;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A fast codec for the few messages that every workflow step needs. It produces the same bytes as
 * the generated protobuf builders, which would account for a tenth of a step's CPU time and a third
 * of its allocation. For rare messages and unexpected layouts its methods return null, and the
 * caller falls back to the generated classes.
 */
public final class StepCodec {
  private StepCodec() {}

  static byte[] encode(int version, Command.Checkpoint c) {
    return OrderedFieldWriter.encode(out -> {
      int checkpoint =
          beginCommand(out, version, c.timeMs(), WorkflowProto.Command.CHECKPOINT_FIELD_NUMBER);
      writeRunRef(out, Checkpoint.RUN_FIELD_NUMBER, c.run(), c.slot());
      if (!c.branch().path().isEmpty()) {
        out.writeBytes(Checkpoint.BRANCH_FIELD_NUMBER, c.branch().encode());
      }
      writeAuthor(out, Checkpoint.BY_FIELD_NUMBER, c.author());
      out.writeNumber(Checkpoint.BASE_FIELD_NUMBER, c.base());
      out.writeNumber(Checkpoint.FIRST_FIELD_NUMBER, c.first());
      writeOutcomes(out, Checkpoint.OUTCOMES_FIELD_NUMBER, c.outcomes());
      out.endMessage(checkpoint);
    });
  }

  static byte[] encode(int version, Command.RequestPermit request) {
    return OrderedFieldWriter.encode(out -> {
      int commandToken =
          beginCommand(
              out, version, request.timeMs(), WorkflowProto.Command.ASK_PLACE_FIELD_NUMBER);
      int holder = out.beginMessage(RequestPermit.HOLDER_FIELD_NUMBER);
      out.writeNumber(WorkflowProto.Holder.NODE_FIELD_NUMBER, request.holder().node());
      out.writeNumber(WorkflowProto.Holder.LIFE_FIELD_NUMBER, request.holder().life());
      out.endMessage(holder);
      out.writeNumber(RequestPermit.NUMBER_FIELD_NUMBER, request.number());
      int entry = out.beginMessage(RequestPermit.ENTRY_FIELD_NUMBER);
      out.writeString(WorkflowProto.QueueEntry.QUEUE_FIELD_NUMBER, request.entry().queue());
      out.writeString(WorkflowProto.QueueEntry.KEY_FIELD_NUMBER, request.entry().key());
      out.writeNumber(WorkflowProto.QueueEntry.PRIORITY_FIELD_NUMBER, request.entry().priority());
      out.writeString(
          WorkflowProto.QueueEntry.DEDUPLICATION_KEY_FIELD_NUMBER,
          request.entry().deduplicationKey());
      out.endMessage(entry);
      writeRunRef(out, RequestPermit.RUN_FIELD_NUMBER, request.run().run(), request.run().slot());
      out.writeString(RequestPermit.EFFECT_FIELD_NUMBER, request.effect());
      for (int i = 0; i < request.released().size(); i++) {
        out.writeElement(RequestPermit.RETURNED_FIELD_NUMBER, request.released().get(i));
      }
      out.endMessage(commandToken);
    });
  }

  private static int beginCommand(OrderedFieldWriter out, int version, long timeMs, int kind)
      throws IOException {
    out.writeNumber(WorkflowProto.Command.VERSION_FIELD_NUMBER, version);
    out.writeSigned(WorkflowProto.Command.TIME_MS_FIELD_NUMBER, timeMs);
    return out.beginMessage(kind);
  }

  static @Nullable Command decodeCommand(ByteString bytes) {
    try {
      OrderedFieldReader in = new OrderedFieldReader(bytes);
      long version = in.readNumber(WorkflowProto.Command.VERSION_FIELD_NUMBER);
      long timeMs = in.readSigned(WorkflowProto.Command.TIME_MS_FIELD_NUMBER);
      if (version < 0 || version > CommandCodec.APPLIER_VERSION) {
        return null;
      }
      if (in.hasLengthDelimited(WorkflowProto.Command.CHECKPOINT_FIELD_NUMBER)) {
        return decodeCheckpoint(in, timeMs);
      }
      return in.hasLengthDelimited(WorkflowProto.Command.ASK_PLACE_FIELD_NUMBER)
          ? decodePermitRequest(in, timeMs)
          : null;
    } catch (IOException malformed) {
      return null;
    }
  }

  private static @Nullable Command decodeCheckpoint(OrderedFieldReader in, long timeMs)
      throws IOException {
    int outer = in.beginMessage(WorkflowProto.Command.CHECKPOINT_FIELD_NUMBER);
    Command.RunRef run = readRunRef(in, Checkpoint.RUN_FIELD_NUMBER);
    byte[] branch = in.readBytes(Checkpoint.BRANCH_FIELD_NUMBER);
    int authorToken = in.beginMessage(Checkpoint.BY_FIELD_NUMBER);
    Author author =
        new Author(
            Epoch.of(in.readNumber(By.TERM_FIELD_NUMBER)),
            in.readNumber(By.INCARNATION_FIELD_NUMBER));
    in.endMessage(authorToken);
    long base = in.readNumber(Checkpoint.BASE_FIELD_NUMBER);
    long first = in.readNumber(Checkpoint.FIRST_FIELD_NUMBER);
    List<ByteString> outcomes = new ArrayList<>(1);
    while (in.hasLengthDelimited(Checkpoint.OUTCOMES_FIELD_NUMBER)) {
      outcomes.add(in.readAliasedBytes(Checkpoint.OUTCOMES_FIELD_NUMBER));
    }
    in.endMessage(outer);
    return in.isFullyRead()
        ? new Command.Checkpoint(
            timeMs, run.run(), run.slot(), BranchPath.decode(branch), author, base, first, outcomes)
        : null;
  }

  private static @Nullable Command decodePermitRequest(OrderedFieldReader in, long timeMs)
      throws IOException {
    int outer = in.beginMessage(WorkflowProto.Command.ASK_PLACE_FIELD_NUMBER);
    int nestedToken = in.beginMessage(RequestPermit.HOLDER_FIELD_NUMBER);
    long node = in.readNumber(WorkflowProto.Holder.NODE_FIELD_NUMBER);
    long generation = in.readNumber(WorkflowProto.Holder.LIFE_FIELD_NUMBER);
    in.endMessage(nestedToken);
    long number = in.readNumber(RequestPermit.NUMBER_FIELD_NUMBER);
    nestedToken = in.beginMessage(RequestPermit.ENTRY_FIELD_NUMBER);
    String queue = in.readString(WorkflowProto.QueueEntry.QUEUE_FIELD_NUMBER);
    String key = in.readString(WorkflowProto.QueueEntry.KEY_FIELD_NUMBER);
    int priority = (int) in.readNumber(WorkflowProto.QueueEntry.PRIORITY_FIELD_NUMBER);
    in.endMessage(nestedToken);
    Command.RunRef run = readRunRef(in, RequestPermit.RUN_FIELD_NUMBER);
    String effect = in.readString(RequestPermit.EFFECT_FIELD_NUMBER);
    List<Long> releasedPermits = new ArrayList<>(1);
    while (in.hasNumber(RequestPermit.RETURNED_FIELD_NUMBER)) {
      releasedPermits.add(in.readNumber(RequestPermit.RETURNED_FIELD_NUMBER));
    }
    in.endMessage(outer);
    return in.isFullyRead()
        ? new Command.RequestPermit(
            timeMs,
            new Holder(node, generation),
            number,
            new QueueEntry(queue, key, priority, ""),
            run,
            effect,
            releasedPermits)
        : null;
  }

  public static byte @Nullable [] encode(Outcome outcome) {
    return switch (outcome) {
      case Outcome.Assigned a when OutcomeCodec.storedResult(a) instanceof Result.Value value ->
          OrderedFieldWriter.encode(out -> {
            int assigned = out.beginMessage(WorkflowProto.Outcome.ASSIGNED_FIELD_NUMBER);
            out.writeString(Assigned.VARIABLE_FIELD_NUMBER, a.variable());
            writeValue(out, Assigned.RESULT_FIELD_NUMBER, value);
            out.endMessage(assigned);
          });
      case Outcome.EffectDone e
          when e.result() instanceof Result.Value value && e.counts().isEmpty() ->
          OrderedFieldWriter.encode(out -> {
            int effect = out.beginMessage(WorkflowProto.Outcome.EFFECT_FIELD_NUMBER);
            out.writeString(EffectDone.NAME_FIELD_NUMBER, e.name());
            out.writeNumber(EffectDone.ATTEMPT_FIELD_NUMBER, e.attempt());
            writeValue(out, EffectDone.RESULT_FIELD_NUMBER, value);
            out.writeBytes(EffectDone.ARGUMENTS_FIELD_NUMBER, e.arguments());
            out.writeBytes(EffectDone.INPUT_FIELD_NUMBER, e.input());
            out.writeString(EffectDone.WORKER_FIELD_NUMBER, e.worker());
            out.endMessage(effect);
          });
      default -> null;
    };
  }

  public static @Nullable Outcome decodeOutcome(ByteString bytes) {
    try {
      OrderedFieldReader in = new OrderedFieldReader(bytes);
      if (in.hasLengthDelimited(WorkflowProto.Outcome.ASSIGNED_FIELD_NUMBER)) {
        return decodeAssigned(in);
      }
      return in.hasLengthDelimited(WorkflowProto.Outcome.EFFECT_FIELD_NUMBER)
          ? decodeEffect(in)
          : null;
    } catch (IOException malformed) {
      return null;
    }
  }

  private static @Nullable Outcome decodeAssigned(OrderedFieldReader in) throws IOException {
    int outer = in.beginMessage(WorkflowProto.Outcome.ASSIGNED_FIELD_NUMBER);
    String variable = in.readString(Assigned.VARIABLE_FIELD_NUMBER);
    Result value = readValue(in, Assigned.RESULT_FIELD_NUMBER);
    in.endMessage(outer);
    return value != null && in.isFullyRead() ? OutcomeCodec.assigned(variable, value) : null;
  }

  private static @Nullable Outcome decodeEffect(OrderedFieldReader in) throws IOException {
    int outer = in.beginMessage(WorkflowProto.Outcome.EFFECT_FIELD_NUMBER);
    String name = in.readString(EffectDone.NAME_FIELD_NUMBER);
    int attempt = (int) in.readNumber(EffectDone.ATTEMPT_FIELD_NUMBER);
    Result value = readValue(in, EffectDone.RESULT_FIELD_NUMBER);
    byte[] arguments = in.readBytes(EffectDone.ARGUMENTS_FIELD_NUMBER);
    byte[] input = in.readBytes(EffectDone.INPUT_FIELD_NUMBER);
    String worker = in.readString(EffectDone.WORKER_FIELD_NUMBER);
    in.endMessage(outer);
    if (value == null || !in.isFullyRead()) {
      return null;
    }
    return new Outcome.EffectDone(
        name,
        attempt,
        value,
        arguments.length == 0 ? ArgumentFingerprints.UNKNOWN : arguments,
        input.length == 0 ? Outcome.EffectDone.NO_INPUT : input,
        Map.of(),
        null,
        worker);
  }

  /**
   * Prepares a journal record: outcomes at consecutive positions, by one author.
   *
   * @param runCounters the run after these outcomes if they are a plain step, which does not
   *     rewrite its head; otherwise null
   */
  public static OrderedFieldWriter journalRecord(
      Author author, long timeMs, List<ByteString> outcomes, @Nullable RunCounters runCounters) {
    return OrderedFieldWriter.measure(out -> {
      writeAuthor(out, JournalRecord.BY_FIELD_NUMBER, author);
      out.writeSigned(JournalRecord.TIME_MS_FIELD_NUMBER, timeMs);
      writeOutcomes(out, JournalRecord.OUTCOME_FIELD_NUMBER, outcomes);
      if (runCounters != null) {
        out.writeNumber(JournalRecord.CHECKPOINTS_FIELD_NUMBER, runCounters.checkpoints());
        out.writeNumber(JournalRecord.REVISION_FIELD_NUMBER, runCounters.revision());
      }
    });
  }

  private static void writeRunRef(OrderedFieldWriter out, int field, long run, int slot)
      throws IOException {
    int ref = out.beginMessage(field);
    out.writeNumber(RunRef.RUN_FIELD_NUMBER, run);
    out.writeNumber(RunRef.SLOT_FIELD_NUMBER, slot);
    out.endMessage(ref);
  }

  private static Command.RunRef readRunRef(OrderedFieldReader in, int field) throws IOException {
    int outer = in.beginMessage(field);
    Command.RunRef run =
        new Command.RunRef(
            in.readNumber(RunRef.RUN_FIELD_NUMBER), (int) in.readNumber(RunRef.SLOT_FIELD_NUMBER));
    in.endMessage(outer);
    return run;
  }

  private static void writeAuthor(OrderedFieldWriter out, int field, Author author)
      throws IOException {
    int by = out.beginMessage(field);
    out.writeNumber(By.TERM_FIELD_NUMBER, author.epoch().value());
    out.writeNumber(By.INCARNATION_FIELD_NUMBER, author.incarnation());
    out.endMessage(by);
  }

  private static void writeOutcomes(OrderedFieldWriter out, int field, List<ByteString> outcomes)
      throws IOException {
    for (int i = 0; i < outcomes.size(); i++) {
      out.writeElement(field, outcomes.get(i));
    }
  }

  private static void writeValue(OrderedFieldWriter out, int field, Result.Value value)
      throws IOException {
    int result = out.beginMessage(field);
    out.writeOneofBytes(WorkflowProto.Result.VALUE_FIELD_NUMBER, value.json());
    out.endMessage(result);
  }

  private static @Nullable Result readValue(OrderedFieldReader in, int field) throws IOException {
    int outer = in.beginMessage(field);
    Result value =
        in.hasLengthDelimited(WorkflowProto.Result.VALUE_FIELD_NUMBER)
            ? new Result.Value(in.readBytes(WorkflowProto.Result.VALUE_FIELD_NUMBER))
            : null;
    in.endMessage(outer);
    return value;
  }

  /** The counters of a run that a plain step stores in its journal record instead of the head. */
  public interface RunCounters {
    long checkpoints();

    long revision();
  }
}
