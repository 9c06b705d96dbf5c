package io.raftoral.workflow.engine.state.codec;

import com.google.protobuf.ByteString;
import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.proto.v1.WorkflowProto.AskPlace;
import io.raftoral.proto.v1.WorkflowProto.Assigned;
import io.raftoral.proto.v1.WorkflowProto.By;
import io.raftoral.proto.v1.WorkflowProto.Checkpoint;
import io.raftoral.proto.v1.WorkflowProto.EffectDone;
import io.raftoral.proto.v1.WorkflowProto.JournalRecord;
import io.raftoral.proto.v1.WorkflowProto.RunRef;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.engine.state.model.BranchPath;
import io.raftoral.workflow.engine.state.model.Command;
import io.raftoral.workflow.engine.state.model.Outcome;
import io.raftoral.workflow.engine.state.model.Outcome.Author;
import io.raftoral.workflow.engine.state.store.OpenRun;
import io.raftoral.workflow.payload.ArgumentPrints;
import io.raftoral.workflow.wire.Holder;
import io.raftoral.workflow.wire.Result;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A fast codec for the few messages that every workflow step needs. It produces the same bytes as the generated
 * protobuf builders, which would account for a tenth of a step's CPU time and a third of its allocation. For rare
 * messages and unexpected layouts its methods return null, and the caller falls back to the generated classes.
 */
public final class StepCodec {
  private StepCodec() {}

  // ------------------------------------------------------------------------------------------- commands

  static byte[] encode(int version, Command.Checkpoint c) {
    return FieldsOut.encode(
        out -> {
          int checkpoint = command(out, version, c.timeMs(), WorkflowProto.Command.CHECKPOINT_FIELD_NUMBER);
          run(out, Checkpoint.RUN_FIELD_NUMBER, c.run(), c.slot());
          if (!c.branch().path().isEmpty()) {
            out.bytes(Checkpoint.BRANCH_FIELD_NUMBER, c.branch().encoded());
          }
          author(out, Checkpoint.BY_FIELD_NUMBER, c.author());
          out.number(Checkpoint.BASE_FIELD_NUMBER, c.base());
          out.number(Checkpoint.FIRST_FIELD_NUMBER, c.first());
          outcomes(out, Checkpoint.OUTCOMES_FIELD_NUMBER, c.outcomes());
          out.end(checkpoint);
        });
  }

  static byte[] encode(int version, Command.AskPlace a) {
    return FieldsOut.encode(
        out -> {
          int ask = command(out, version, a.timeMs(), WorkflowProto.Command.ASK_PLACE_FIELD_NUMBER);
          int holder = out.begin(AskPlace.HOLDER_FIELD_NUMBER);
          out.number(WorkflowProto.Holder.NODE_FIELD_NUMBER, a.holder().node());
          out.number(WorkflowProto.Holder.LIFE_FIELD_NUMBER, a.holder().life());
          out.end(holder);
          out.number(AskPlace.NUMBER_FIELD_NUMBER, a.number());
          int entry = out.begin(AskPlace.ENTRY_FIELD_NUMBER);
          out.text(WorkflowProto.QueueEntry.QUEUE_FIELD_NUMBER, a.entry().queue());
          out.text(WorkflowProto.QueueEntry.KEY_FIELD_NUMBER, a.entry().key());
          out.number(WorkflowProto.QueueEntry.PRIORITY_FIELD_NUMBER, a.entry().priority());
          out.text(WorkflowProto.QueueEntry.DEDUPLICATION_KEY_FIELD_NUMBER, a.entry().deduplicationKey());
          out.end(entry);
          run(out, AskPlace.RUN_FIELD_NUMBER, a.run().run(), a.run().slot());
          out.text(AskPlace.EFFECT_FIELD_NUMBER, a.effect());
          for (int i = 0; i < a.returned().size(); i++) {
            out.element(AskPlace.RETURNED_FIELD_NUMBER, a.returned().get(i));
          }
          out.end(ask);
        });
  }

  private static int command(FieldsOut out, int version, long timeMs, int kind) throws IOException {
    out.number(WorkflowProto.Command.VERSION_FIELD_NUMBER, version);
    out.signed(WorkflowProto.Command.TIME_MS_FIELD_NUMBER, timeMs);
    return out.begin(kind);
  }

  static @Nullable Command command(ByteString bytes) {
    try {
      FieldsIn in = new FieldsIn(bytes);
      long version = in.number(WorkflowProto.Command.VERSION_FIELD_NUMBER);
      long timeMs = in.signed(WorkflowProto.Command.TIME_MS_FIELD_NUMBER);
      if (version < 0 || version > CommandCodec.APPLIER_VERSION) {
        return null;
      }
      if (in.has(WorkflowProto.Command.CHECKPOINT_FIELD_NUMBER)) {
        return checkpoint(in, timeMs);
      }
      return in.has(WorkflowProto.Command.ASK_PLACE_FIELD_NUMBER) ? ask(in, timeMs) : null;
    } catch (IOException malformed) {
      return null;
    }
  }

  private static @Nullable Command checkpoint(FieldsIn in, long timeMs) throws IOException {
    int outer = in.begin(WorkflowProto.Command.CHECKPOINT_FIELD_NUMBER);
    Command.Ref run = run(in, Checkpoint.RUN_FIELD_NUMBER);
    byte[] branch = in.bytes(Checkpoint.BRANCH_FIELD_NUMBER);
    int checkpoint = in.begin(Checkpoint.BY_FIELD_NUMBER);
    Author author = new Author(in.number(By.TERM_FIELD_NUMBER), in.number(By.INCARNATION_FIELD_NUMBER));
    in.end(checkpoint);
    long base = in.number(Checkpoint.BASE_FIELD_NUMBER);
    long first = in.number(Checkpoint.FIRST_FIELD_NUMBER);
    List<ByteString> outcomes = new ArrayList<>(1);
    while (in.has(Checkpoint.OUTCOMES_FIELD_NUMBER)) {
      outcomes.add(in.shared(Checkpoint.OUTCOMES_FIELD_NUMBER));
    }
    in.end(outer);
    return in.isRead() ? new Command.Checkpoint(timeMs, run.run(), run.slot(), BranchPath.decode(branch), author, base, first, outcomes) : null;
  }

  private static @Nullable Command ask(FieldsIn in, long timeMs) throws IOException {
    int outer = in.begin(WorkflowProto.Command.ASK_PLACE_FIELD_NUMBER);
    int ask = in.begin(AskPlace.HOLDER_FIELD_NUMBER);
    long node = in.number(WorkflowProto.Holder.NODE_FIELD_NUMBER);
    long life = in.number(WorkflowProto.Holder.LIFE_FIELD_NUMBER);
    in.end(ask);
    long number = in.number(AskPlace.NUMBER_FIELD_NUMBER);
    ask = in.begin(AskPlace.ENTRY_FIELD_NUMBER);
    String queue = in.text(WorkflowProto.QueueEntry.QUEUE_FIELD_NUMBER);
    String key = in.text(WorkflowProto.QueueEntry.KEY_FIELD_NUMBER);
    int priority = (int) in.number(WorkflowProto.QueueEntry.PRIORITY_FIELD_NUMBER);
    in.end(ask);
    Command.Ref run = run(in, AskPlace.RUN_FIELD_NUMBER);
    String effect = in.text(AskPlace.EFFECT_FIELD_NUMBER);
    List<Long> returned = new ArrayList<>(1);
    while (in.hasNumber(AskPlace.RETURNED_FIELD_NUMBER)) {
      returned.add(in.number(AskPlace.RETURNED_FIELD_NUMBER));
    }
    in.end(outer);
    return in.isRead()
        ? new Command.AskPlace(timeMs, new Holder(node, life), number, new QueueEntry(queue, key, priority, ""), run, effect, returned)
        : null;
  }

  // ------------------------------------------------------------------------------------------- outcomes

  public static byte @Nullable [] encode(Outcome outcome) {
    return switch (outcome) {
      case Outcome.Assigned a when a.result() instanceof Result.Value value ->
          FieldsOut.encode(
              out -> {
                int assigned = out.begin(WorkflowProto.Outcome.ASSIGNED_FIELD_NUMBER);
                out.text(Assigned.VARIABLE_FIELD_NUMBER, a.variable());
                value(out, Assigned.RESULT_FIELD_NUMBER, value);
                out.end(assigned);
              });
      case Outcome.EffectDone e when e.result() instanceof Result.Value value && e.counts().isEmpty() ->
          FieldsOut.encode(
              out -> {
                int effect = out.begin(WorkflowProto.Outcome.EFFECT_FIELD_NUMBER);
                out.text(EffectDone.NAME_FIELD_NUMBER, e.name());
                out.number(EffectDone.ATTEMPT_FIELD_NUMBER, e.attempt());
                value(out, EffectDone.RESULT_FIELD_NUMBER, value);
                out.bytes(EffectDone.ARGUMENTS_FIELD_NUMBER, e.arguments());
                out.bytes(EffectDone.INPUT_FIELD_NUMBER, e.input());
                out.end(effect);
              });
      default -> null;
    };
  }

  public static @Nullable Outcome outcome(ByteString bytes) {
    try {
      FieldsIn in = new FieldsIn(bytes);
      if (in.has(WorkflowProto.Outcome.ASSIGNED_FIELD_NUMBER)) {
        return assigned(in);
      }
      return in.has(WorkflowProto.Outcome.EFFECT_FIELD_NUMBER) ? effect(in) : null;
    } catch (IOException malformed) {
      return null;
    }
  }

  private static @Nullable Outcome assigned(FieldsIn in) throws IOException {
    int outer = in.begin(WorkflowProto.Outcome.ASSIGNED_FIELD_NUMBER);
    String variable = in.text(Assigned.VARIABLE_FIELD_NUMBER);
    Result value = value(in, Assigned.RESULT_FIELD_NUMBER);
    in.end(outer);
    return value != null && in.isRead() ? new Outcome.Assigned(variable, value) : null;
  }

  private static @Nullable Outcome effect(FieldsIn in) throws IOException {
    int outer = in.begin(WorkflowProto.Outcome.EFFECT_FIELD_NUMBER);
    String name = in.text(EffectDone.NAME_FIELD_NUMBER);
    int attempt = (int) in.number(EffectDone.ATTEMPT_FIELD_NUMBER);
    Result value = value(in, EffectDone.RESULT_FIELD_NUMBER);
    byte[] arguments = in.bytes(EffectDone.ARGUMENTS_FIELD_NUMBER);
    byte[] input = in.bytes(EffectDone.INPUT_FIELD_NUMBER);
    in.end(outer);
    if (value == null || !in.isRead()) {
      return null;
    }
    return new Outcome.EffectDone(
        name, attempt, value, arguments.length == 0 ? ArgumentPrints.UNKNOWN : arguments, input.length == 0 ? Outcome.EffectDone.NO_INPUT : input, Map.of());
  }

  // ------------------------------------------------------------------------------------------------ journal

  /**
   * Prepares a journal record: outcomes at consecutive positions, by one author.
   *
   * @param stepped the run after these outcomes if they are a plain step, which does not rewrite its head; otherwise
   *     null
   */
  public static FieldsOut record(Author author, long timeMs, List<ByteString> outcomes, @Nullable OpenRun stepped) {
    return FieldsOut.counted(
        out -> {
          author(out, JournalRecord.BY_FIELD_NUMBER, author);
          out.signed(JournalRecord.TIME_MS_FIELD_NUMBER, timeMs);
          outcomes(out, JournalRecord.OUTCOME_FIELD_NUMBER, outcomes);
          if (stepped != null) {
            out.number(JournalRecord.CHECKPOINTS_FIELD_NUMBER, stepped.checkpoints());
            out.number(JournalRecord.REVISION_FIELD_NUMBER, stepped.revision());
          }
        });
  }

  // ---------------------------------------------------------------------------------------- nested messages

  private static void run(FieldsOut out, int field, long run, int slot) throws IOException {
    int ref = out.begin(field);
    out.number(RunRef.RUN_FIELD_NUMBER, run);
    out.number(RunRef.SLOT_FIELD_NUMBER, slot);
    out.end(ref);
  }

  private static Command.Ref run(FieldsIn in, int field) throws IOException {
    int outer = in.begin(field);
    Command.Ref run = new Command.Ref(in.number(RunRef.RUN_FIELD_NUMBER), (int) in.number(RunRef.SLOT_FIELD_NUMBER));
    in.end(outer);
    return run;
  }

  private static void author(FieldsOut out, int field, Author author) throws IOException {
    int by = out.begin(field);
    out.number(By.TERM_FIELD_NUMBER, author.epoch());
    out.number(By.INCARNATION_FIELD_NUMBER, author.incarnation());
    out.end(by);
  }

  private static void outcomes(FieldsOut out, int field, List<ByteString> outcomes) throws IOException {
    for (int i = 0; i < outcomes.size(); i++) {
      out.element(field, outcomes.get(i));
    }
  }

  private static void value(FieldsOut out, int field, Result.Value value) throws IOException {
    int result = out.begin(field);
    out.chosen(WorkflowProto.Result.VALUE_FIELD_NUMBER, value.json());
    out.end(result);
  }

  private static @Nullable Result value(FieldsIn in, int field) throws IOException {
    int outer = in.begin(field);
    Result value = in.has(WorkflowProto.Result.VALUE_FIELD_NUMBER) ? new Result.Value(in.bytes(WorkflowProto.Result.VALUE_FIELD_NUMBER)) : null;
    in.end(outer);
    return value;
  }
}
