package io.raftoral.raft.log;

/**
 * Tracks unacknowledged ranges of the log, oldest first, such as appends to a follower, a leader's
 * proposals or entries being applied. It is a growable ring buffer of (last index, size) pairs; the
 * caller enforces any limits.
 */
public final class InFlights {
  private static final int INITIAL_CAPACITY = 8;

  private long[] lastIndexes = new long[INITIAL_CAPACITY];
  private long[] sizes = new long[INITIAL_CAPACITY];
  private int start;
  private int count;
  private long bytes;

  /** Adds an in-flight range that ends at {@code lastIndex}. */
  public void add(long lastIndex, long stretchBytes) {
    if (count == lastIndexes.length) {
      grow();
    }
    int slot = (start + count) % lastIndexes.length;
    lastIndexes[slot] = lastIndex;
    sizes[slot] = stretchBytes;
    count++;
    bytes += stretchBytes;
  }

  /** Removes all ranges that end at or before the acknowledged {@code index}. */
  public void freeUpTo(long index) {
    while (count > 0 && lastIndexes[start] <= index) {
      bytes -= sizes[start];
      start = (start + 1) % lastIndexes.length;
      count--;
    }
  }

  /** Removes all ranges. */
  public void reset() {
    start = 0;
    count = 0;
    bytes = 0;
  }

  /** Returns the number of ranges in flight. */
  public int count() {
    return count;
  }

  /** Returns the total size of the ranges in flight, in bytes. */
  public long bytes() {
    return bytes;
  }

  private void grow() {
    long[] newIndexes = new long[count * 2];
    long[] newSizes = new long[count * 2];
    for (int i = 0; i < count; i++) {
      int slot = (start + i) % count;
      newIndexes[i] = lastIndexes[slot];
      newSizes[i] = sizes[slot];
    }
    lastIndexes = newIndexes;
    sizes = newSizes;
    start = 0;
  }
}
