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
 * Locates and reads records in the write-ahead log, in the tables, or pending in memory, for a
 * {@link SegmentBackend}. "The tables" are that backend's key-value store for older entries. A
 * <em>place</em> is a byte position in the write-ahead log, and a <em>cut</em> is a deleted range
 * of entries.
 */
final class SegmentIndex implements StoredLogs {
  private static final int READ_AHEAD_BYTES = 64 << 10;
  private static final int KEY_BYTES = 2 * Long.BYTES;
  private static final int MAX_VARINT_BYTES = 5;

  private final String store;
  private final TableBackend tables;

  /**
   * Held during lookups and reads, so that their segments are not reused concurrently. Fair,
   * because the mover reacquires it in a loop and must not starve writers.
   */
  final ReentrantLock lock = new ReentrantLock(true);

  private final NavigableMap<Long, Group> groups = new TreeMap<>();

  private final Source log;

  /** Read-ahead buffer. Consecutive entries are usually adjacent in the log. */
  private final ByteBuffer readAhead = ByteBuffer.allocateDirect(READ_AHEAD_BYTES).limit(0);

  /** Where in the log the first byte of {@code readAhead} is. */
  private long readAheadPosition;

  /** Also aborts reads in progress. */
  private volatile boolean closed;

  /** Read access to the write-ahead log. */
  @FunctionalInterface
  interface Source {
    /** Reads from position {@code place} until {@code into} is full or the data ends. */
    void read(long place, ByteBuffer into) throws IOException;
  }

  /** Indexes the tables' content, starting with an empty write-ahead log. */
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

  /** Returns all groups in ID order, including the store's pseudo-group. */
  List<Group> all() {
    lock.lock();
    try {
      return List.copyOf(groups.values());
    } finally {
      lock.unlock();
    }
  }

  /** Indexes changes that are durable in the write-ahead log, and clears the list. */
  void take(List<Change> durable) {
    lock.lock();
    try {
      // The read-ahead buffer is now stale.
      readAhead.position(0).limit(0);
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

  /** Reads an entry from the write-ahead log without verifying its checksum. Requires the lock. */
  byte[] read(Group group, long index) throws IOException {
    seek(group.place(index), KEY_BYTES + MAX_VARINT_BYTES);
    boolean found =
        readAhead.remaining() > KEY_BYTES
            && readAhead.getLong() == group.number
            && readAhead.getLong() == index;
    int length = found ? varint() : -1;
    if (length < 0) {
      throw damaged(group, index);
    }
    byte[] value = new byte[length];
    int bufferedBytes = Math.min(length, readAhead.remaining());
    long remainderPosition = readAheadPosition + readAhead.position() + bufferedBytes;
    readAhead.get(value, 0, bufferedBytes);
    if (bufferedBytes < length) {
      ByteBuffer into = ByteBuffer.wrap(value, bufferedBytes, length - bufferedBytes);
      log.read(remainderPosition, into);
      if (into.hasRemaining()) {
        throw damaged(group, index);
      }
    }
    return value;
  }

  /** Seeks to {@code place} and buffers at least {@code bytes} bytes, if the file has that many. */
  private void seek(long place, int bytes) throws IOException {
    long offset = place - readAheadPosition;
    if (offset < 0 || offset + bytes > readAhead.limit()) {
      readAheadPosition = place;
      readAhead.clear();
      log.read(place, readAhead);
      readAhead.flip();
      offset = 0;
    }
    readAhead.position((int) offset);
  }

  /** A varint; -1 if there is none. */
  private int varint() {
    int value = 0;
    for (int shift = 0; shift < 7 * MAX_VARINT_BYTES && readAhead.hasRemaining(); shift += 7) {
      byte next = readAhead.get();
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
            + " is not where its write-ahead log had it. "
            + StorageException.REJOIN_ADVICE);
  }

  private void requireOpen() {
    if (closed) {
      throw new StorageException(StorageException.Kind.CLOSED, store + " is closed");
    }
  }

  /** Rejects further reads, without waiting for those in progress. */
  void close() {
    closed = true;
  }

  /**
   * The locations of one group's records. The newest entries are in the write-ahead log, and cost 8
   * to 32 bytes of memory each. Older entries are in the tables. Table entries at or after the
   * write-ahead log's first index are ignored.
   *
   * <p>Changes to the tables are buffered here until entries are next moved. Guarded by the lock.
   */
  static final class Group {
    /** The position of an entry that is not in the write-ahead log. */
    static final long NOWHERE = 0;

    private static final int MIN_SLOTS = 64;

    final long number;

    /** The log positions of the entries {@code [first, end)}; other slots are {@link #NOWHERE}. */
    private long[] ring = new long[MIN_SLOTS];

    /**
     * The entries {@code [first, end)} are in the write-ahead log. Both are {@code Long.MAX_VALUE}
     * if there are none.
     */
    long first = Long.MAX_VALUE;

    long end = Long.MAX_VALUE;

    /** Start of the index range in the tables, which may include entries pending deletion. */
    private long storedFrom;

    private long storedTo;

    /** Compacted or overwritten ranges that have not yet been deleted from the tables. */
    private final List<Cut> pendingDeletions = new ArrayList<>();

    /** Metadata records that have not yet been written to the tables. */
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
        addPendingDeletion(from, to);
        if (from <= storedFrom) {
          storedFrom = Math.min(to, storedTo);
        }
        if (to >= storedTo) {
          storedTo = Math.max(from, storedFrom);
        }
      }
    }

    /**
     * Merges overlapping ranges. A log is truncated only at its ends, so there are rarely more than
     * two.
     */
    private void addPendingDeletion(long from, long to) {
      Cut all = new Cut(from, to);
      for (Cut before : List.copyOf(pendingDeletions)) {
        if (before.from <= all.to && before.to >= all.from) {
          pendingDeletions.remove(before);
          all = new Cut(Math.min(before.from, all.from), Math.max(before.to, all.to));
        }
      }
      pendingDeletions.add(all);
    }

    /** Whether an entry in the tables is pending deletion. */
    private boolean isCut(long index) {
      for (Cut cut : pendingDeletions) {
        if (index >= cut.from && index < cut.to) {
          return true;
        }
      }
      return false;
    }

    /** Moves the pending deletions and metadata records into a batch. */
    void settle(RawBatch tables) {
      pendingDeletions.forEach(cut -> LogRecords.cut(tables, number, cut.from, cut.to));
      pendingDeletions.clear();
      records.forEach((kind, value) -> LogRecords.putRecord(tables, number, kind, value));
      records.clear();
    }

    /** Records that the tables contain the entry. */
    void stored(long index) {
      boolean tablesEmpty = storedFrom == storedTo;
      storedFrom = tablesEmpty ? index : Math.min(storedFrom, index);
      storedTo = tablesEmpty ? index + 1 : Math.max(storedTo, index + 1);
    }

    /** Switches the entries located before {@code place} to being read from the tables. */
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
