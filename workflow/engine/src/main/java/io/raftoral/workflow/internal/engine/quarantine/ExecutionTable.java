package io.raftoral.workflow.internal.engine.quarantine;

import java.nio.LongBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReferenceArray;

/**
 * Records which runs are executing workflow code or side effects, with one row per thread. The
 * table's memory outlives the process, so that after a crash {@link CrashGuard} can tell which runs
 * may have caused it. A thread claims a row with one compare-and-set and is its only writer until
 * it leaves. A thread that finds no free row is not recorded.
 */
final class ExecutionTable {
  static final int NO_ROW = -1;

  private static final int MAX_PROBES = 64;

  // The words of a row. A row is free if its run is 0, which is no run's number.
  private static final int RUN = 0;
  private static final int SLOT_AND_BRANCH = 1;
  private static final int POSITION = 2;
  private static final int SINCE_NANOS = 3;
  private static final int WORDS = 4;

  private final LongBuffer words;
  private final AtomicReferenceArray<Thread> threads;
  private volatile boolean frozen;

  /**
   * A point in a run's code.
   *
   * @param branch a hash of the branch's path
   * @param position how many positions of its journal the branch has passed
   */
  record Location(long run, int slot, int branch, long position) {
    /** Whether the same branch has got further here than at {@code earlier}. */
    boolean isBeyond(Location earlier) {
      return branch == earlier.branch && position > earlier.position;
    }
  }

  private record Row(Location location, long sinceNanos) {}

  ExecutionTable(LongBuffer words) {
    this.words = words;
    threads = new AtomicReferenceArray<>(words.capacity() / WORDS);
  }

  /** Returns where the threads of a table were executing, the most recently resumed one first. */
  static List<Location> read(long[] table) {
    List<Row> rows = new ArrayList<>();
    for (int offset = 0; offset + WORDS <= table.length; offset += WORDS) {
      if (table[offset + RUN] != 0) {
        long slotAndBranch = table[offset + SLOT_AND_BRANCH];
        rows.add(
            new Row(
                new Location(
                    table[offset + RUN],
                    (int) (slotAndBranch >> Integer.SIZE),
                    (int) slotAndBranch,
                    table[offset + POSITION]),
                table[offset + SINCE_NANOS]));
      }
    }
    rows.sort(
        Comparator.comparingLong(Row::sinceNanos)
            .thenComparingLong(row -> row.location.run())
            .reversed());
    return rows.stream().map(Row::location).toList();
  }

  /** Records the calling thread, and returns its row or {@link #NO_ROW}. */
  int enter(long run, int slot, int branch, long position, long nowNanos) {
    int rows = threads.length();
    // Multiplied, so that runs with consecutive numbers do not share cache lines.
    int first =
        (int)
            ((run + ((long) branch << Integer.SIZE)) * 0x9E37_79B9_7F4A_7C15L >>> Integer.SIZE + 2);
    for (int probe = 0; probe < MAX_PROBES && !frozen; probe++) {
      int row = (first + probe) % rows;
      if (threads.get(row) == null && threads.compareAndSet(row, null, Thread.currentThread())) {
        words.put(
            row * WORDS + SLOT_AND_BRANCH,
            (long) slot << Integer.SIZE | Integer.toUnsignedLong(branch));
        words.put(row * WORDS + POSITION, position);
        words.put(row * WORDS + SINCE_NANOS, nowNanos);
        words.put(row * WORDS + RUN, run);
        return row;
      }
    }
    return NO_ROW;
  }

  void advance(int row, long position) {
    if (row != NO_ROW && !frozen) {
      words.put(row * WORDS + POSITION, position);
    }
  }

  @SuppressWarnings("NullAway") // null marks a free row
  void leave(int row) {
    if (row != NO_ROW && !frozen) {
      words.put(row * WORDS + RUN, 0);
      threads.setRelease(row, null);
    }
  }

  /** Whether a thread of one of these runs is executing. */
  boolean containsAny(Set<Long> runs) {
    for (int row = 0; row < threads.length(); row++) {
      if (threads.get(row) != null && runs.contains(words.get(row * WORDS + RUN))) {
        return true;
      }
    }
    return false;
  }

  /** Keeps the rows as they are, as the death of the process does. */
  void freeze() {
    frozen = true;
  }

  /**
   * Clears the rows for an orderly shutdown, except that of a thread that has caused the shutdown
   * with {@link System#exit}.
   */
  void close() {
    freeze();
    for (int row = 0; row < threads.length(); row++) {
      Thread thread = threads.get(row);
      if (thread != null && !isExiting(thread)) {
        words.put(row * WORDS + RUN, 0);
      }
    }
  }

  private static boolean isExiting(Thread thread) {
    return Arrays.stream(thread.getStackTrace())
        .anyMatch(frame ->
            frame.getClassName().equals(Runtime.class.getName())
                && frame.getMethodName().equals("exit"));
  }
}
