package io.raftoral.storage.segments;

import io.raftoral.storage.StorageException;
import io.raftoral.storage.log.LogRecords;
import io.raftoral.storage.log.LogRecords.Change;
import io.raftoral.storage.log.StoredLogs;
import io.raftoral.storage.log.TableBackend;
import io.raftoral.storage.table.RawBatch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * Finds and reads every record, wherever it is: in the write-ahead log, in the tables, or in memory
 * on its way there.
 */
final class SegmentIndex implements StoredLogs {
  private static final int AHEAD_BYTES = 64 << 10;
  private static final int KEY_BYTES = 2 * Long.BYTES;
  private static final int MAX_VARINT_BYTES = 5;

  private final String store;
  private final TableBackend tables;

  /**
   * Held while entries are looked up and read, so that their files are not written over meanwhile.
   * Fair: the mover of entries takes it again and again, and writers must get it in between.
   */
  final ReentrantLock lock = new ReentrantLock(true);

  private final NavigableMap<Long, Group> groups = new TreeMap<>();

  private final Source log;

  /** What was read of the log last. Entries that follow each other mostly lie beside each other. */
  private final ByteBuffer ahead = ByteBuffer.allocateDirect(AHEAD_BYTES).limit(0);

  /** Where in the log the first byte of {@code ahead} is. */
  private long aheadPlace;

  /** Reads that are under way end. */
  private volatile boolean closed;

  /** What the write-ahead log holds. */
  @FunctionalInterface
  interface Source {
    /** Reads from a place on, until {@code into} is full or no more lies there. */
    void read(long place, ByteBuffer into) throws IOException;
  }

  /** Of a store whose write-ahead log is empty. */
  SegmentIndex(String store, TableBackend tables, Source log) {
    this.store = store;
    this.tables = tables;
    this.log = log;
    for (long group : tables.groups()) {
      Group index = group(group);
      tables.entries(
          group,
          0,
          Long.MAX_VALUE,
          (first, value) -> {
            index.stored(first);
            index.stored(tables.lastIndex(group));
            return false;
          });
    }
  }

  private Group group(long group) {
    return groups.computeIfAbsent(group, Group::new);
  }

  /** All groups, and the store itself, in their order. */
  List<Group> all() {
    lock.lock();
    try {
      return List.copyOf(groups.values());
    } finally {
      lock.unlock();
    }
  }

  /** Changes that are durable in the write-ahead log count from now on. Forgets them. */
  void take(List<Change> durable) {
    lock.lock();
    try {
      // What was read ahead is no longer what the file holds.
      ahead.position(0).limit(0);
      for (Change change : durable) {
        switch (change) {
          case Change.Written entry -> group(entry.group()).put(entry.index(), entry.place());
          case Change.Cut cut -> group(cut.group()).cut(cut.from(), cut.to());
          case Change.Other record ->
              group(record.group()).records.put(record.kind(), record.value());
        }
      }
      durable.clear();
    } finally {
      lock.unlock();
    }
  }

  @Override
  public List<Long> groups() {
    lock.lock();
    try {
      return List.copyOf(groups.tailMap(0L, false).keySet());
    } finally {
      lock.unlock();
    }
  }

  @Override
  public byte @Nullable [] record(long group, byte kind) {
    lock.lock();
    try {
      requireOpen();
      Group index = groups.get(group);
      byte[] newest = index == null ? null : index.records.get(kind);
      return newest != null ? newest : tables.record(group, kind);
    } finally {
      lock.unlock();
    }
  }

  @Override
  public void entries(long group, long from, long to, EntryVisitor visitor) {
    lock.lock();
    try {
      requireOpen();
      Group index = groups.get(group);
      if (index == null) {
        return;
      }
      boolean[] more = {true};
      if (from < index.first) {
        tables.entries(
            group,
            from,
            Math.min(to, index.first),
            (next, value) -> {
              more[0] = index.isCut(next) || visitor.entry(next, value);
              return more[0];
            });
      }
      long end = Math.min(to, index.end);
      for (long next = Math.max(from, index.first); more[0] && next < end; next++) {
        requireOpen();
        if (index.place(next) != Group.NOWHERE) {
          more[0] = visitor.entry(next, read(index, next));
        }
      }
    } catch (IOException e) {
      requireOpen();
      throw StorageException.of(store, "cannot be read", e);
    } finally {
      lock.unlock();
    }
  }

  /**
   * Reads an entry from the write-ahead log. Its own checksum tells whether it is what was written.
   * With the lock.
   */
  byte[] read(Group group, long index) throws IOException {
    seek(group.place(index), KEY_BYTES + MAX_VARINT_BYTES);
    boolean found =
        ahead.remaining() > KEY_BYTES
            && ahead.getLong() == group.number
            && ahead.getLong() == index;
    int length = found ? varint() : -1;
    if (length < 0) {
      throw damaged(group, index);
    }
    byte[] value = new byte[length];
    int here = Math.min(length, ahead.remaining());
    long rest = aheadPlace + ahead.position() + here;
    ahead.get(value, 0, here);
    if (here < length) {
      ByteBuffer into = ByteBuffer.wrap(value, here, length - here);
      log.read(rest, into);
      if (into.hasRemaining()) {
        throw damaged(group, index);
      }
    }
    return value;
  }

  /**
   * Goes to a place, and sees to it that so many bytes from there on are at hand, if the file has
   * them.
   */
  private void seek(long place, int bytes) throws IOException {
    long offset = place - aheadPlace;
    if (offset < 0 || offset + bytes > ahead.limit()) {
      aheadPlace = place;
      ahead.clear();
      log.read(place, ahead);
      ahead.flip();
      offset = 0;
    }
    ahead.position((int) offset);
  }

  /** A varint; -1 if there is none. */
  private int varint() {
    int value = 0;
    for (int shift = 0; shift < 7 * MAX_VARINT_BYTES && ahead.hasRemaining(); shift += 7) {
      byte next = ahead.get();
      value |= (next & 0x7f) << shift;
      if (next >= 0) {
        return value;
      }
    }
    return -1;
  }

  private StorageException damaged(Group group, long index) {
    return new StorageException(
        StorageException.Kind.DAMAGED,
        store
            + " is damaged: entry "
            + index
            + " of group "
            + group.number
            + " is not where its write-ahead log had it. Let the node rejoin its cluster with an empty data directory");
  }

  private void requireOpen() {
    if (closed) {
      throw new StorageException(StorageException.Kind.CLOSED, store + " is closed");
    }
  }

  /** From now on there are no reads; does not wait for those who do. */
  void close() {
    closed = true;
  }

  /**
   * Where the records of one group are. The newest entries are in the write-ahead log, 8 to 32
   * bytes of memory for each; those before them are in the tables. What the tables hold from the
   * first entry of the write-ahead log on is void.
   *
   * <p>What changes in the tables is noted here until entries are moved there. With the lock.
   */
  static final class Group {
    /** There is no such entry. */
    static final long NOWHERE = 0;

    private static final int MIN_SLOTS = 64;

    final long number;

    /** The places of the entries {@code [first, end)}; other slots are {@link #NOWHERE}. */
    private long[] ring = new long[MIN_SLOTS];

    /**
     * The first entry that is read from the write-ahead log, and the one after the last; beyond all
     * others if there is none.
     */
    long first = Long.MAX_VALUE;

    long end = Long.MAX_VALUE;

    /** What the tables hold, and entries that were cut off but not yet deleted there. */
    private long storedFrom;

    private long storedTo;

    /**
     * Entries that are gone, and that the tables still hold: what was compacted, and what was
     * overwritten.
     */
    private final List<Cut> cuts = new ArrayList<>();

    /** Records that are no entries, and that the tables do not have. */
    private final Map<Byte, byte[]> records = new TreeMap<>();

    private record Cut(long from, long to) {}

    private Group(long number) {
      this.number = number;
    }

    /** Where the entry is, or {@link #NOWHERE}; {@code index} is between the first and the end. */
    long place(long index) {
      return ring[slot(index)];
    }

    private int slot(long index) {
      return (int) (index & (ring.length - 1));
    }

    private void put(long index, long place) {
      long newFirst = Math.min(first, index);
      long newEnd = first == end ? index + 1 : Math.max(end, index + 1);
      if (newEnd - newFirst > 1 << 30) {
        throw new IllegalStateException(
            "entries "
                + newFirst
                + " to "
                + (newEnd - 1)
                + " of group "
                + number
                + " do not follow each other");
      }
      if (newEnd - newFirst > ring.length) {
        resize(Integer.highestOneBit((int) (newEnd - newFirst) - 1) << 1);
      }
      first = newFirst;
      end = newEnd;
      ring[slot(index)] = place;
    }

    private void cut(long from, long to) {
      for (long index = Math.max(from, first); index < Math.min(to, end); index++) {
        ring[slot(index)] = NOWHERE;
      }
      trim();
      if (from < storedTo && to > storedFrom) {
        addCut(from, to);
        if (from <= storedFrom) {
          storedFrom = Math.min(to, storedTo);
        }
        if (to >= storedTo) {
          storedTo = Math.max(from, storedFrom);
        }
      }
    }

    /** A log is cut at its two ends, so there are hardly ever more than two. */
    private void addCut(long from, long to) {
      Cut all = new Cut(from, to);
      for (Cut before : List.copyOf(cuts)) {
        if (before.from <= all.to && before.to >= all.from) {
          cuts.remove(before);
          all = new Cut(Math.min(before.from, all.from), Math.max(before.to, all.to));
        }
      }
      cuts.add(all);
    }

    /** Whether an entry that the tables hold is gone. */
    private boolean isCut(long index) {
      for (Cut cut : cuts) {
        if (index >= cut.from && index < cut.to) {
          return true;
        }
      }
      return false;
    }

    /** Adds to a batch what the tables have to learn, entries aside. */
    void settle(RawBatch tables) {
      cuts.forEach(cut -> LogRecords.cut(tables, number, cut.from, cut.to));
      cuts.clear();
      records.forEach((kind, value) -> LogRecords.putRecord(tables, number, kind, value));
      records.clear();
    }

    /** The tables have the entry now, or had it when the store was opened. */
    void stored(long index) {
      boolean none = storedFrom == storedTo;
      storedFrom = none ? index : Math.min(storedFrom, index);
      storedTo = none ? index + 1 : Math.max(storedTo, index + 1);
    }

    /** Entries whose places are below {@code place} are read from the tables from now on. */
    void leave(long place) {
      for (; first < end && place(first) < place; first++) {
        ring[slot(first)] = NOWHERE;
      }
      trim();
    }

    private void trim() {
      while (first < end && place(first) == NOWHERE) {
        first++;
      }
      while (first < end && place(end - 1) == NOWHERE) {
        end--;
      }
      if (end - first < ring.length / 4 && ring.length > MIN_SLOTS) {
        resize(ring.length / 2);
      }
      if (first == end) {
        first = Long.MAX_VALUE;
        end = Long.MAX_VALUE;
      }
    }

    private void resize(int slots) {
      long[] other = new long[slots];
      for (long index = first; index < end; index++) {
        other[(int) (index & (slots - 1))] = ring[slot(index)];
      }
      ring = other;
    }
  }
}
