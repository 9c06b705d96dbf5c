package io.raftoral.workflow.engine.state;

import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.wire.Holder;
import io.raftoral.workflow.wire.QueueCodec;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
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
  private final PlaceHolders holders;

  PlaceState(StateWriter writer, QueueState queues, QueueLines lines) {
    this.writer = writer;
    this.queues = queues;
    this.lines = lines;
    holders = new PlaceHolders(writer);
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
    holders.load();
  }

  /** Writes what the batch has changed. */
  void write() {
    holders.write();
  }

  // ------------------------------------------------------------------------------------------- processes

  void keep(Command.KeepPlaces k) {
    if (holders.find(k.holder()) != null) {
      holders.seen(k.holder(), 0);
    } else {
      writer.events.add(new Applied.PlacesLost(k.holder()));
    }
  }

  void lose(Command.LosePlaces l) {
    l.holders().forEach(this::lose);
  }

  /** A process has said nothing for long, unless it has since. */
  private void lose(Holder holder) {
    PlaceHolders.Held held = holders.find(holder);
    if (held == null) {
      return;
    }
    long silentMs = writer.clockMs() - held.seenMs();
    if (silentMs < held.keptMs()) {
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
    holders.left(holder, held, left[0], left[1]);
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
    byte[] ref = ref(a.holder(), a.number());
    byte[] key = key(ref);
    long highest = holders.highest(a.holder());
    if (a.number() <= highest && writer.get(key) != null) {
      return;
    }
    QueueEntry entry = a.entry();
    LiveQueue queue = queues.find(entry.queue());
    if (queue == null || queues.refusal(entry) != null) {
      writer.events.add(new Applied.PlaceGiven(a.holder(), a.number(), false, Lending.NOT));
      return;
    }
    if (a.number() / RecordPage.SIZE > highest / RecordPage.SIZE) {
      writer.beginsPage(key);
      writer.beginsPage(queue.keys.place(ref));
    }
    holders.asked(a.holder(), a.number(), silenceMs(queue));
    WorkflowProto.AskedPlace.Builder asked =
        WorkflowProto.AskedPlace.newBuilder()
            .setEntry(QueueCodec.encode(entry))
            .setRun(WorkflowProto.RunRef.newBuilder().setRun(a.run().run()).setSlot(a.run().slot()))
            .setEffect(a.effect())
            .setSinceMs(writer.clockMs());
    if (lines.beginsAtOnce(queue, entry.key())) {
      give(queue, ref, asked, 0);
    } else {
      long ticket = queue.nextTicket();
      writer.putNew(key, asked.setTicket(ticket).build().toByteArray());
      lines.add(queue, entry, ticket, ref);
      queue.waitingEffects++;
    }
    queues.touch(queue);
  }

  /** A run is to sleep until its effects have these places. Returns whether all of them are still to come. */
  boolean sleeps(RunInfo run, Holder holder, List<Long> numbers) {
    List<WorkflowProto.AskedPlace> waiting = new ArrayList<>();
    for (long number : numbers) {
      byte[] stored = writer.get(writer.keys.placeAsked(holder, number));
      WorkflowProto.AskedPlace asked = stored == null ? null : Stored.parse(WorkflowProto.AskedPlace.parser(), stored);
      if (asked == null || asked.getGiven()) {
        return false;
      }
      // Another run may have asked the question, and left it to this one.
      waiting.add(asked.toBuilder().setSleeps(true).setRun(WorkflowProto.RunRef.newBuilder().setRun(run.run()).setSlot(run.slot())).build());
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
    WorkflowProto.AskedPlace asked = Stored.parse(WorkflowProto.AskedPlace.parser(), writer.present(key(next.ref())));
    wake(asked);
    give(queue, next.ref(), asked.toBuilder(), next.behind());
  }

  /** An effect has a place that the queue counts already; so many wait behind it in its line. */
  private void give(LiveQueue queue, byte[] ref, WorkflowProto.AskedPlace.Builder asked, long behind) {
    String key = asked.getEntry().getKey();
    writer.put(key(ref), asked.setGiven(true).build().toByteArray());
    writer.putNew(
        queue.keys.place(ref),
        WorkflowProto.QueuePlace.newBuilder()
            .setRun(asked.getRun())
            .setKey(key)
            .setSinceMs(writer.clockMs())
            .setEffect(asked.getEffect())
            .build()
            .toByteArray());
    // Passing it on must not undo what keys and priorities have decided.
    Lending lending = key.isEmpty() && behind == queue.waiting ? queue.lending() : Lending.NOT;
    writer.events.add(new Applied.PlaceGiven(holder(ref), QueueKeys.number(ref), true, lending));
  }

  /** Counts the effects that have had a place since, and shows the last one with it, or with the question if that is not answered yet. */
  void passed(Command.PassPlace p) {
    byte[] ref = ref(p.holder(), p.number());
    byte[] stored = writer.get(key(ref));
    WorkflowProto.AskedPlace asked = stored == null ? null : Stored.parse(WorkflowProto.AskedPlace.parser(), stored);
    WorkflowProto.RunRef run = WorkflowProto.RunRef.newBuilder().setRun(p.run().run()).setSlot(p.run().slot()).build();
    if (asked != null && !asked.getGiven()) {
      // News that comes late must not have another run woken than the one that sleeps.
      if (!asked.getSleeps()) {
        writer.put(key(ref), asked.toBuilder().setRun(run).setEffect(p.effect()).build().toByteArray());
      }
      return;
    }
    LiveQueue queue = asked == null ? null : queues.find(asked.getEntry().getQueue());
    byte[] held = queue == null ? null : writer.get(queue.keys.place(ref));
    if (asked == null || queue == null || held == null || p.passes() < asked.getPasses()) {
      return;
    }
    writer.put(key(ref), asked.toBuilder().setPasses(p.passes()).build().toByteArray());
    writer.put(
        queue.keys.place(ref),
        Stored.parse(WorkflowProto.QueuePlace.parser(), held).toBuilder()
            .setRun(run)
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
      holders.seen(r.holder(), 1);
    }
  }

  /** An operator wants nobody to wait who does: the effect asks again. */
  void purged(byte[] ref) {
    if (release(ref)) {
      holders.seen(holder(ref), 1);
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
    WorkflowProto.QueueEntry entry = asked.getEntry();
    LiveQueue queue = queues.find(entry.getQueue());
    if (queue == null) {
      return true;
    }
    if (!asked.getGiven()) {
      wake(asked);
      lines.remove(queue, entry.getKey(), entry.getPriority(), asked.getTicket());
      queue.waitingEffects--;
      queues.touch(queue);
      return true;
    }
    byte[] place = queue.keys.place(ref);
    if (writer.get(place) != null) {
      writer.delete(place);
      lines.freeOfEffect(queue, entry.getKey());
      queues.touch(queue);
    }
    return true;
  }
}
