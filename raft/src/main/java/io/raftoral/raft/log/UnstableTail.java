package io.raftoral.raft.log;

import io.raftoral.raft.message.Entry;
import io.raftoral.raft.message.Snapshot;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The part of the log that is not known to be durable: an optional snapshot, followed by the
 * entries from {@code offset}. Writes for some of it may be in flight.
 *
 * <p>Writes are acknowledged by Ready number, not by index and term. When entries are overwritten,
 * the writes in flight no longer cover them. This prevents the ABA race of etcd/raft's asynchronous
 * writes:
 *
 * <pre>
 * write 1: 5@1     overwritten by a new leader
 * write 2: 5@2     overwritten by a third leader, which has 5@1
 * write 3: 5@1
 * </pre>
 *
 * <p>When write 1 is acknowledged, the disk has 5@1, but write 2 is about to replace it. The entry
 * is not durable until write 3 is.
 */
final class UnstableTail {

  /** An unacknowledged write, which covers the entries up to {@code lastIndex}. */
  private static final class Write {
    final long number;
    long lastIndex;

    Write(long number, long lastIndex) {
      this.number = number;
      this.lastIndex = lastIndex;
    }
  }

  private static final Entry[] NO_ENTRIES = {};

  private final ArrayList<Entry> entries = new ArrayList<>();
  private final Deque<Write> writes = new ArrayDeque<>();
  private long offset;
  private long handedOut;
  private @Nullable Snapshot snapshot;
  private long snapshotWrite;
  // Caches the last copied range: a leader sends the same entries to its followers and its disk.
  private List<Entry> copied = List.of();
  private long copiedFrom;

  /** Creates an empty tail whose first entry will have index {@code offset}. */
  UnstableTail(long offset) {
    this.offset = offset;
    this.handedOut = offset - 1;
  }

  long offset() {
    return offset;
  }

  long lastIndex() {
    return offset + entries.size() - 1;
  }

  /** The entry at {@code index}, which lies in this tail. */
  Entry get(long index) {
    return entries.get((int) (index - offset));
  }

  @Nullable Snapshot snapshot() {
    return snapshot;
  }

  /**
   * Replaces all entries from index {@code first} onward. Returns false if that would leave a gap.
   */
  boolean replaceFrom(long first, List<? extends Entry> replacement) {
    if (first > lastIndex() + 1) {
      return false;
    }
    if (first <= lastIndex()) {
      truncate(first);
    }
    // One by one: addAll would first copy the list into an array of its own.
    entries.ensureCapacity(entries.size() + replacement.size());
    for (int i = 0; i < replacement.size(); i++) {
      entries.add(replacement.get(i));
    }
    return true;
  }

  private void truncate(long first) {
    copied = List.of();
    if (first < offset) {
      entries.clear();
      offset = first;
    } else {
      entries.subList((int) (first - offset), entries.size()).clear();
    }
    handedOut = Math.min(handedOut, first - 1);
    for (Write write : writes) {
      write.lastIndex = Math.min(write.lastIndex, first - 1);
    }
  }

  /** Replaces the whole tail with {@code newSnapshot}. */
  void restore(Snapshot newSnapshot) {
    snapshot = newSnapshot;
    snapshotWrite = 0;
    copied = List.of();
    entries.clear();
    writes.clear();
    offset = newSnapshot.metadata().index() + 1;
    handedOut = offset - 1;
  }

  boolean hasNewEntries() {
    return handedOut < lastIndex();
  }

  boolean hasNewSnapshot() {
    return snapshot != null && snapshotWrite == 0;
  }

  /** The entries that were never handed out; a copy. */
  List<Entry> newEntries() {
    return hasNewEntries() ? copy(handedOut + 1, lastIndex() + 1) : List.of();
  }

  /** Returns an immutable copy of the entries {@code [from, to)}, which must be in this tail. */
  List<Entry> copy(long from, long to) {
    int start = (int) (from - offset);
    if (to == from + 1) {
      return List.of(entries.get(start));
    }
    if (from != copiedFrom || to - from != copied.size()) {
      // List.copyOf would copy the array a second time.
      Entry[] part = entries.subList(start, (int) (to - offset)).toArray(NO_ENTRIES);
      copied = Collections.unmodifiableList(Arrays.asList(part));
      copiedFrom = from;
    }
    return copied;
  }

  /** Marks the new entries and snapshot as being written by the Ready with this number. */
  void handOut(long number) {
    if (hasNewSnapshot()) {
      snapshotWrite = number;
    }
    if (hasNewEntries()) {
      handedOut = lastIndex();
      writes.addLast(new Write(number, handedOut));
    }
  }

  /** Marks the writes up to {@code number} as durable. Returns the snapshot among them, or null. */
  @Nullable Snapshot persisted(long number) {
    Snapshot installed = null;
    if (snapshot != null && snapshotWrite != 0 && snapshotWrite <= number) {
      installed = snapshot;
      snapshot = null;
      snapshotWrite = 0;
    }
    long stable = offset - 1;
    for (Write write = writes.peekFirst();
        write != null && write.number <= number;
        write = writes.peekFirst()) {
      stable = Math.max(stable, write.lastIndex);
      writes.removeFirst();
    }
    if (stable >= offset) {
      entries.subList(0, (int) (stable + 1 - offset)).clear();
      offset = stable + 1;
      copied = List.of();
    }
    return installed;
  }
}
