package io.raftoral.workflow.engine.state;

import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.workflow.wire.Holder;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The processes that have places of queues or wait for some, and when each was heard. They are few, and change with every place: all are
 * in memory, and each is written once a batch.
 */
final class PlaceHolders {
  private static final long UNKNOWN = -1;

  private final StateWriter writer;
  private final Map<Holder, Held> all = new HashMap<>();
  private final Set<Holder> changed = new LinkedHashSet<>();

  /** What each number means stands with {@code PlaceHolder} in {@code workflow.proto}. */
  static final class Held {
    private long asked;
    private long seenMs;
    private long keptMs = LiveQueue.NEVER;

    /** Whether this node was told the two times. */
    private boolean told;

    /** It has no place with a higher number. */
    private long highest;

    long seenMs() {
      return seenMs;
    }

    long keptMs() {
      return keptMs;
    }
  }

  PlaceHolders(StateWriter writer) {
    this.writer = writer;
  }

  /** Reads them again. */
  void load() {
    all.clear();
    writer.each(
        writer.keys.placeHolders(),
        (key, value) -> {
          WorkflowProto.PlaceHolder stored = Stored.parse(WorkflowProto.PlaceHolder.parser(), value);
          Held held = new Held();
          held.asked = stored.getAsked();
          held.seenMs = stored.getSeenMs();
          held.keptMs = stored.getKeptMs();
          held.highest = UNKNOWN;
          all.put(KeyLayout.holder(key), held);
        });
  }

  /** Null if it has no place, and waits for none. */
  @Nullable Held find(Holder holder) {
    return all.get(holder);
  }

  /** A number above which a process has no places. It spares looking for a question that is new, as nearly all are. */
  long highest(Holder holder) {
    Held held = all.get(holder);
    if (held == null) {
      return 0;
    }
    if (held.highest == UNKNOWN) {
      held.highest = 0;
      writer.each(writer.keys.placesAskedBy(holder), (key, value) -> held.highest = Math.max(held.highest, QueueKeys.number(key)));
    }
    return held.highest;
  }

  /**
   * A process has asked for one more place, and is there.
   *
   * @param keptMs how long it may say nothing because of that
   */
  void asked(Holder holder, long number, long keptMs) {
    long highest = Math.max(highest(holder), number);
    Held held = all.computeIfAbsent(holder, _ -> new Held());
    held.highest = highest;
    set(holder, held, held.asked + 1, writer.clockMs(), Math.min(keptMs, held.keptMs));
  }

  /** A process that has places is there, and has so many fewer. */
  void seen(Holder holder, int fewer) {
    Held held = all.get(holder);
    if (held == null) {
      throw new IllegalStateException(holder + " has places of queues, and is not known");
    }
    set(holder, held, held.asked - fewer, writer.clockMs(), held.keptMs);
  }

  /** Of a process that has said nothing, so many are left. */
  void left(Holder holder, Held held, long asked, long keptMs) {
    held.told = false;
    set(holder, held, asked, held.seenMs, keptMs);
  }

  private void set(Holder holder, Held held, long asked, long seenMs, long keptMs) {
    changed.add(holder);
    if (asked == 0) {
      all.remove(holder);
      writer.events.add(new Applied.HolderSeen(holder, LiveQueue.NEVER, LiveQueue.NEVER));
      return;
    }
    if (!held.told || held.seenMs != seenMs || held.keptMs != keptMs) {
      writer.events.add(new Applied.HolderSeen(holder, seenMs + keptMs, keptMs));
    }
    held.told = true;
    held.asked = asked;
    held.seenMs = seenMs;
    held.keptMs = keptMs;
  }

  /** Writes what the batch has changed. */
  void write() {
    for (Holder holder : changed) {
      Held held = all.get(holder);
      byte[] key = writer.keys.placesOf(holder);
      if (held == null) {
        writer.delete(key);
      } else {
        writer.put(key, WorkflowProto.PlaceHolder.newBuilder().setAsked(held.asked).setSeenMs(held.seenMs).setKeptMs(held.keptMs).build().toByteArray());
      }
    }
    changed.clear();
  }
}
