package io.raftoral.workflow;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/**
 * The storage format of a node's Raft log, which holds its entries, votes and commit index. Both
 * formats give the same guarantees and batch pending writes into one fsync. Each can migrate a
 * directory written by the other, and the nodes of a cluster may use different formats.
 */
public enum LogStoreType {
  /**
   * Stores entries in fixed-size segment files that are reused in rotation. Entries that must be
   * retained longer are moved to RocksDB. Most entries are written only once, and an fsync does not
   * wait for the file system's journal.
   */
  SEGMENTS,

  /**
   * Stores everything in one RocksDB database with its own write-ahead log; this is the default for
   * new data directories. Entries are written again when its memtable is flushed, and every fsync
   * changes a file's size.
   */
  ROCKSDB;

  /**
   * Parses a format name such as {@code rocksdb}, ignoring case.
   *
   * @throws IllegalArgumentException if the name is unknown
   */
  public static LogStoreType named(String name) {
    return Arrays.stream(values())
        .filter(type -> type.name().equalsIgnoreCase(name))
        .findFirst()
        .orElseThrow(() -> {
          List<String> names = Arrays.stream(values()).map(LogStoreType::toString).toList();
          return new IllegalArgumentException(
              "unknown log store \""
                  + name
                  + "\"; valid values are "
                  + String.join(" and ", names));
        });
  }

  /** Returns the lowercase name, as accepted by {@link #named}. */
  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
