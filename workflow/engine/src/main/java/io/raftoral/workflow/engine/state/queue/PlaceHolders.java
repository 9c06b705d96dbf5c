package io.raftoral.workflow.engine.state.queue;

import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.workflow.engine.state.codec.KeyLayout;
import io.raftoral.workflow.engine.state.codec.Stored;
import io.raftoral.workflow.engine.state.model.Applied;
import io.raftoral.workflow.engine.state.store.StateWriter;
import io.raftoral.workflow.wire.Holder;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the processes that hold or wait for side effect permits, and their last heartbeats. There are few of them and
 * they change with every permit, so all stay in memory and each is written once per batch.
 */
final class PlaceHolders {
  private final StateWriter writer;
  private final QueueState queues;
  private final Map<Holder, Held> all = new HashMap<>();
  private final List<Held> changed = new ArrayList<>();

  /** The state of one process. The stored fields are documented at {@code PlaceHolder} in {@code workflow.proto}. */
  static final class Held {
    final Holder holder;
    final EffectPlaces places;
    private long asked;
    private long numbers;
    private long seenMs;
    private long keptMs = LiveQueue.NEVER;
    private long doubtedMs = LiveQueue.NEVER;

    /** Whether the current timestamps have been published to this node in an event. */
    private boolean told;

    private boolean isChanged;

    private Held(Holder holder, EffectPlaces places) {
      this.holder = holder;
      this.places = places;
    }

    /** Whether the process has failed to confirm a granted permit with a heartbeat in time. */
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

  /** Reloads all holders from the store. */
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

  /** Returns the state of a process, or null if it neither holds nor waits for a permit. */
  @Nullable Held find(Holder holder) {
    return all.get(holder);
  }

  /** Adds a process that is about to make its first {@linkplain #asked request}. */
  Held add(Holder holder) {
    return add(holder, 0);
  }

  private Held add(Holder holder, long highestWritten) {
    Held held = new Held(holder, new EffectPlaces(writer, queues, holder, highestWritten));
    all.put(holder, held);
    return held;
  }

  /**
   * Counts a new permit request, which also serves as a heartbeat.
   *
   * @param keptMs the heartbeat timeout of the requested permit's queue
   */
  void asked(Held held, long keptMs) {
    set(held, held.asked + 1, writer.clockMs(), Math.min(keptMs, held.keptMs), LiveQueue.NEVER);
  }

  /** Counts a new {@linkplain KeptTurns parked waiter} and returns its number. */
  long numbered(Held sleepers) {
    set(sleepers, sleepers.asked + 1, sleepers.seenMs, sleepers.keptMs, sleepers.doubtedMs);
    return ++sleepers.numbers;
  }

  /** Records a check for unclaimed permits, and schedules another one if some remain. */
  void looked(Held sleepers, boolean unclaimed) {
    set(sleepers, sleepers.asked, sleepers.seenMs, sleepers.keptMs, unclaimed ? writer.clockMs() : LiveQueue.NEVER);
  }

  /**
   * Records a heartbeat that releases {@code fewer} permits. Returns whether the process has permits or requests left.
   */
  boolean seen(Held held, int fewer) {
    return set(held, held.asked - fewer, writer.clockMs(), held.keptMs, LiveQueue.NEVER);
  }

  /** Records that a process was granted a permit that it must confirm with a heartbeat before use. */
  void doubt(Held held) {
    set(held, held.asked, held.seenMs, held.keptMs, Math.min(held.doubtedMs, writer.clockMs()));
  }

  /** Records the number of requests, and the timeout, that remain for an unresponsive process after a revocation. */
  void left(Held held, long asked, long keptMs) {
    held.told = false;
    set(held, asked, held.seenMs, keptMs, held.isAbsent(writer.clockMs()) ? LiveQueue.NEVER : held.doubtedMs);
  }

  /** Reduces a process's request count without recording a heartbeat. */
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

  /**
   * Writes the holders that the batch has changed. If a process was removed and added again, its newer state is
   * written last.
   */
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
