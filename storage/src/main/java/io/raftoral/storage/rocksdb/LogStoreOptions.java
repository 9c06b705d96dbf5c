package io.raftoral.storage.rocksdb;

/**
 * A log store's resource limits, in bytes.
 *
 * @param writeBufferBytes the approximate size of each of at most two memtables, which receive the
 *     entries that no longer fit in the write-ahead log
 * @param maxWalBytes the approximate total size of the write-ahead log. A Raft log of up to three
 *     quarters of this is written once; older entries are also written to SST files
 * @param tailCacheBytes the size of each group's on-heap cache of recent entries, used for
 *     replication and applying
 * @param maxBatchBytes the most data written per sync (a single call's writes are never split)
 */
public record LogStoreOptions(
    long writeBufferBytes, long maxWalBytes, long tailCacheBytes, int maxBatchBytes) {

  /** For a small service: at most 48 MiB outside the heap and 16 MiB on it for each group. */
  public static final LogStoreOptions DEFAULTS =
      new LogStoreOptions(16L << 20, 256L << 20, 16L << 20, 8 << 20);

  /** The target segment count, subject to the minimum and maximum segment size. */
  private static final int WAL_SEGMENTS = 16;

  private static final long MIN_WAL_SEGMENT_BYTES = 8 << 10;

  /** Limited because a segment is read into memory whole. */
  private static final long MAX_WAL_SEGMENT_BYTES = 1 << 30;

  /** Size of a file of the write-ahead log. */
  long walSegmentBytes() {
    return Math.clamp(maxWalBytes / WAL_SEGMENTS, MIN_WAL_SEGMENT_BYTES, MAX_WAL_SEGMENT_BYTES);
  }

  int maxWalSegments() {
    return Math.toIntExact(Math.min(maxWalBytes / walSegmentBytes(), 1_000));
  }

  /** Returns a copy with the given memtable size. */
  LogStoreOptions withWriteBufferBytes(long bytes) {
    return new LogStoreOptions(bytes, maxWalBytes, tailCacheBytes, maxBatchBytes);
  }

  /** Returns a copy with the given size limit for the write-ahead log. */
  LogStoreOptions withMaxWalBytes(long bytes) {
    return new LogStoreOptions(writeBufferBytes, bytes, tailCacheBytes, maxBatchBytes);
  }

  /** Returns a copy with the given size of the entry cache. */
  LogStoreOptions withTailCacheBytes(long bytes) {
    return new LogStoreOptions(writeBufferBytes, maxWalBytes, bytes, maxBatchBytes);
  }

  /** Returns a copy with the given batch size limit. */
  LogStoreOptions withMaxBatchBytes(int bytes) {
    return new LogStoreOptions(writeBufferBytes, maxWalBytes, tailCacheBytes, bytes);
  }
}
