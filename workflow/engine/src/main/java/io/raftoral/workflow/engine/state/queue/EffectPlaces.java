package io.raftoral.workflow.engine.state.queue;

import io.raftoral.workflow.engine.state.codec.QueueKeys;
import io.raftoral.workflow.engine.state.codec.RecordPage;
import io.raftoral.workflow.engine.state.store.StateWriter;
import io.raftoral.workflow.wire.Holder;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Stores and caches the {@link EffectPlace}s of one process.
 *
 * <p>Most permits are released within milliseconds, before their batch is written, and are never serialized. Written
 * ones also stay cached, up to a limit, so a million waiting effects use disk rather than memory.
 */
public final class EffectPlaces implements StateWriter.Unsettled {
  /** The maximum number of permits that stay cached between batches. */
  public static final int MAX_KEPT = 2_048;

  static final long UNKNOWN = -1;

  private final StateWriter writer;
  private final QueueState queues;
  private final Holder holder;
  private final Map<Long, EffectPlace> known = new HashMap<>();

  /** Permits that may have changes not yet flushed to their pages. */
  private final List<EffectPlace> changed = new ArrayList<>();

  /** No stored request has a higher number. This saves the lookup for new requests, which nearly all are. */
  private long highestWritten;

  /** Creates a table. No stored request has a number above {@code highestWritten}, which may be {@link #UNKNOWN}. */
  EffectPlaces(StateWriter writer, QueueState queues, Holder holder, long highestWritten) {
    this.writer = writer;
    this.queues = queues;
    this.holder = holder;
    this.highestWritten = highestWritten;
  }

  /** Returns the permit with this number, or null if there is none. */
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

  /**
   * Adds a new permit. Either {@link #find} returned null for its number, or the number exceeds the known highest one.
   */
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

  /**
   * Flushes and clears the cache if it is too large. Call only at the end of a batch, when no caller references a
   * permit.
   */
  void endOfBatch() {
    if (known.size() > MAX_KEPT) {
      settle(writer);
      known.clear();
    }
  }
}
