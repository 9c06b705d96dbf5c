package io.raftoral.workflow.engine.state;

import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.wire.Holder;
import io.raftoral.workflow.wire.QueueCodec;
import java.nio.ByteBuffer;

/**
 * A place that a process has asked for, for one of its side effects.
 *
 * @param number counts what the process has asked for
 */
record EffectPlace(Holder holder, long number) {
  /** The one that a queue means with these bytes. */
  static EffectPlace of(byte[] ref) {
    ByteBuffer in = ByteBuffer.wrap(ref);
    return new EffectPlace(new Holder(in.getLong(), in.getLong()), in.getLong());
  }

  /** As a queue refers to it. */
  byte[] ref() {
    return ByteBuffer.allocate(3 * Long.BYTES).putLong(holder.node()).putLong(holder.life()).putLong(number).array();
  }

  /** What its process has of it. What each field means stands with {@code AskedPlace} in {@code workflow.proto}. */
  record Question(QueueEntry entry, Command.Ref run, String effect, long sinceMs, long ticket, boolean given, boolean sleeps, long passes) {
    static Question decode(byte[] stored) {
      WorkflowProto.AskedPlace in = Stored.parse(WorkflowProto.AskedPlace.parser(), stored);
      return new Question(
          QueueCodec.decode(in.getEntry()), Stored.ref(in.getRun()), in.getEffect(), in.getSinceMs(), in.getTicket(), in.getGiven(),
          in.getSleeps(), in.getPasses());
    }

    byte[] encode() {
      return WorkflowProto.AskedPlace.newBuilder()
          .setEntry(QueueCodec.encode(entry))
          .setRun(Stored.ref(run))
          .setEffect(effect)
          .setSinceMs(sinceMs)
          .setTicket(ticket)
          .setGiven(given)
          .setSleeps(sleeps)
          .setPasses(passes)
          .build()
          .toByteArray();
    }

    Question answered() {
      return new Question(entry, run, effect, sinceMs, ticket, true, sleeps, passes);
    }

    /** This run sleeps until it is answered. */
    Question awaitedBy(Command.Ref sleeper) {
      return new Question(entry, sleeper, effect, sinceMs, ticket, given, true, passes);
    }

    Question inheritedBy(Command.Ref heir, String heirsEffect) {
      return new Question(entry, heir, heirsEffect, sinceMs, ticket, given, sleeps, passes);
    }

    Question passedOn(long times) {
      return new Question(entry, run, effect, sinceMs, ticket, given, sleeps, times);
    }
  }

  /** What its queue shows of it while it is taken: {@code QueuePlace} in {@code workflow.proto}. */
  record Taken(Command.Ref run, String effect, String key, long sinceMs) {
    static Taken decode(byte[] stored) {
      WorkflowProto.QueuePlace in = Stored.parse(WorkflowProto.QueuePlace.parser(), stored);
      return new Taken(Stored.ref(in.getRun()), in.getEffect(), in.getKey(), in.getSinceMs());
    }

    byte[] encode() {
      return WorkflowProto.QueuePlace.newBuilder().setRun(Stored.ref(run)).setKey(key).setSinceMs(sinceMs).setEffect(effect).build().toByteArray();
    }
  }
}
