package io.raftoral.workflow.engine.state;

import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.workflow.wire.Holder;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The processes that have places of queues or wait for some, and when each was heard. They are few, and change with every place: all are
 * in memory, and each is written once a batch.
 */
final class PlaceHolders {
  private final StateWriter writer;
  private final QueueState queues;
  private final Map<Holder, Held> all = new HashMap<>();
  private final List<Held> changed = new ArrayList<>();

  /** What each number means stands with {@code PlaceHolder} in {@code workflow.proto}. */
  static final class Held {
    final Holder holder;
    final EffectPlaces places;
    private long asked;
    private long numbers;
    private long seenMs;
    private long keptMs = LiveQueue.NEVER;
    private long doubtedMs = LiveQueue.NEVER;

    /** Whether this node was told its times. */
    private boolean told;

    private boolean isChanged;

    private Held(Holder holder, EffectPlaces places) {
      this.holder = holder;
      this.places = places;
    }

    /** Whether places have come long enough ago that it may not use, and it has not been heard since. */
    boolean isAbsent(long nowMs) {
      return nowMs - Applied.HolderSeen.UNUSED_MS >= doubtedMs;
    }

    long seenMs() {
      return seenMs;
    }

    long keptMs() {
      return keptMs;
    }
  }

  PlaceHolders(StateWriter writer, QueueState queues) {
    this.writer = writer;
    this.queues = queues;
  }

  /** Reads them again. */
  void load() {
    all.clear();
    writer.each(
        writer.keys.placeHolders(),
        (key, value) -> {
          WorkflowProto.PlaceHolder stored = Stored.parse(WorkflowProto.PlaceHolder.parser(), value);
          Held held = add(KeyLayout.holder(key), stored.getNumbers() > 0 ? stored.getNumbers() : EffectPlaces.UNKNOWN);
          held.numbers = stored.getNumbers();
          held.asked = stored.getAsked();
          held.seenMs = stored.getSeenMs();
          held.keptMs = stored.getKeptMs();
          held.doubtedMs = stored.hasDoubtedMs() ? stored.getDoubtedMs() : LiveQueue.NEVER;
        });
  }

  /** Null if it has no place, and waits for none. */
  @Nullable Held find(Holder holder) {
    return all.get(holder);
  }

  /** One that had none, and is about to {@linkplain #asked ask}. */
  Held add(Holder holder) {
    return add(holder, 0);
  }

  private Held add(Holder holder, long highestWritten) {
    Held held = new Held(holder, new EffectPlaces(writer, queues, holder, highestWritten));
    all.put(holder, held);
    return held;
  }

  /**
   * A process has asked for one more place, and is there.
   *
   * @param keptMs how long it may say nothing because of that
   */
  void asked(Held held, long keptMs) {
    set(held, held.asked + 1, writer.clockMs(), Math.min(keptMs, held.keptMs), LiveQueue.NEVER);
  }

  /** The runs that sleep have {@linkplain KeptTurns one more turn}. Returns its number. */
  long numbered(Held sleepers) {
    set(sleepers, sleepers.asked + 1, sleepers.seenMs, sleepers.keptMs, sleepers.doubtedMs);
    return ++sleepers.numbers;
  }

  /** Some of their places still wait to be claimed, and are to be looked at again; or none does. */
  void looked(Held sleepers, boolean unclaimed) {
    set(sleepers, sleepers.asked, sleepers.seenMs, sleepers.keptMs, unclaimed ? writer.clockMs() : LiveQueue.NEVER);
  }

  /** A process that has places is there, and has so many fewer. Returns whether it has any left. */
  boolean seen(Held held, int fewer) {
    return set(held, held.asked - fewer, writer.clockMs(), held.keptMs, LiveQueue.NEVER);
  }

  /** A process has got a place that it may not use before it is heard again. */
  void doubt(Held held) {
    set(held, held.asked, held.seenMs, held.keptMs, Math.min(held.doubtedMs, writer.clockMs()));
  }

  /** Of a process that has said nothing, so many are left that it keeps for now. */
  void left(Held held, long asked, long keptMs) {
    held.told = false;
    set(held, asked, held.seenMs, keptMs, held.isAbsent(writer.clockMs()) ? LiveQueue.NEVER : held.doubtedMs);
  }

  /** A process has so many fewer, and has said nothing. */
  void fewer(Held held, int fewer) {
    held.told = false;
    set(held, held.asked - fewer, held.seenMs, held.keptMs, held.doubtedMs);
  }

  private boolean set(Held held, long asked, long seenMs, long keptMs, long doubtedMs) {
    if (!held.isChanged) {
      held.isChanged = true;
      changed.add(held);
    }
    held.asked = asked;
    if (asked == 0) {
      all.remove(held.holder);
      writer.events.add(Applied.HolderSeen.of(held.holder, seenMs, LiveQueue.NEVER, LiveQueue.NEVER));
      return false;
    }
    if (!held.told || held.seenMs != seenMs || held.keptMs != keptMs || held.doubtedMs != doubtedMs) {
      writer.events.add(Applied.HolderSeen.of(held.holder, seenMs, keptMs, doubtedMs));
    }
    held.told = true;
    held.seenMs = seenMs;
    held.keptMs = keptMs;
    held.doubtedMs = doubtedMs;
    return true;
  }

  /** Writes what the batch has changed. Of a process that has gone and come again, the later one comes last. */
  void write() {
    for (Held held : changed) {
      held.isChanged = false;
      byte[] key = writer.keys.placesOf(held.holder);
      if (held.asked == 0) {
        writer.delete(key);
      } else {
        WorkflowProto.PlaceHolder.Builder out =
            WorkflowProto.PlaceHolder.newBuilder().setAsked(held.asked).setNumbers(held.numbers).setSeenMs(held.seenMs).setKeptMs(held.keptMs);
        writer.put(key, (held.doubtedMs == LiveQueue.NEVER ? out : out.setDoubtedMs(held.doubtedMs)).build().toByteArray());
      }
    }
    changed.clear();
    all.values().forEach(held -> held.places.endOfBatch());
  }
}
