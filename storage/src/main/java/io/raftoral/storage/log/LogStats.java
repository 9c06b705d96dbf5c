package io.raftoral.storage.log;

import java.util.Arrays;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;

/**
 * What a log store has done since it was opened.
 *
 * @param calls calls of {@code write} that were completed
 * @param batches batches written; each holds everything that was waiting
 * @param syncs batches that were synced
 * @param entries log entries written
 * @param bytes size of all batches
 * @param waiting calls that wait to be written
 * @param batchCalls how many calls shared a batch
 * @param syncMicros how long syncs took
 */
public record LogStats(
    long calls,
    long batches,
    long syncs,
    long entries,
    long bytes,
    int waiting,
    Histogram batchCalls,
    Histogram syncMicros) {

  /** The live counters. The store's worker updates them; any thread may read them. */
  static final class Counters {
    private final AtomicLong calls = new AtomicLong();
    private final AtomicLong batches = new AtomicLong();
    private final AtomicLong syncs = new AtomicLong();
    private final AtomicLong entries = new AtomicLong();
    private final AtomicLong bytes = new AtomicLong();
    private final Buckets batchCalls = new Buckets();
    private final Buckets syncMicros = new Buckets();

    void appended(int callsInBatch, int entriesInBatch, int batchBytes) {
      batches.incrementAndGet();
      entries.addAndGet(entriesInBatch);
      bytes.addAndGet(batchBytes);
      batchCalls.add(callsInBatch);
    }

    void synced(long nanos) {
      syncs.incrementAndGet();
      syncMicros.add(nanos / 1000);
    }

    void answered() {
      calls.incrementAndGet();
    }

    LogStats read(int waiting) {
      return new LogStats(
          calls.get(),
          batches.get(),
          syncs.get(),
          entries.get(),
          bytes.get(),
          waiting,
          batchCalls.read(),
          syncMicros.read());
    }
  }

  /** Counts values by their power of two. One thread adds, any thread reads. */
  public static final class Buckets {
    private static final int COUNT = 48;
    private final AtomicLongArray counts = new AtomicLongArray(COUNT);

    /** Counts a value; negative ones as zero. */
    public void add(long value) {
      int bucket = Math.min(COUNT - 1, Long.SIZE - Long.numberOfLeadingZeros(Math.max(0, value)));
      counts.setRelease(bucket, counts.getPlain(bucket) + 1);
    }

    /** Returns a snapshot of the counts. */
    public Histogram read() {
      long[] copy = new long[COUNT];
      Arrays.setAll(copy, counts::getAcquire);
      return new Histogram(copy);
    }
  }

  /**
   * Counts by power of two.
   *
   * @param counts element 0 counts zeros, element i the values from {@code 2^(i-1)} to {@code 2^i -
   *     1}
   */
  public record Histogram(long[] counts) {
    /** What was counted after {@code older} was taken. */
    public Histogram since(Histogram older) {
      long[] more = new long[counts.length];
      Arrays.setAll(more, i -> counts[i] - older.counts[i]);
      return new Histogram(more);
    }

    /** Returns the number of recorded values. */
    public long total() {
      return Arrays.stream(counts).sum();
    }

    /**
     * Returns an upper bound on a quantile, at most twice its true value.
     *
     * @param part the quantile, from 0 to 1
     */
    public long quantile(double part) {
      long rank = (long) Math.ceil(part * total());
      long seen = 0;
      for (int i = 0; i < counts.length; i++) {
        seen += counts[i];
        if (seen >= rank) {
          return i == 0 ? 0 : (1L << i) - 1;
        }
      }
      return Long.MAX_VALUE;
    }

    @Override
    public boolean equals(Object other) {
      return other instanceof Histogram that && Arrays.equals(counts, that.counts);
    }

    @Override
    public int hashCode() {
      return Arrays.hashCode(counts);
    }

    @Override
    public String toString() {
      return Arrays.toString(counts);
    }
  }
}
