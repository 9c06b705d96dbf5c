package io.raftoral.storage.log;

import io.raftoral.storage.table.RawBatch;

/** The version stamp of a log store, which also says where its newest records are. */
public final class LogFormat {
  /** The newest records are in segment files next to the RocksDB directory. */
  public static final byte SEGMENTS = 1;

  /**
   * All records are in the database. Release 0.1.0 would not recover its write-ahead log correctly,
   * and rejects this version.
   */
  public static final byte PLAIN = 2;

  private LogFormat() {}

  /**
   * Rejects a store whose format version is newer or missing.
   *
   * @param fresh whether to accept a new, empty store without a version
   */
  public static void check(StoredLogs stored, String where, boolean fresh) {
    if (version(stored, where) == 0 && !(fresh && stored.groups().isEmpty())) {
      throw LogRecords.damaged(where, "the record of its format version is missing");
    }
  }

  /**
   * Reads the format version.
   *
   * @return 0 if there is none
   * @throws io.raftoral.storage.StorageException if the version is newer or corrupt
   */
  public static byte version(StoredLogs stored, String where) {
    return LogRecords.format(stored, where, PLAIN);
  }

  /** Durably sets the format version. */
  public static void stamp(LogBackend log, byte version) {
    RawBatch batch = new RawBatch();
    LogRecords.putFormat(batch, version);
    log.append(batch);
    log.sync();
  }
}
