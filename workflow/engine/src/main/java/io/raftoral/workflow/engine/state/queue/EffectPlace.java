package io.raftoral.workflow.engine.state.queue;

import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.engine.state.codec.Stored;
import io.raftoral.workflow.engine.state.model.Command;
import io.raftoral.workflow.wire.Holder;
import io.raftoral.workflow.wire.QueueCodec;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The applier's in-memory state of one side effect's permit, either requested or granted.
 *
 * <p>It is stored as two records: the request, under its process, and while the permit is held, the grant, under its
 * queue. The fields are documented at {@code AskedPlace} and {@code QueuePlace} in {@code workflow.proto}. A caller
 * that modifies it must call {@link EffectPlaces#changed}.
 */
public final class EffectPlace {
  final Holder holder;

  /** The request's sequence number within its process. */
  public final long number;

  final QueueEntry entry;
  private final long sinceMs;
  Command.Ref run;
  String effect;
  long ticket;
  public boolean given;
  long passes;
  public long heardFromMs;

  /**
   * The queue that counts the permit as held, or null while the request waits. A deleted queue no longer counts it.
   */
  @Nullable LiveQueue takenIn;

  /** The run that uses the permit. The next two fields name its side effect and the start time. */
  private Command.Ref takenBy;

  private String takenFor;
  private long takenMs;

  // The write state of the two records, maintained by EffectPermitTable.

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

  /** Returns a copy with the same ticket and grant state, for another holder. */
  EffectPlace as(Holder other, long otherNumber, Command.Ref of) {
    EffectPlace moved = new EffectPlace(other, otherNumber, entry, of, effect, sinceMs);
    moved.ticket = ticket;
    moved.given = given;
    return moved;
  }

  /** Whether this is a {@linkplain KeptTurns parked waiter}. */
  boolean isKept() {
    return holder.equals(KeptTurns.SLEEPERS);
  }

  /** Whether the permit was granted by a queue that has since been deleted, and possibly recreated. */
  boolean isOfDeletedQueue() {
    return given && (takenIn == null || takenIn.isDeleted);
  }

  /** Assigns the permit to a side effect. */
  void take(LiveQueue queue, Command.Ref by, String name, long nowMs) {
    takenIn = queue;
    takenBy = by;
    takenFor = name;
    takenMs = nowMs;
  }

  // --------------------------------------------------------------------------- references stored in queues

  byte[] ref() {
    return ref(holder, number);
  }

  public static byte[] ref(Holder holder, long number) {
    return ByteBuffer.allocate(3 * Long.BYTES).putLong(holder.node()).putLong(holder.life()).putLong(number).array();
  }

  static Holder holder(byte[] ref) {
    ByteBuffer in = ByteBuffer.wrap(ref);
    return new Holder(in.getLong(), in.getLong());
  }

  // --------------------------------------------------------------------------------------- stored records

  public static EffectPlace decodeQuestion(Holder holder, long number, byte[] stored) {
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
