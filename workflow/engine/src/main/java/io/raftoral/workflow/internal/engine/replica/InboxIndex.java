package io.raftoral.workflow.internal.engine.replica;

import io.raftoral.workflow.internal.engine.runtime.ShortLock;
import io.raftoral.workflow.internal.engine.state.model.Outcome.InboxEntry;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Indexes by name the messages in a run's inbox that no branch of an incarnation has claimed, so
 * that a branch finds its message without reading the others. Values stay in the store. Updates are
 * invisible during an {@link UpdateHold}.
 *
 * <p>Thread-safe. Unless stated otherwise, methods read the store, so the caller must not hold the
 * run's lock.
 */
public final class InboxIndex {
  /** The estimated size of a message whose name no other has, such as a completion's response. */
  private static final long MESSAGE_BYTES = 256;

  /**
   * A signal or update without its value. Filters must depend only on its name and kind.
   *
   * @param arrivedMs its time on the group's clock, which never decreases along the inbox
   */
  public record Header(long sequence, String name, boolean update, long arrivedMs) {}

  private final RunInfo info;
  private final RunLock lock;
  private final LongConsumer chargeBytes;
  private final StateReader reader;
  private final BooleanSupplier holdsUpdates;
  private final ToLongFunction<InboxEntry> arrivalTime;

  @GuardedByRun private final Map<String, Deque<Header>> signals = new HashMap<>();
  @GuardedByRun private final Map<String, Deque<Header>> updates = new HashMap<>();

  /** The first message of each queue, by sequence number. */
  @GuardedByRun private final NavigableMap<Long, Header> heads = new TreeMap<>();

  @GuardedByRun private long indexedThrough;
  @GuardedByRun private long lastClaimed;
  @GuardedByRun private long lastArrivedMs;

  /** Increases with each {@link #reset}, which invalidates the scans in progress. */
  @GuardedByRun private int generation;

  @GuardedByRun private int size;
  @GuardedByRun private int chargedSize;

  InboxIndex(
      RunInfo info,
      RunLock lock,
      StateReader reader,
      long firstSignal,
      LongConsumer chargeBytes,
      BooleanSupplier holdsUpdates,
      ToLongFunction<InboxEntry> arrivalTime) {
    this.holdsUpdates = holdsUpdates;
    this.arrivalTime = arrivalTime;
    this.info = info;
    this.lock = lock;
    this.reader = reader;
    this.chargeBytes = chargeBytes;
    indexedThrough = firstSignal - 1;
  }

  /** Returns the oldest matching message with a sequence number up to {@code last}, or null. */
  public @Nullable InboxEntry find(long last, Predicate<Header> filter) {
    return read(last, () -> peek(filter));
  }

  /** Like {@link #find(long, Predicate)}, but does not visit messages with other names. */
  public @Nullable InboxEntry find(long last, Set<String> names, Predicate<Header> filter) {
    return read(last, () -> peek(names, filter));
  }

  private @Nullable InboxEntry read(long last, Supplier<@Nullable Header> selector) {
    while (true) {
      Scan scan = catchUp(last);
      Header found;
      try (ShortLock _ = lock.hold()) {
        if (scan.startGeneration != generation) {
          continue;
        }
        found = selector.get();
      }
      if (found == null || found.sequence > last) {
        return null;
      }
      InboxEntry entry =
          scan.newest != null && scan.newest.sequence() == found.sequence
              ? scan.newest
              : reader.findSignal(info, found.sequence, found.sequence, _ -> true);
      if (entry != null) {
        return entry.withArrivedMs(found.arrivedMs);
      }
      // Another branch or owner has received it.
      try (ShortLock _ = lock.hold()) {
        var _ = remove(found);
      }
    }
  }

  /** Like {@link #find(long, Predicate)}, for an active incarnation that needs no value. */
  @Nullable Header findHeader(long last, Predicate<Header> filter) {
    var _ = catchUp(last);
    Header found = peek(filter);
    return found == null || found.sequence > last ? null : found;
  }

  /** Returns the oldest matching message that is indexed already. Reads nothing. */
  @Nullable Header peek(Predicate<Header> filter) {
    try (ShortLock _ = lock.hold()) {
      for (Header head : heads.values()) {
        if (!isHeld(head.update) && filter.test(head)) {
          return head;
        }
      }
      return null;
    }
  }

  private @Nullable Header peek(Set<String> names, Predicate<Header> filter) {
    try (ShortLock _ = lock.hold()) {
      Header oldest = null;
      for (String name : names) {
        oldest = older(oldest, signals.get(name), filter);
        oldest = isHeld(true) ? oldest : older(oldest, updates.get(name), filter);
      }
      return oldest;
    }
  }

  private boolean isHeld(boolean isUpdate) {
    return isUpdate && holdsUpdates.getAsBoolean();
  }

  private static @Nullable Header older(
      @Nullable Header oldest, @Nullable Deque<Header> queue, Predicate<Header> filter) {
    Header head = queue == null ? null : queue.getFirst();
    return head != null && (oldest == null || head.sequence < oldest.sequence) && filter.test(head)
        ? head
        : oldest;
  }

  /** Claims a message for an active branch. Returns false if it is held, or already received. */
  public boolean tryClaim(InboxEntry entry) {
    var _ = catchUp(entry.sequence());
    try (ShortLock _ = lock.hold()) {
      lastClaimed = Math.max(lastClaimed, entry.sequence());
      return !isHeld(entry.update())
          && remove(new Header(entry.sequence(), entry.name(), entry.update(), entry.arrivedMs()));
    }
  }

  /** The sequence number of the newest claimed message; 0 if there is none. */
  long lastClaimed() {
    try (ShortLock _ = lock.hold()) {
      return lastClaimed;
    }
  }

  /**
   * Called under the lock when the incarnation becomes active. Another owner may have received
   * indexed messages until then. Afterwards, messages leave the inbox only through claims.
   */
  void reset() {
    generation++;
    indexedThrough = heads.isEmpty() ? indexedThrough : heads.firstKey() - 1;
    signals.clear();
    updates.clear();
    heads.clear();
    size = 0;
    lastArrivedMs = 0;
  }

  /** Indexes the stored messages up to {@code last}, which is {@link Long#MAX_VALUE} for all. */
  private Scan catchUp(long last) {
    while (true) {
      Scan scan;
      long from;
      try (ShortLock _ = lock.hold()) {
        scan = new Scan(generation);
        from = indexedThrough + 1;
        if (from > last && size == chargedSize) {
          return scan;
        }
      }
      boolean complete = reader.findSignal(info, from, last, each -> !scan.add(each)) == null;
      try (ShortLock _ = lock.hold()) {
        if (complete && scan.startGeneration == generation) {
          indexedThrough = Math.max(indexedThrough, last == Long.MAX_VALUE ? 0 : last);
          chargeBytes.accept(MESSAGE_BYTES * (size - chargedSize));
          chargedSize = size;
          return scan;
        }
      }
    }
  }

  /** One pass over the stored inbox. */
  private final class Scan {
    final int startGeneration;

    /** Usually the message that the caller looks for, which saves a second read. */
    @Nullable InboxEntry newest;

    Scan(int startGeneration) {
      this.startGeneration = startGeneration;
    }

    /** Returns false if the scan is invalid, or another has overtaken it. */
    boolean add(InboxEntry entry) {
      try (ShortLock _ = lock.hold()) {
        if (startGeneration != generation || entry.sequence() <= indexedThrough) {
          return false;
        }
        lastArrivedMs = Math.max(lastArrivedMs, arrivalTime.applyAsLong(entry));
        Header header = new Header(entry.sequence(), entry.name(), entry.update(), lastArrivedMs);
        Deque<Header> queue = queues(header).computeIfAbsent(header.name, _ -> new ArrayDeque<>(1));
        if (queue.isEmpty()) {
          heads.put(header.sequence, header);
        }
        queue.add(header);
        size++;
        indexedThrough = header.sequence;
        newest = entry;
        return true;
      }
    }
  }

  private boolean remove(Header header) {
    Deque<Header> queue = queues(header).get(header.name);
    // The message is nearly always the first one. Its time may have changed in a reset.
    Header indexed =
        queue == null
            ? null
            : queue.stream()
                .filter(each -> each.sequence == header.sequence)
                .findFirst()
                .orElse(null);
    if (queue == null || indexed == null || !queue.remove(indexed)) {
      return false;
    }
    size--;
    heads.remove(header.sequence);
    if (queue.isEmpty()) {
      queues(header).remove(header.name);
    } else {
      heads.put(queue.getFirst().sequence, queue.getFirst());
    }
    return true;
  }

  private Map<String, Deque<Header>> queues(Header header) {
    return header.update ? updates : signals;
  }
}
