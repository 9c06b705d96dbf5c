package io.raftoral.storage.rocksdb;

/**
 * What a log store may use. All sizes in bytes.
 *
 * @param writeBufferBytes size of one in-memory table, of which there are two at most; entries that do not fit into the
 *     write-ahead log go through them
 * @param maxWalBytes files of the write-ahead log together, about. A log of up to three quarters of this is written once;
 *     what is older goes to table files as well
 * @param tailCacheBytes newest entries of each group that are kept on the heap for followers and for applying
 * @param maxBatchBytes what is written with one sync at most (a single call's writes are never split)
 */
public record LogStoreOptions(long writeBufferBytes, long maxWalBytes, long tailCacheBytes, int maxBatchBytes) {

  /** For a small service: at most 44 MiB outside the heap and 16 MiB on it for each group. */
  public static final LogStoreOptions DEFAULTS =
      new LogStoreOptions(16L << 20, 256L << 20, 16L << 20, 8 << 20);

  /** Files of the write-ahead log, as long as they are neither too small nor too large for that. */
  private static final int WAL_SEGMENTS = 16;

  private static final long MIN_WAL_SEGMENT_BYTES = 8 << 10;

  /** A file is read as a whole. */
  private static final long MAX_WAL_SEGMENT_BYTES = 1 << 30;

  /** Size of a file of the write-ahead log. */
  long walSegmentBytes() {
    return Math.clamp(maxWalBytes / WAL_SEGMENTS, MIN_WAL_SEGMENT_BYTES, MAX_WAL_SEGMENT_BYTES);
  }

  int maxWalSegments() {
    return Math.toIntExact(Math.min(maxWalBytes / walSegmentBytes(), 1_000));
  }

  /** A copy with another size of the in-memory tables. */
  LogStoreOptions withWriteBufferBytes(long bytes) {
    return new LogStoreOptions(bytes, maxWalBytes, tailCacheBytes, maxBatchBytes);
  }

  /** A copy with another bound of the write-ahead log. */
  LogStoreOptions withMaxWalBytes(long bytes) {
    return new LogStoreOptions(writeBufferBytes, bytes, tailCacheBytes, maxBatchBytes);
  }

  /** A copy with another bound of the entries kept on the heap. */
  LogStoreOptions withTailCacheBytes(long bytes) {
    return new LogStoreOptions(writeBufferBytes, maxWalBytes, bytes, maxBatchBytes);
  }

  /** A copy with another bound of what one sync covers. */
  LogStoreOptions withMaxBatchBytes(int bytes) {
    return new LogStoreOptions(writeBufferBytes, maxWalBytes, tailCacheBytes, bytes);
  }
}
