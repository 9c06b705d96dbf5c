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
 * The Raft core's view of one group's log. It contains exactly the writes acknowledged to the Raft
 * driver's event loop, even if the disk is further ahead.
 *
 * <p>The class tracks two sets of bounds. The <em>acknowledged</em> bounds (fields without a
 * prefix) are visible to the core. The <em>queued</em> bounds describe the log after all submitted
 * writes, and determine which stored entries a new write replaces. Confined to the Raft loop's
 * thread.
 */
final class StoredGroupLog implements GroupLog {
  private final StoredLogs stored;
  private final String where;
  private final long group;

  private HardState hardState;
  private SnapshotMetadata replacedBy;

  /** The index of the last compacted entry, or 0. */
  private long start;

  private long last;

  /**
   * The terms of the entries from {@code start} on: for each run of entries of one term, its first
   * index and the term. Terms change only with leaders, so that a log of millions of entries has a
   * handful of runs, and the term of any entry is known without reading it.
   */
  private final TreeMap<Long, Long> terms = new TreeMap<>();

  /**
   * Cache of the newest entries, so that the applier and replication to up-to-date followers never
   * read the disk. The oldest entries are evicted when it is full.
   */
  private final List<Entry> tail = new ArrayList<>();

  private final long maxTailBytes;
  private long tailBytes;

  private long queuedFirst;
  private long queuedLast;
  private long queuedBootstrapId;

  /**
   * Loads and verifies a group's log: checksums match, entries are contiguous, terms do not
   * decrease, and the hard state is not older than the entries.
   *
   * <p>This reads every entry, at about a million per second. It is better to detect corruption
   * before the node votes than when a follower needs the entry.
   *
   * @param maxTailBytes the cache size; the newest entry is kept even if it is larger
   * @param seen receives each encoded entry and its index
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
    this.queuedBootstrapId = hardState.founding();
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
   * <p>This is the configuration of the last snapshot that replaced the log. The state machine's
   * takes precedence if it has applied later entries.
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
   * A size-limited read result. It always accepts the first entry, so that readers make progress.
   */
  private static final class Page {
    private final List<Entry> entries = new ArrayList<>();
    private long bytesLeft;
    private boolean full;

    Page(long maxBytes) {
      this.bytesLeft = maxBytes;
    }

    /** Returns whether the entry fit. */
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
      // Evict an extra quarter, to avoid shifting the list on every append.
      long targetBytes = maxTailBytes - maxTailBytes / 4;
      int evicted = 0;
      for (long remainingBytes = tailBytes;
          remainingBytes > targetBytes && evicted < tail.size() - 1;
          evicted++) {
        remainingBytes -= tail.get(evicted).sizeBytes();
      }
      forget(0, evicted);
    }
  }

  /** Extends the log by one entry of the given term. */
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

  /** Evicts the cache positions {@code [from, to)}, which are list offsets, not log indexes. */
  private void forget(int from, int to) {
    List<Entry> evicted = tail.subList(from, to);
    for (Entry entry : evicted) {
      tailBytes -= entry.sizeBytes();
    }
    evicted.clear();
  }

  /**
   * A write and its effect on the stored log.
   *
   * @param voidFrom the start of the entries {@code [voidFrom, voidTo)} to delete, in addition to
   *     those that the write overwrites
   * @param newFounding whether the hard state's bootstrap ID differs from the stored one
   */
  record QueuedWrite(LogWrite write, long voidFrom, long voidTo, boolean newFounding) {}

  /**
   * Advances the queued bounds for {@code write}, and computes which stored entries it invalidates.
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
    // Compacted entries may still be on disk; delete any that lie after the snapshot's index.
    long voidFrom = installed != null ? Math.min(first, queuedFirst) : end + 1;
    long voidTo = queuedLast + 1;
    queuedFirst = first;
    queuedLast = end;
    long founding = write.hardState() == null ? queuedBootstrapId : write.hardState().founding();
    boolean newFounding = founding != queuedBootstrapId;
    queuedBootstrapId = founding;
    return new QueuedWrite(write, voidFrom, Math.max(voidFrom, voidTo), newFounding);
  }

  /** A request to delete the entries {@code [from, start]}. The last has term {@code startTerm}. */
  record QueuedCompaction(long group, long from, long start, long startTerm)
      implements GroupCommitLog.Work {}

  /**
   * Hides the entries up to {@code index} from the core. Returns the deletion that the store must
   * perform, or null.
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
