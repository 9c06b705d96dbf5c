package io.raftoral.raft.driver;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;

/**
 * Decides when and how far one group's log is compacted. The limit is the lowest of:
 *
 * <ul>
 *   <li>the applied index at the last flush request, minus a tail for slightly lagging followers;
 *   <li>the state machine's durable index;
 *   <li>the index after which followers that catch up from a snapshot need the log.
 * </ul>
 *
 * <p>While the durable index limits compaction, it is fetched again with every applied batch. The
 * tail has {@code keepEntries} entries, up to a size of {@code snapshotBytes}.
 */
final class Compaction {
  /**
   * The number of {@linkplain Mark size samples} above which older ones are thinned out. They
   * accumulate while the log is retained for a follower.
   */
  private static final int MAX_MARKS = 1024;

  /**
   * The number of marks per {@code snapshotBytes} of log, which sets the precision of size limits.
   */
  private static final int MARKS_PER_SNAPSHOT = 16;

  private final long snapshotEntries;
  private final long snapshotBytes;
  private final long keepEntries;

  /**
   * Samples of the log's cumulative size, oldest first. Compaction removes those that it passes.
   */
  private final Deque<Mark> marks = new ArrayDeque<>();

  /** Bytes applied since the start. */
  private long bytes;

  /** Entries and bytes applied since the last flush request. */
  private long entriesSinceFlush;

  private long bytesSinceFlush;
  private long applied;
  private long flushRequestIndex;
  private long durableIndex;
  private long compacted;

  /** The bytes applied up to {@code compacted}, estimated from the marks. */
  private long compactedBytes;

  private boolean flushing;

  /** The total number of bytes applied up to an index. */
  private record Mark(long index, long bytes) {}

  Compaction(GroupConfig config, long firstIndex, long applied) {
    this.snapshotEntries = config.snapshotEntries();
    this.snapshotBytes = config.snapshotBytes();
    this.keepEntries = config.keepEntries();
    this.compacted = firstIndex - 1;
    this.applied = applied;
    this.entriesSinceFlush = applied - compacted;
  }

  /** Returns the index of the last compacted entry. */
  long compacted() {
    return compacted;
  }

  /** Counts entries that were applied, up to {@code lastIndex}. */
  void applied(long lastIndex, long entries, long moreBytes) {
    applied = lastIndex;
    entriesSinceFlush += entries;
    bytesSinceFlush += moreBytes;
    bytes += moreBytes;
    Mark last = marks.peekLast();
    if (last == null || bytes - last.bytes() >= snapshotBytes / MARKS_PER_SNAPSHOT) {
      marks.add(new Mark(lastIndex, bytes));
      if (marks.size() > MAX_MARKS) {
        thinMarks();
      }
    }
  }

  /** Spaces the older marks evenly, and keeps those that delimit the tail. */
  private void thinMarks() {
    long spacing = (bytes - marks.getFirst().bytes()) / (MAX_MARKS / 2) + 1;
    long next = 0;
    for (int remainingMarks = marks.size(); remainingMarks > 0; remainingMarks--) {
      Mark mark = marks.removeFirst();
      if (remainingMarks <= 2 * MARKS_PER_SNAPSHOT || mark.bytes() >= next) {
        marks.add(mark);
        next = mark.bytes() + spacing;
      }
    }
  }

  /**
   * Returns whether the caller must request a flush of the state machine. If so, the flush counts
   * as in flight until {@link #flushed}.
   */
  boolean isDue() {
    if (flushing || entriesSinceFlush < snapshotEntries && bytesSinceFlush < snapshotBytes) {
      return false;
    }
    flushing = true;
    entriesSinceFlush = 0;
    bytesSinceFlush = 0;
    flushRequestIndex = Math.max(flushRequestIndex, applied);
    return true;
  }

  /** The state machine has made its state durable up to {@code index}. */
  void flushed(long index) {
    flushing = false;
    durable(index);
  }

  /** Records the durable index that the state machine reported. */
  void durable(long index) {
    durableIndex = Math.max(durableIndex, index);
  }

  /** Records the durable installation of a snapshot. The log restarts after {@code index}. */
  void restored(long index) {
    durable(index);
    applied = Math.max(applied, index);
    compacted = Math.max(compacted, index);
    marks.clear();
    compactedBytes = bytes;
    entriesSinceFlush = 0;
    bytesSinceFlush = 0;
  }

  /** Whether the state machine's durable index is what keeps the log from being compacted. */
  boolean wantsDurableIndex() {
    return targetIndex() > durableIndex;
  }

  /**
   * Advances the compacted index and returns it, or returns 0 if compaction is not worthwhile yet.
   *
   * @param heldFrom the index after which followers need the log
   */
  long compactTo(long heldFrom) {
    long target = targetIndex();
    long to = Math.min(Math.min(target, durableIndex), heldFrom);
    // Skip a small step unless it reaches the target.
    if (to <= compacted || to < target && !isWorthWhile(to)) {
      return 0;
    }
    compactedBytes = bytesUpTo(to);
    compacted = to;
    for (Mark first = marks.peekFirst();
        first != null && first.index() < to;
        first = marks.peekFirst()) {
      marks.removeFirst();
    }
    return to;
  }

  private boolean isWorthWhile(long to) {
    return to - compacted >= Math.max(1, snapshotEntries / 4)
        || bytesUpTo(to) - compactedBytes >= snapshotBytes / 4;
  }

  /** Returns the bytes applied up to the last mark at or before {@code index}. */
  private long bytesUpTo(long index) {
    long before = compactedBytes;
    for (Mark mark : marks) {
      if (mark.index() > index) {
        break;
      }
      before = mark.bytes();
    }
    return before;
  }

  /** Returns the approximate size of the applied entries after {@code index}. */
  long bytesAfter(long index) {
    return bytes - bytesUpTo(index);
  }

  /**
   * Returns whether retaining the log for followers ({@link LogHolds}) prevents compaction, and
   * keeps more than {@code maxBytes}.
   */
  boolean holdsTooMuch(long heldFrom, long maxBytes) {
    return heldFrom < Math.min(targetIndex(), durableIndex) && bytesAfter(heldFrom) > maxBytes;
  }

  /**
   * Returns whether {@code index} is in the newer half of the tail. A follower at its edge would
   * drop out of it with the next burst.
   */
  boolean isWellWithinTail(long index, long commit) {
    return index >= Math.max(commit - keepEntries / 2, newestBefore(snapshotBytes / 2));
  }

  long appliedIndex() {
    return applied;
  }

  private long targetIndex() {
    return Math.max(
        flushRequestIndex - keepEntries, Math.min(flushRequestIndex, newestBefore(snapshotBytes)));
  }

  /**
   * Returns the newest marked index followed by at least {@code tailBytes} of applied entries, or
   * 0.
   */
  private long newestBefore(long tailBytes) {
    for (Iterator<Mark> newest = marks.descendingIterator(); newest.hasNext(); ) {
      Mark mark = newest.next();
      if (bytes - mark.bytes() >= tailBytes) {
        return mark.index();
      }
    }
    return 0;
  }
}
