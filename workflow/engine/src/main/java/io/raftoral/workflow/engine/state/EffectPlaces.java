package io.raftoral.workflow.engine.state;

import io.raftoral.workflow.wire.Holder;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the {@link EffectPlace}s that one process has asked for. Most go within milliseconds, before their batch is written, and never get
 * a key or bytes. Those that were written stay in memory too, unless they are many: a million effects that wait are disk.
 */
final class EffectPlaces implements StateWriter.Unsettled {
  /** How many stay in memory between batches. */
  static final int MAX_KEPT = 2_048;

  static final long UNKNOWN = -1;

  private final StateWriter writer;
  private final QueueState queues;
  private final Holder holder;
  private final Map<Long, EffectPlace> known = new HashMap<>();

  /** Those that the pages may have yet to get. */
  private final List<EffectPlace> changed = new ArrayList<>();

  /** The pages have none with a higher number. It spares looking for a question that is new, as nearly all are. */
  private long highestWritten;

  /** The store has none with a number above {@code highestWritten}, which may be {@link #UNKNOWN}. */
  EffectPlaces(StateWriter writer, QueueState queues, Holder holder, long highestWritten) {
    this.writer = writer;
    this.queues = queues;
    this.holder = holder;
    this.highestWritten = highestWritten;
  }

  /** Null if there is none with this number. */
  @Nullable EffectPlace find(long number) {
    EffectPlace place = known.get(number);
    return place != null || number > highestWritten() ? place : read(number);
  }

  private long highestWritten() {
    if (highestWritten == UNKNOWN) {
      highestWritten = 0;
      writer.each(writer.keys.placesAskedBy(holder), (key, value) -> highestWritten = Math.max(highestWritten, QueueKeys.number(key)));
    }
    return highestWritten;
  }

  private @Nullable EffectPlace read(long number) {
    byte[] question = writer.get(writer.keys.placeAsked(holder, number));
    if (question == null) {
      return null;
    }
    EffectPlace place = EffectPlace.decodeQuestion(holder, number, question);
    LiveQueue queue = place.given ? queues.find(place.entry.queue()) : null;
    byte[] taken = queue == null ? null : writer.get(queue.keys.place(place.ref()));
    if (queue != null && taken != null) {
      place.decodeTaken(queue, taken);
    }
    known.put(number, place);
    return place;
  }

  /** Adds one that was {@linkplain #find looked for} in vain, or has a higher number than is known to be the highest. */
  void add(EffectPlace place) {
    known.put(place.number, place);
    changed(place);
  }

  void changed(EffectPlace place) {
    if (changed.isEmpty()) {
      writer.pagesLack(this);
    }
    if (!place.isChanged) {
      place.isChanged = true;
      changed.add(place);
    }
  }

  void remove(EffectPlace place) {
    known.remove(place.number);
    place.isChanged = false;
    if (place.isQuestionWritten) {
      writer.delete(writer.keys.placeAsked(holder, place.number));
    }
    LiveQueue queue = place.takenIn;
    if (place.isTakenWritten && queue != null && !queue.isDeleted) {
      writer.delete(queue.keys.place(place.ref()));
    }
  }

  @Override
  public void settle(StateWriter to) {
    long lastPage = highestWritten / RecordPage.SIZE;
    for (EffectPlace place : changed) {
      if (place.isChanged) {
        write(place, place.number / RecordPage.SIZE > lastPage);
      }
    }
    changed.clear();
  }

  private void write(EffectPlace place, boolean beginsPage) {
    put(writer.keys.placeAsked(holder, place.number), place.encodeQuestion(), beginsPage);
    place.isQuestionWritten = true;
    LiveQueue queue = place.takenIn;
    if (queue != null && !queue.isDeleted) {
      put(queue.keys.place(place.ref()), place.encodeTaken(), beginsPage);
      place.isTakenWritten = true;
    }
    place.isChanged = false;
    highestWritten = Math.max(highestWritten, place.number);
  }

  private void put(byte[] key, byte[] record, boolean beginsPage) {
    if (beginsPage) {
      writer.beginsPage(key);
    }
    writer.put(key, record);
  }

  /** The batch ends, and nobody has one in hand. */
  void endOfBatch() {
    if (known.size() > MAX_KEPT) {
      settle(writer);
      known.clear();
    }
  }
}
