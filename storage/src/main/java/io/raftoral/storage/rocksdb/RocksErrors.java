package io.raftoral.storage.rocksdb;

import io.raftoral.storage.StorageException;
import io.raftoral.storage.StorageException.Kind;
import java.util.Locale;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

/** Translates RocksDB errors into storage exceptions that include a remedy. */
final class RocksErrors {
  private RocksErrors() {}

  /**
   * Classifies and wraps a RocksDB error.
   *
   * @param store the store's kind and path, as in {@code log store /data/log}
   * @param doing the failed operation, as in {@code cannot be opened}
   */
  static StorageException translate(String store, String doing, RocksDBException e) {
    Kind kind = kind(e);
    return new StorageException(
        kind, store + " " + doing + ": " + e.getMessage() + "; " + kind.remedy(), e);
  }

  private static Kind kind(RocksDBException e) {
    Status status = e.getStatus();
    String message = String.valueOf(e.getMessage()).toLowerCase(Locale.ROOT);
    if (status != null && status.getSubCode() == Status.SubCode.NoSpace
        || StorageException.isFull(message)) {
      return Kind.FULL;
    }
    if (message.contains("lock hold by current process")
        || message.contains("/lock: resource temporarily unavailable")) {
      return Kind.LOCKED;
    }
    if (message.contains("permission denied") || message.contains("read-only file system")) {
      return Kind.READ_ONLY;
    }
    if (status != null && status.getCode() == Status.Code.Corruption
        || message.contains("corrupt")
        || message.contains("no such file")
        || message.contains("does not exist")) {
      return Kind.DAMAGED;
    }
    if (status != null && status.getCode() == Status.Code.NotSupported) {
      return Kind.NEWER_FORMAT;
    }
    return Kind.IO;
  }
}
