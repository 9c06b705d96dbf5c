package io.raftoral.workflow.internal.engine.state.queue;

import io.raftoral.workflow.internal.engine.state.codec.QueueKeys;
import io.raftoral.workflow.internal.engine.state.codec.RecordPage;
import io.raftoral.workflow.internal.engine.state.store.StateWriter;
import io.raftoral.workflow.internal.wire.Holder;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Stores and caches the {@link EffectPermit}s of one process.
 *
 * <p>Most permits are released within milliseconds, before their batch is written, and are never
 * serialized. Written ones also stay cached, up to a limit, so a million waiting effects use disk
 * rather than memory.
 */
public final class EffectPermitTable implements StateWriter.RecordBuffer {
  /** The maximum number of permits that stay cached between batches. */
  public static final int MAX_CACHED_PERMITS = 2_048;

  static final long UNKNOWN = -1;

  private final StateWriter writer;
  private final QueueState queues;
  private final Holder holder;
  private final Map<Long, EffectPermit> cached = new HashMap<>();

  /** Permits that may have changes not yet flushed to their pages. */
  private final List<EffectPermit> changed = new ArrayList<>();

  /**
   * An upper bound for the numbers of stored requests. Nearly all lookups are for new requests with
   * higher numbers, and need not read the store.
   */
  private long highestWritten;

  /**
   * Creates a table. No stored request has a number above {@code highestWritten}, which may be
   * {@link #UNKNOWN}.
   */
  EffectPermitTable(StateWriter writer, QueueState queues, Holder holder, long highestWritten) {
    this.writer = writer;
    this.queues = queues;
    this.holder = holder;
    this.highestWritten = highestWritten;
  }

  /** Returns the permit with this number, or null if there is none. */
  @Nullable EffectPermit find(long number) {
    EffectPermit permit = cached.get(number);
    return permit != null || number > highestWritten() ? permit : read(number);
  }

  private long highestWritten() {
    if (highestWritten == UNKNOWN) {
      highestWritten = 0;
      writer.forEach(
          writer.keys.permitRequests(holder),
          (key, value) -> highestWritten = Math.max(highestWritten, QueueKeys.trailingNumber(key)));
    }
    return highestWritten;
  }

  private @Nullable EffectPermit read(long number) {
    byte[] request = writer.get(writer.keys.permitRequest(holder, number));
    if (request == null) {
      return null;
    }
    EffectPermit permit = EffectPermit.decodeRequest(holder, number, request);
    LiveQueue queue = permit.granted ? queues.find(permit.entry.queue()) : null;
    byte[] storedGrant = queue == null ? null : writer.get(queue.keys.permit(permit.ref()));
    if (queue != null && storedGrant != null) {
      permit.decodeGrant(queue, storedGrant);
    }
    cached.put(number, permit);
    return permit;
  }

  /**
   * Adds a new permit. Either {@link #find} returned null for its number, or the number exceeds the
   * known highest one.
   */
  void add(EffectPermit permit) {
    cached.put(permit.number, permit);
    markChanged(permit);
  }

  void markChanged(EffectPermit permit) {
    if (changed.isEmpty()) {
      writer.registerUnflushed(this);
    }
    if (!permit.isChanged) {
      permit.isChanged = true;
      changed.add(permit);
    }
  }

  void remove(EffectPermit permit) {
    cached.remove(permit.number);
    permit.isChanged = false;
    if (permit.isRequestWritten) {
      writer.delete(writer.keys.permitRequest(holder, permit.number));
    }
    LiveQueue queue = permit.grantingQueue;
    if (permit.isGrantWritten && queue != null && !queue.isDeleted) {
      writer.delete(queue.keys.permit(permit.ref()));
    }
  }

  @Override
  public void flush(StateWriter to) {
    long lastPage = highestWritten / RecordPage.CAPACITY;
    for (EffectPermit permit : changed) {
      if (permit.isChanged) {
        write(permit, permit.number / RecordPage.CAPACITY > lastPage);
      }
    }
    changed.clear();
  }

  private void write(EffectPermit permit, boolean isNewPage) {
    put(writer.keys.permitRequest(holder, permit.number), permit.encodeRequest(), isNewPage);
    permit.isRequestWritten = true;
    LiveQueue queue = permit.grantingQueue;
    if (queue != null && !queue.isDeleted) {
      put(queue.keys.permit(permit.ref()), permit.encodeGrant(), isNewPage);
      permit.isGrantWritten = true;
    }
    permit.isChanged = false;
    highestWritten = Math.max(highestWritten, permit.number);
  }

  private void put(byte[] key, byte[] record, boolean isNewPage) {
    if (isNewPage) {
      writer.markPageEmpty(key);
    }
    writer.put(key, record);
  }

  /**
   * Flushes and clears the cache if it is too large. Call only at the end of a batch, when no
   * caller references a permit.
   */
  void trimCache() {
    if (cached.size() > MAX_CACHED_PERMITS) {
      flush(writer);
      cached.clear();
    }
  }
}
