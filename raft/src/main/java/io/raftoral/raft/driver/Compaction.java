package io.raftoral.raft.driver;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;

/**
 * When the log of one group is compacted, and how far: up to the least of where the state machine
 * stood when it was last told to make its state durable, less the tail that is kept for followers
 * that are a little behind; what it does hold durably; and the snapshots that followers are
 * receiving, who need what comes after them. When only the durable index holds it back, the state
 * machine is asked for it again with each batch.
 *
 * <p>The tail has {@code keepEntries} entries, but not more than {@code snapshotBytes}.
 */
final class Compaction {
  /** A log that is held for long has its marks thinned out beyond this number. */
  private static final int MAX_MARKS = 1024;

  /**
   * Marks in so many bytes of log as {@code snapshotBytes}: how exactly the bounds in bytes are
   * kept.
   */
  private static final int MARKS = 16;

  private final long snapshotEntries;
  private final long snapshotBytes;
  private final long keepEntries;

  /** Where the log stood when it had grown by another step, oldest first; none for what is gone. */
  private final Deque<Mark> marks = new ArrayDeque<>();

  /** Bytes applied since the start. */
  private long bytes;

  /** Entries and bytes applied since the state was last told to become durable. */
  private long entriesSince;

  private long bytesSince;
  private long applied;
  private long goal;
  private long durableIndex;
  private long compacted;

  /** What was applied up to there, as far as marks tell. */
  private long compactedBytes;

  private boolean flushing;

  /** So many bytes were applied up to this index. */
  private record Mark(long index, long bytes) {}

  Compaction(GroupConfig config, long firstIndex, long applied) {
    this.snapshotEntries = config.snapshotEntries();
    this.snapshotBytes = config.snapshotBytes();
    this.keepEntries = config.keepEntries();
    this.compacted = firstIndex - 1;
    this.applied = applied;
    this.entriesSince = applied - compacted;
  }

  /** The last entry that is gone. */
  long compacted() {
    return compacted;
  }

  /** Counts entries that were applied, up to {@code lastIndex}. */
  void applied(long lastIndex, long entries, long moreBytes) {
    applied = lastIndex;
    entriesSince += entries;
    bytesSince += moreBytes;
    bytes += moreBytes;
    Mark last = marks.peekLast();
    if (last == null || bytes - last.bytes() >= snapshotBytes / MARKS) {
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
    for (int left = marks.size(); left > 0; left--) {
      Mark mark = marks.removeFirst();
      if (left <= 2 * MARKS || mark.bytes() >= next) {
        marks.add(mark);
        next = mark.bytes() + spacing;
      }
    }
  }

  /**
   * Whether the state machine is to be told to make its state durable; from then on it has been,
   * until {@link #flushed}.
   */
  boolean isDue() {
    if (flushing || entriesSince < snapshotEntries && bytesSince < snapshotBytes) {
      return false;
    }
    flushing = true;
    entriesSince = 0;
    bytesSince = 0;
    goal = Math.max(goal, applied);
    return true;
  }

  /** The state machine has made its state durable up to {@code index}. */
  void flushed(long index) {
    flushing = false;
    durable(index);
  }

  /** The state machine told what it holds durably. */
  void durable(long index) {
    durableIndex = Math.max(durableIndex, index);
  }

  /**
   * The state was replaced by a snapshot that ends at {@code index}, durably; the log begins anew
   * after it.
   */
  void restored(long index) {
    durable(index);
    applied = Math.max(applied, index);
    compacted = Math.max(compacted, index);
    marks.clear();
    compactedBytes = bytes;
    entriesSince = 0;
    bytesSince = 0;
  }

  /** Whether the state machine's durable index is what keeps the log from being compacted. */
  boolean wantsDurableIndex() {
    return wanted() > durableIndex;
  }

  /**
   * Up to where the log may be compacted now; 0 if that would not be worth while.
   *
   * @param heldFrom followers need what comes after this index
   */
  long compactTo(long heldFrom) {
    long wanted = wanted();
    long to = Math.min(Math.min(wanted, durableIndex), heldFrom);
    // Small steps are not worth a call; the last one is.
    if (to <= compacted || to < wanted && !isWorthWhile(to)) {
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

  /** What was applied up to {@code index}, or to the last mark before it. */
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

  /** Returns whether a hold prevents compaction, and keeps more than {@code maxBytes}. */
  boolean holdsTooMuch(long heldFrom, long maxBytes) {
    return heldFrom < Math.min(wanted(), durableIndex) && bytesAfter(heldFrom) > maxBytes;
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

  private long wanted() {
    return Math.max(goal - keepEntries, Math.min(goal, newestBefore(snapshotBytes)));
  }

  /**
   * The newest marked index after which at least so many bytes were applied; 0 if there is none.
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
