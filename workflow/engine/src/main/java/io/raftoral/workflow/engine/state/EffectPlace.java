package io.raftoral.workflow.engine.state;

import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.wire.Holder;
import io.raftoral.workflow.wire.QueueCodec;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A place that a process has asked for, for one of its side effects, as the applier has it in memory. The store has two records of it:
 * the question with its process, and while it is taken, what its queue shows. What each field means stands with {@code AskedPlace} and
 * {@code QueuePlace} in {@code workflow.proto}. Whoever changes it {@linkplain EffectPlaces#changed says so}.
 */
final class EffectPlace {
  final Holder holder;

  /** Counts what the process has asked for. */
  final long number;

  final QueueEntry entry;
  private final long sinceMs;
  Command.Ref run;
  String effect;
  long ticket;
  boolean given;
  long passes;
  long heardFromMs;

  /** The queue that counts it as taken; null while it waits. One that was deleted counts nothing. */
  @Nullable LiveQueue takenIn;

  /** Who has it, and since when. */
  private Command.Ref takenBy;

  private String takenFor;
  private long takenMs;

  // What EffectPlaces knows of its records.

  boolean isChanged;
  boolean isQuestionWritten;
  boolean isTakenWritten;

  EffectPlace(Holder holder, long number, QueueEntry entry, Command.Ref run, String effect, long sinceMs) {
    this.holder = holder;
    this.number = number;
    this.entry = entry;
    this.run = run;
    this.effect = effect;
    this.sinceMs = sinceMs;
    takenBy = run;
    takenFor = effect;
  }

  /** The same turn or place as another one's. */
  EffectPlace as(Holder other, long otherNumber, Command.Ref of) {
    EffectPlace moved = new EffectPlace(other, otherNumber, entry, of, effect, sinceMs);
    moved.ticket = ticket;
    moved.given = given;
    return moved;
  }

  /** Whether it is a {@linkplain KeptTurns turn that a run has kept}. */
  boolean isKept() {
    return holder.equals(KeptTurns.SLEEPERS);
  }

  /** Whether it was given by a queue that is not there any more, though another one may have its name. */
  boolean isOfDeletedQueue() {
    return given && (takenIn == null || takenIn.isDeleted);
  }

  /** An effect has it from now on. */
  void take(LiveQueue queue, Command.Ref by, String name, long nowMs) {
    takenIn = queue;
    takenBy = by;
    takenFor = name;
    takenMs = nowMs;
  }

  // ------------------------------------------------------------------------------- as a queue refers to it

  byte[] ref() {
    return ref(holder, number);
  }

  static byte[] ref(Holder holder, long number) {
    return ByteBuffer.allocate(3 * Long.BYTES).putLong(holder.node()).putLong(holder.life()).putLong(number).array();
  }

  static Holder holder(byte[] ref) {
    ByteBuffer in = ByteBuffer.wrap(ref);
    return new Holder(in.getLong(), in.getLong());
  }

  // ------------------------------------------------------------------------------------------ its records

  static EffectPlace decodeQuestion(Holder holder, long number, byte[] stored) {
    WorkflowProto.AskedPlace in = Stored.parse(WorkflowProto.AskedPlace.parser(), stored);
    EffectPlace place = new EffectPlace(holder, number, QueueCodec.decode(in.getEntry()), Stored.ref(in.getRun()), in.getEffect(), in.getSinceMs());
    place.ticket = in.getTicket();
    place.given = in.getGiven();
    place.passes = in.getPasses();
    place.heardFromMs = in.getHeardFromMs();
    place.isQuestionWritten = true;
    return place;
  }

  byte[] encodeQuestion() {
    return WorkflowProto.AskedPlace.newBuilder()
        .setEntry(QueueCodec.encode(entry))
        .setRun(Stored.ref(run))
        .setEffect(effect)
        .setSinceMs(sinceMs)
        .setTicket(ticket)
        .setGiven(given)
        .setPasses(passes)
        .setHeardFromMs(heardFromMs)
        .build()
        .toByteArray();
  }

  void decodeTaken(LiveQueue queue, byte[] stored) {
    WorkflowProto.QueuePlace in = Stored.parse(WorkflowProto.QueuePlace.parser(), stored);
    take(queue, Stored.ref(in.getRun()), in.getEffect(), in.getSinceMs());
    isTakenWritten = true;
  }

  byte[] encodeTaken() {
    return WorkflowProto.QueuePlace.newBuilder()
        .setRun(Stored.ref(takenBy))
        .setKey(entry.key())
        .setSinceMs(takenMs)
        .setEffect(takenFor)
        .build()
        .toByteArray();
  }
}
