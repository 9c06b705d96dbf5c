package io.raftoral.workflow.engine.state;

import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.wire.Holder;
import io.raftoral.workflow.wire.QueueCodec;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Places of queues that side effects ask for before they run. They belong to the process in which the effect runs, and not to its
 * workflow: where another process goes on with the workflow, the body may still run in the former one, and the place is taken until it
 * has returned. A process says again and again that it is there. One that has said nothing for {@linkplain #silenceMs long enough}, on
 * the group's clock, has lost its places.
 */
final class PlaceState {
  private final StateWriter writer;
  private final QueueState queues;
  private final QueueLines lines;

  /**
   * Of processes that have asked for places, a number above which they have none. In memory alone: it spares looking for a question
   * that is new, as nearly all are.
   */
  private final Map<Holder, Long> highest = new HashMap<>();

  PlaceState(StateWriter writer, QueueState queues, QueueLines lines) {
    this.writer = writer;
    this.queues = queues;
    this.lines = lines;
  }

  /**
   * After which silence a process loses its places of a queue. An effect begins only if its process was heard in the first third of that:
   * so the place is kept for the other two, which are what the queue has promised.
   */
  private static long silenceMs(LiveQueue queue) {
    return queue.limits().keptFor().toMillis() / 2 * 3;
  }

  /** The store may hold another state. */
  void load() {
    highest.clear();
  }

  // ------------------------------------------------------------------------------------------- processes

  /**
   * A process has so many places more, or waits for them, and is there.
   *
   * @param keptMs how long it may say nothing because of them
   */
  private void seen(Holder holder, int more, long keptMs) {
    byte[] stored = writer.get(writer.keys.placesOf(holder));
    WorkflowProto.PlaceHolder before =
        stored == null ? WorkflowProto.PlaceHolder.newBuilder().setKeptMs(keptMs).build() : Stored.parse(WorkflowProto.PlaceHolder.parser(), stored);
    put(holder, more + before.getAsked(), writer.clockMs(), Math.min(keptMs, before.getKeptMs()));
  }

  private void put(Holder holder, long asked, long seenMs, long keptMs) {
    byte[] key = writer.keys.placesOf(holder);
    if (asked == 0) {
      writer.delete(key);
      highest.remove(holder);
      writer.events.add(new Applied.HolderSeen(holder, LiveQueue.NEVER, LiveQueue.NEVER));
    } else {
      writer.put(key, WorkflowProto.PlaceHolder.newBuilder().setAsked(asked).setSeenMs(seenMs).setKeptMs(keptMs).build().toByteArray());
      writer.keep(key);
      writer.events.add(new Applied.HolderSeen(holder, seenMs + keptMs, keptMs));
    }
  }

  void keep(Command.KeepPlaces k) {
    if (writer.get(writer.keys.placesOf(k.holder())) != null) {
      seen(k.holder(), 0, LiveQueue.NEVER);
    } else {
      writer.events.add(new Applied.PlacesLost(k.holder()));
    }
  }

  void lose(Command.LosePlaces l) {
    l.holders().forEach(this::lose);
  }

  /** A process has said nothing for long, unless it has since. */
  private void lose(Holder holder) {
    byte[] stored = writer.get(writer.keys.placesOf(holder));
    if (stored == null) {
      return;
    }
    WorkflowProto.PlaceHolder held = Stored.parse(WorkflowProto.PlaceHolder.parser(), stored);
    long silentMs = writer.clockMs() - held.getSeenMs();
    if (silentMs < held.getKeptMs()) {
      return;
    }
    List<byte[]> lost = new ArrayList<>();
    long[] left = {0, LiveQueue.NEVER};
    writer.each(
        writer.keys.placesAskedBy(holder),
        (place, value) -> {
          LiveQueue queue = queues.find(Stored.parse(WorkflowProto.AskedPlace.parser(), value).getEntry().getQueue());
          long keptMs = queue == null ? 0 : silenceMs(queue);
          if (silentMs >= keptMs) {
            lost.add(place);
          } else {
            left[0]++;
            left[1] = Math.min(left[1], keptMs);
          }
        });
    for (byte[] place : lost) {
      release(ref(holder, QueueKeys.number(place)));
    }
    put(holder, left[0], held.getSeenMs(), left[1]);
    if (!lost.isEmpty()) {
      writer.events.add(new Applied.PlacesLost(holder));
    }
  }

  // ---------------------------------------------------------------------------------------------- places

  private static byte[] ref(Holder holder, long number) {
    return ByteBuffer.allocate(3 * Long.BYTES).putLong(holder.node()).putLong(holder.life()).putLong(number).array();
  }

  private static Holder holder(byte[] ref) {
    ByteBuffer in = ByteBuffer.wrap(ref);
    return new Holder(in.getLong(), in.getLong());
  }

  private byte[] key(byte[] ref) {
    return writer.keys.placeAsked(holder(ref), QueueKeys.number(ref));
  }

  void ask(Command.AskPlace a) {
    if (isKnown(a.holder(), a.number())) {
      return;
    }
    byte[] ref = ref(a.holder(), a.number());
    LiveQueue queue = queues.find(a.entry().queue());
    Applied.@Nullable Reception refusal = queues.refusal(a.entry());
    if (queue == null || refusal != null) {
      writer.events.add(new Applied.PlaceGiven(a.holder(), a.number(), false, Lending.NOT));
      return;
    }
    long ticket = queue.nextTicket();
    writer.putNew(
        key(ref),
        WorkflowProto.AskedPlace.newBuilder()
            .setEntry(QueueCodec.encode(a.entry()))
            .setTicket(ticket)
            .setRun(WorkflowProto.RunRef.newBuilder().setRun(a.run().run()).setSlot(a.run().slot()))
            .setEffect(a.effect())
            .setSinceMs(writer.clockMs())
            .build()
            .toByteArray());
    seen(a.holder(), 1, silenceMs(queue));
    lines.add(queue, a.entry(), ticket, ref);
    queue.waitingEffects++;
    queues.touch(queue);
  }

  /** Whether a process has asked under this number, and not given it back. */
  private boolean isKnown(Holder holder, long number) {
    Long before = highest.get(holder);
    if (before == null) {
      long[] found = {0};
      if (writer.get(writer.keys.placesOf(holder)) != null) {
        writer.each(writer.keys.placesAskedBy(holder), (key, value) -> found[0] = Math.max(found[0], QueueKeys.number(key)));
      }
      before = found[0];
    }
    highest.put(holder, Math.max(before, number));
    return number <= before && writer.get(writer.keys.placeAsked(holder, number)) != null;
  }

  /** A run is to sleep until its effects have these places. Returns whether all of them are still to come. */
  boolean sleeps(Holder holder, List<Long> numbers) {
    List<WorkflowProto.AskedPlace> waiting = new ArrayList<>();
    for (long number : numbers) {
      byte[] stored = writer.get(writer.keys.placeAsked(holder, number));
      WorkflowProto.AskedPlace asked = stored == null ? null : Stored.parse(WorkflowProto.AskedPlace.parser(), stored);
      if (asked == null || asked.getGiven()) {
        return false;
      }
      waiting.add(asked.toBuilder().setSleeps(true).build());
    }
    for (int i = 0; i < numbers.size(); i++) {
      writer.put(writer.keys.placeAsked(holder, numbers.get(i)), waiting.get(i).toByteArray());
    }
    return true;
  }

  /** An effect has its place, or has to ask again: that is for its run to do. */
  private void wake(WorkflowProto.AskedPlace asked) {
    OpenRun run = asked.getSleeps() ? writer.open(asked.getRun().getSlot(), asked.getRun().getRun()) : null;
    if (run != null && run.asleep()) {
      writer.touch(run);
    }
  }

  /** It is an effect's turn. */
  void given(LiveQueue queue, QueueLines.Next next) {
    queue.waitingEffects--;
    byte[] key = key(next.ref());
    WorkflowProto.AskedPlace asked = Stored.parse(WorkflowProto.AskedPlace.parser(), writer.present(key));
    writer.put(key, asked.toBuilder().setGiven(true).build().toByteArray());
    writer.putNew(
        queue.keys.place(next.ref()),
        WorkflowProto.QueuePlace.newBuilder()
            .setRun(asked.getRun())
            .setKey(next.key())
            .setSinceMs(writer.clockMs())
            .setEffect(asked.getEffect())
            .build()
            .toByteArray());
    wake(asked);
    // Passing it on must not undo what keys and priorities have decided.
    Lending lending = next.key().isEmpty() && next.behind() == queue.waiting ? queue.lending() : Lending.NOT;
    writer.events.add(new Applied.PlaceGiven(holder(next.ref()), QueueKeys.number(next.ref()), true, lending));
  }

  /** Counts the effects that have had a place since, and shows the last one with it. */
  void passed(Command.PassPlace p) {
    byte[] ref = ref(p.holder(), p.number());
    byte[] stored = writer.get(key(ref));
    WorkflowProto.AskedPlace asked = stored == null ? null : Stored.parse(WorkflowProto.AskedPlace.parser(), stored);
    LiveQueue queue = asked == null ? null : queues.find(asked.getEntry().getQueue());
    byte[] held = queue == null ? null : writer.get(queue.keys.place(ref));
    if (asked == null || queue == null || held == null || p.passes() <= asked.getPasses()) {
      return;
    }
    writer.put(key(ref), asked.toBuilder().setPasses(p.passes()).build().toByteArray());
    writer.put(
        queue.keys.place(ref),
        Stored.parse(WorkflowProto.QueuePlace.parser(), held).toBuilder()
            .setRun(WorkflowProto.RunRef.newBuilder().setRun(p.run().run()).setSlot(p.run().slot()))
            .setSinceMs(writer.clockMs())
            .setEffect(p.effect())
            .build()
            .toByteArray());
    queue.begun += p.passes() - asked.getPasses();
    queues.touch(queue);
  }

  void giveBack(Command.ReturnPlace r) {
    byte[] ref = ref(r.holder(), r.number());
    if (release(ref)) {
      seen(r.holder(), -1, LiveQueue.NEVER);
    }
  }

  /** An operator wants nobody to wait who does: the effect asks again. */
  void purged(byte[] ref) {
    if (release(ref)) {
      seen(holder(ref), -1, LiveQueue.NEVER);
      writer.events.add(new Applied.PlaceGiven(holder(ref), QueueKeys.number(ref), false, Lending.NOT));
    }
  }

  /** Whether there was such a place, or somebody waited for it. */
  private boolean release(byte[] ref) {
    byte[] key = key(ref);
    byte[] stored = writer.get(key);
    if (stored == null) {
      return false;
    }
    writer.delete(key);
    WorkflowProto.AskedPlace asked = Stored.parse(WorkflowProto.AskedPlace.parser(), stored);
    QueueEntry entry = QueueCodec.decode(asked.getEntry());
    LiveQueue queue = queues.find(entry.queue());
    if (queue == null) {
      return true;
    }
    if (!asked.getGiven()) {
      wake(asked);
      lines.remove(queue, entry.key(), entry.priority(), asked.getTicket());
      queue.waitingEffects--;
      queues.touch(queue);
    } else if (writer.get(queue.keys.place(ref)) != null) {
      writer.delete(queue.keys.place(ref));
      lines.free(queue, entry.key());
      queues.touch(queue);
    }
    return true;
  }
}
