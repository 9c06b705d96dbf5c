package io.raftoral.storage.log;

import io.raftoral.raft.driver.LogStore.GroupLog;
import io.raftoral.raft.driver.LogStore.LogWrite;
import io.raftoral.raft.membership.ConfState;
import io.raftoral.raft.message.Entry;
import io.raftoral.raft.message.HardState;
import io.raftoral.raft.message.Snapshot;
import io.raftoral.raft.message.SnapshotMetadata;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * One group's log as the core reads it: exactly what was acknowledged to the loop, whatever the
 * disk may already hold.
 *
 * <p>Two ends move here. The <em>acknowledged</em> one (fields without a prefix) is what the core
 * sees. The <em>queued</em> one is where the log will end once everything that was handed to the
 * store is written; it says which stored entries a write replaces. Both are confined to the loop's
 * thread, like the whole class.
 */
final class StoredGroupLog implements GroupLog {
  private final StoredLogs stored;
  private final String where;
  private final long group;

  private HardState hardState;
  private SnapshotMetadata replacedBy;

  /** The last entry that is gone from the beginning; 0 if nothing was ever dropped. */
  private long start;

  private long last;

  /**
   * The terms of the entries from {@code start} on: for each run of entries of one term, its first
   * index and the term. Terms change only with leaders, so that a log of millions of entries has a
   * handful of runs, and the term of any entry is known without reading it.
   */
  private final TreeMap<Long, Long> terms = new TreeMap<>();

  /**
   * The newest entries, up to the last. Followers that keep up and the applier read from here and
   * never touch the disk. When they exceed the bound, the oldest go.
   */
  private final List<Entry> tail = new ArrayList<>();

  private final long maxTailBytes;
  private long tailBytes;

  private long queuedFirst;
  private long queuedLast;
  private long queuedFounding;

  /**
   * Reads and checks what is stored of a group: every record is what was written, the entries
   * follow each other without a gap, terms do not decrease, and the hard state does not lag behind
   * the entries it was written with.
   *
   * <p>All entries are read for this. It takes about a second for a million of them, and a damaged
   * record is better found before the node votes than when a follower asks for it.
   *
   * @param maxTailBytes what the entries in memory may count together; the newest one is kept even
   *     if it exceeds this alone
   * @param seen told of every entry in its stored form, and of its index
   */
  StoredGroupLog(
      StoredLogs stored,
      String where,
      long group,
      long maxTailBytes,
      ObjLongConsumer<byte[]> seen) {
    this.stored = stored;
    this.where = where;
    this.group = group;
    this.maxTailBytes = maxTailBytes;
    this.hardState = LogRecords.hardState(stored, where, group);
    this.replacedBy = LogRecords.snapshot(stored, where, group);
    LogRecords.Start found = LogRecords.start(stored, where, group);
    this.start = found.index();
    this.last = start;
    terms.put(start, found.term());
    stored.entries(
        group,
        start + 1,
        Long.MAX_VALUE,
        (index, value) -> {
          recover(index, LogRecords.term(where, group, index, value));
          seen.accept(value, index);
          return true;
        });
    requireConsistent();
    this.queuedFirst = start + 1;
    this.queuedLast = last;
    this.queuedFounding = hardState.founding();
  }

  private void recover(long index, long term) {
    if (index != last + 1) {
      throw LogRecords.damaged(
          where,
          "entries " + (last + 1) + " to " + (index - 1) + " of group " + group + " are missing");
    }
    if (term < termOf(last)) {
      throw LogRecords.damaged(
          where,
          "entry "
              + index
              + " of group "
              + group
              + " is of term "
              + term
              + ", older than the entry before it, of term "
              + termOf(last));
    }
    follow(term);
  }

  private void requireConsistent() {
    if (last > start && hardState.term() < termOf(last)) {
      throw LogRecords.damaged(
          where,
          "the hard state of group "
              + group
              + " knows term "
              + hardState.term()
              + ", but entry "
              + last
              + " is of term "
              + termOf(last)
              + ", so a newer vote was lost");
    }
    if (hardState.commit() > last) {
      throw LogRecords.damaged(
          where,
          "entry "
              + hardState.commit()
              + " of group "
              + group
              + " is committed, but the log ends at "
              + last);
    }
    if (replacedBy.index() > start) {
      throw LogRecords.damaged(
          where,
          "the log of group "
              + group
              + " begins after entry "
              + start
              + ", but was replaced by a snapshot up to "
              + replacedBy.index());
    }
  }

  @Override
  public HardState hardState() {
    return hardState;
  }

  /** The snapshot that replaced the log last. */
  SnapshotMetadata replacedBy() {
    return replacedBy;
  }

  /**
   * {@inheritDoc}
   *
   * <p>The log knows only the configuration of the last snapshot that replaced it; where the state
   * machine has applied more, it knows better.
   */
  @Override
  public ConfState confState() {
    return replacedBy.confState();
  }

  @Override
  public long firstIndex() {
    return start + 1;
  }

  @Override
  public long lastIndex() {
    return last;
  }

  @Override
  public long term(long index) {
    if (index < start) {
      throw new CompactedException(index, firstIndex());
    }
    if (index > last) {
      throw new IndexOutOfBoundsException(
          "entry " + index + " of group " + group + " is beyond the last one, " + last);
    }
    return termOf(index);
  }

  private long termOf(long index) {
    return Objects.requireNonNull(terms.floorEntry(index)).getValue();
  }

  @Override
  public List<Entry> entries(long from, long to, long maxBytes) {
    if (from <= start) {
      throw new CompactedException(from, firstIndex());
    }
    if (to > last + 1) {
      throw new IndexOutOfBoundsException(
          "entries up to "
              + (to - 1)
              + " of group "
              + group
              + " were asked for; the last one is "
              + last);
    }
    Page page = new Page(maxBytes);
    long next = Math.min(to, tailFirst());
    if (from < next) {
      readStored(from, next, page);
    }
    for (next = Math.max(from, next); next < to && !page.full; next++) {
      page.add(tail.get((int) (next - tailFirst())));
    }
    return page.entries;
  }

  /**
   * What a reader is given: entries up to a number of bytes, and the first in any case, so that
   * readers make progress.
   */
  private static final class Page {
    private final List<Entry> entries = new ArrayList<>();
    private long bytesLeft;
    private boolean full;

    Page(long maxBytes) {
      this.bytesLeft = maxBytes;
    }

    /** Returns whether there was room. */
    boolean add(Entry entry) {
      full = !entries.isEmpty() && entry.sizeBytes() > bytesLeft;
      if (!full) {
        bytesLeft -= entry.sizeBytes();
        entries.add(entry);
      }
      return !full;
    }
  }

  private void readStored(long from, long to, Page page) {
    stored.entries(
        group,
        from,
        to,
        (index, value) -> {
          Entry entry = LogRecords.entry(where, group, index, value);
          long expected = from + page.entries.size();
          if (entry.index() != expected || entry.term() != termOf(expected)) {
            throw LogRecords.damaged(
                where,
                "entry "
                    + expected
                    + " of term "
                    + termOf(expected)
                    + " of group "
                    + group
                    + " was acknowledged, but entry "
                    + entry.index()
                    + " of term "
                    + entry.term()
                    + " is there");
          }
          return page.add(entry);
        });
    long next = from + page.entries.size();
    if (!page.full && next != to) {
      throw LogRecords.damaged(
          where, "entries " + next + " to " + (to - 1) + " of group " + group + " are missing");
    }
  }

  @Override
  public Snapshot snapshot() {
    throw new SnapshotUnavailableException(
        "the log of group " + group + " holds no state; the state machine does");
  }

  @Override
  public void persisted(LogWrite write) {
    if (write.hardState() != null) {
      hardState = write.hardState();
    }
    SnapshotMetadata installed = write.snapshot();
    if (installed != null) {
      replacedBy = installed;
      forget(0, tail.size());
      terms.clear();
      terms.put(installed.index(), installed.term());
      start = installed.index();
      last = start;
    }
    if (!write.entries().isEmpty()) {
      append(write.entries());
    }
  }

  private void append(List<Entry> entries) {
    long from = entries.getFirst().index();
    if (from > last + 1 || from <= start) {
      throw new IllegalStateException(
          "entries from "
              + from
              + " of group "
              + group
              + " were acknowledged out of order: the log is "
              + firstIndex()
              + " to "
              + last);
    }
    forget((int) Math.max(0, from - tailFirst()), tail.size());
    terms.tailMap(from, true).clear();
    last = from - 1;
    for (Entry entry : entries) {
      follow(entry.term());
      tail.add(entry);
      tailBytes += entry.sizeBytes();
    }
    if (tailBytes > maxTailBytes) {
      // A quarter more than need be, so that those that stay are not moved up for each entry.
      long wanted = maxTailBytes - maxTailBytes / 4;
      int gone = 0;
      for (long left = tailBytes; left > wanted && gone < tail.size() - 1; gone++) {
        left -= tail.get(gone).sizeBytes();
      }
      forget(0, gone);
    }
  }

  /** Another entry is the last one. */
  private void follow(long term) {
    if (termOf(last) != term) {
      terms.put(last + 1, term);
    }
    last++;
  }

  /** The first entry that is in memory; one past the last if none is. */
  private long tailFirst() {
    return last + 1 - tail.size();
  }

  /** Drops the entries {@code [from, to)} of those in memory, counted from the first of them. */
  private void forget(int from, int to) {
    List<Entry> gone = tail.subList(from, to);
    for (Entry entry : gone) {
      tailBytes -= entry.sizeBytes();
    }
    gone.clear();
  }

  /**
   * A write and what it means for what is stored.
   *
   * @param voidFrom the first of the entries {@code [voidFrom, voidTo)} that it makes void beyond
   *     those that it overwrites
   * @param newFounding whether its hard state names another founding than is stored
   */
  record QueuedWrite(LogWrite write, long voidFrom, long voidTo, boolean newFounding) {}

  /**
   * Takes note that {@code write} is on its way, and works out which stored entries it makes void.
   */
  QueuedWrite queue(LogWrite write) {
    long first = queuedFirst;
    long end = queuedLast;
    List<Entry> entries = write.entries();
    SnapshotMetadata installed = write.snapshot();
    if (installed != null) {
      first = installed.index() + 1;
      end = installed.index();
    }
    long expected = entries.isEmpty() ? 0 : entries.getFirst().index();
    if (!entries.isEmpty() && (expected < first || expected > end + 1)) {
      throw new IllegalArgumentException(
          "entry "
              + expected
              + " of group "
              + group
              + " is not contiguous with log entries "
              + first
              + " to "
              + end);
    }
    for (Entry entry : entries) {
      if (entry.index() != expected++) {
        throw new IllegalArgumentException(
            "entry "
                + entry.index()
                + " of group "
                + group
                + " was found where "
                + (expected - 1)
                + " was expected");
      }
    }
    if (!entries.isEmpty()) {
      end = entries.getLast().index();
    }
    long voidFrom = installed != null ? queuedFirst : end + 1;
    long voidTo = queuedLast + 1;
    queuedFirst = first;
    queuedLast = end;
    long founding = write.hardState() == null ? queuedFounding : write.hardState().founding();
    boolean newFounding = founding != queuedFounding;
    queuedFounding = founding;
    return new QueuedWrite(write, voidFrom, Math.max(voidFrom, voidTo), newFounding);
  }

  /**
   * The stored entries {@code [from, start]} are to go; the last of them is of {@code startTerm}.
   */
  record QueuedCompaction(long group, long from, long start, long startTerm)
      implements GroupCommitLog.Work {}

  /**
   * Drops the entries up to {@code index} from what the core sees, and says what the store has to
   * do for it, if anything.
   */
  @Nullable QueuedCompaction queueCompaction(long index) {
    if (index > last) {
      throw new IllegalArgumentException(
          "log of group "
              + group
              + " cannot be compacted up to "
              + index
              + ", beyond its last durable entry "
              + last);
    }
    if (index < queuedFirst || index <= start) {
      return null;
    }
    QueuedCompaction compaction = new QueuedCompaction(group, queuedFirst, index, termOf(index));
    forget(0, Math.clamp(index + 1 - tailFirst(), 0, tail.size()));
    terms.headMap(Objects.requireNonNull(terms.floorKey(index)), false).clear();
    start = index;
    queuedFirst = index + 1;
    return compaction;
  }
}
