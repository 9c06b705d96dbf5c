package io.raftoral.storage;

/**
 * How a node stores its Raft log: entries, votes and commit index. Both layouts give the same
 * guarantees, use group commit, and migrate a directory written by the other. Nodes of one cluster
 * may use different layouts.
 */
public enum LogLayout {
  /**
   * Stores entries in fixed-size segment files that are reused in rotation. Entries still needed
   * when their segment is reused move to RocksDB. Most entries are written once, and a sync does
   * not wait for the file system's journal.
   */
  SEGMENTS,

  /**
   * Stores everything in one RocksDB with its own write-ahead log. Entries are written again when
   * the memtable is flushed, and each sync changes a file's size. Release 0.1.0 rejects this
   * layout.
   */
  ROCKSDB
}
