package io.raftoral.storage.rocksdb;

import io.raftoral.storage.ChecksummedText;
import io.raftoral.storage.StorageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rocksdb.AbstractEventListener;
import org.rocksdb.MemTableInfo;

/**
 * Detects the loss of RocksDB's newest write-ahead log (WAL). RocksDB's manifest tracks only
 * completed WALs. If the newest is missing, RocksDB assumes that it had not been created yet.
 *
 * <p>This class records the newest WAL's number in {@code DIR/log.newest}. RocksDB never deletes
 * that WAL and numbers only increase, so a WAL with at least that number must exist. RocksDB starts
 * a WAL with each memtable, and the file is updated before any write in the new WAL is
 * acknowledged: once every few megabytes, not on every sync.
 */
final class NewestWal extends AbstractEventListener {
  static {
    RocksLibrary.load();
  }

  private static final String MAGIC = "raftoral-newest-log 1\nnumber ";
  private static final String SUFFIX = ".log";
  private static final long NONE = -1;

  private final Path directory;
  private final String store;
  private volatile boolean switched = true;
  private long recordedNumber = NONE;

  NewestWal(Path directory, String store) {
    super(EnabledEventCallback.ON_MEMTABLE_SEALED);
    this.directory = directory;
    this.store = store;
  }

  /** Flags a possible WAL switch. RocksDB calls this during the write that causes the switch. */
  @Override
  public void onMemTableSealed(@Nullable MemTableInfo info) {
    switched = true;
  }

  /** Records the newest WAL if it has changed. Call after a sync, before acknowledging it. */
  void synced() {
    if (!switched) {
      return;
    }
    switched = false;
    try {
      long newest = newest(directory);
      if (newest != recordedNumber) {
        ChecksummedText.write(numberFileOf(directory), MAGIC + newest + "\n");
        recordedNumber = newest;
      }
    } catch (IOException e) {
      throw StorageException.of(
          store, "cannot record its newest write-ahead log in " + numberFileOf(directory), e);
    }
  }

  /**
   * Checks that the last recorded WAL, if any, has not been lost. Call before opening the database.
   */
  static void require(Path directory, String store) {
    Path numberFile = numberFileOf(directory);
    try {
      if (!Files.exists(numberFile)) {
        return;
      }
      String body = ChecksummedText.read(numberFile);
      String number = body.substring(Math.min(body.length(), MAGIC.length())).strip();
      if (!body.startsWith(MAGIC) || !number.matches("\\d{1,18}")) {
        throw StorageException.damaged(store, numberFile + " is corrupt");
      }
      if (newest(directory) < Long.parseLong(number)) {
        Path missing =
            directory.resolve(String.format(Locale.ROOT, "%06d", Long.parseLong(number)) + SUFFIX);
        throw StorageException.damaged(
            store,
            missing + " is missing, including this node's latest votes and acknowledged entries");
      }
    } catch (IOException e) {
      throw StorageException.of(store, "cannot look for its write-ahead logs", e);
    }
  }

  /** Deletes the recorded number, once the database no longer writes to its WAL. */
  static void forget(Path directory, String store) {
    try {
      Files.deleteIfExists(numberFileOf(directory));
    } catch (IOException e) {
      throw StorageException.of(store, "cannot remove " + numberFileOf(directory), e);
    }
  }

  private static Path numberFileOf(Path directory) {
    Path absolute = directory.toAbsolutePath();
    return absolute.resolveSibling(absolute.getFileName() + ".newest");
  }

  private static long newest(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files
          .map(file -> file.getFileName().toString())
          .filter(name -> name.matches("\\d{1,18}\\" + SUFFIX))
          .mapToLong(name -> Long.parseLong(name.substring(0, name.length() - SUFFIX.length())))
          .max()
          .orElse(NONE);
    }
  }
}
