package io.raftoral.workflow.internal.engine.state.queue;

import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.internal.engine.state.codec.QueueKeys;
import io.raftoral.workflow.internal.engine.state.codec.RecordCodec;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.wire.Holder;
import io.raftoral.workflow.internal.wire.QueueCodec;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The applier's in-memory state of one side effect's permit, either requested or granted.
 *
 * <p>It is stored as two records: the request, under its process, and while the permit is held, the
 * grant, under its queue. The fields are documented at {@code AskedPlace} and {@code QueuePlace} in
 * {@code workflow.proto}. A caller that modifies it must call {@link
 * EffectPermitTable#markChanged}.
 */
public final class EffectPermit {
  final Holder holder;

  /** The request's sequence number within its process. */
  public final long number;

  final QueueEntry entry;
  private final long sinceMs;
  Command.RunRef run;
  String effect;
  long ticket;
  public boolean granted;
  long reuseCount;
  public long minHeartbeatMs;

  /**
   * The queue that counts the permit as held, or null while the request waits. A deleted queue no
   * longer counts it.
   */
  @Nullable LiveQueue grantingQueue;

  /** The run that uses the permit. The next two fields name its side effect and the start time. */
  private Command.RunRef usingRun;

  private String usingEffect;
  private long inUseSinceMs;

  // The write state of the two records, maintained by EffectPermitTable.

  boolean isChanged;
  boolean isRequestWritten;
  boolean isGrantWritten;

  EffectPermit(
      Holder holder,
      long number,
      QueueEntry entry,
      Command.RunRef run,
      String effect,
      long sinceMs) {
    this.holder = holder;
    this.number = number;
    this.entry = entry;
    this.run = run;
    this.effect = effect;
    this.sinceMs = sinceMs;
    usingRun = run;
    usingEffect = effect;
  }

  /** Returns a copy with the same ticket and grant state, for another holder. */
  EffectPermit copyFor(Holder newHolder, long newNumber, Command.RunRef newRun) {
    EffectPermit copy = new EffectPermit(newHolder, newNumber, entry, newRun, effect, sinceMs);
    copy.ticket = ticket;
    copy.granted = granted;
    return copy;
  }

  /** Whether this request belongs to a sleeping run; see {@link ParkedWaiters}. */
  boolean isParked() {
    return holder.equals(QueueKeys.PARKED_HOLDER);
  }

  /**
   * Whether the permit was granted by a queue that has since been deleted, and possibly recreated.
   */
  boolean isFromDeletedQueue() {
    return granted && (grantingQueue == null || grantingQueue.isDeleted);
  }

  /** Assigns the permit to a side effect. */
  void assign(LiveQueue queue, Command.RunRef byRun, String name, long nowMs) {
    grantingQueue = queue;
    usingRun = byRun;
    usingEffect = name;
    inUseSinceMs = nowMs;
  }

  byte[] ref() {
    return QueueKeys.effectRef(holder, number);
  }

  static Holder holder(byte[] ref) {
    ByteBuffer in = ByteBuffer.wrap(ref);
    return new Holder(in.getLong(), in.getLong());
  }

  public static EffectPermit decodeRequest(Holder holder, long number, byte[] stored) {
    WorkflowProto.AskedPlace in = RecordCodec.parse(WorkflowProto.AskedPlace.parser(), stored);
    EffectPermit permit =
        new EffectPermit(
            holder,
            number,
            QueueCodec.decode(in.getEntry()),
            RecordCodec.ref(in.getRun()),
            in.getEffect(),
            in.getSinceMs());
    permit.ticket = in.getTicket();
    permit.granted = in.getGiven();
    permit.reuseCount = in.getPasses();
    permit.minHeartbeatMs = in.getHeardFromMs();
    permit.isRequestWritten = true;
    return permit;
  }

  byte[] encodeRequest() {
    return WorkflowProto.AskedPlace.newBuilder()
        .setEntry(QueueCodec.encode(entry))
        .setRun(RecordCodec.ref(run))
        .setEffect(effect)
        .setSinceMs(sinceMs)
        .setTicket(ticket)
        .setGiven(granted)
        .setPasses(reuseCount)
        .setHeardFromMs(minHeartbeatMs)
        .build()
        .toByteArray();
  }

  void decodeGrant(LiveQueue queue, byte[] stored) {
    WorkflowProto.QueuePlace in = RecordCodec.parse(WorkflowProto.QueuePlace.parser(), stored);
    assign(queue, RecordCodec.ref(in.getRun()), in.getEffect(), in.getSinceMs());
    isGrantWritten = true;
  }

  byte[] encodeGrant() {
    return WorkflowProto.QueuePlace.newBuilder()
        .setRun(RecordCodec.ref(usingRun))
        .setKey(entry.key())
        .setSinceMs(inUseSinceMs)
        .setEffect(usingEffect)
        .build()
        .toByteArray();
  }
}
