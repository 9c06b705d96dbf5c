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
 * Notices that the newest write-ahead log of a RocksDB is gone. RocksDB notes in its manifest which
 * logs are complete, and misses those; of the newest it knows nothing, and takes its absence for a
 * log that was just about to be made.
 *
 * <p>So its number is kept in a file beside the database, {@code DIR/log.newest}. RocksDB never
 * removes the newest log, and numbers only grow: if no log has that number or a greater one, one is
 * missing. The file is written when RocksDB has begun another log, which it does with each new
 * in-memory table, before anything is acknowledged that is in it: once for every few megabytes, not
 * for every sync.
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
  private long noted = NONE;

  NewestWal(Path directory, String store) {
    super(EnabledEventCallback.ON_MEMTABLE_SEALED);
    this.directory = directory;
    this.store = store;
  }

  /** Another log may have been begun. Called by RocksDB within the write that begins it. */
  @Override
  public void onMemTableSealed(@Nullable MemTableInfo info) {
    switched = true;
  }

  /**
   * Notes the newest log if it is another one than before. After a sync, before it is acknowledged.
   */
  void synced() {
    if (!switched) {
      return;
    }
    switched = false;
    try {
      long newest = newest(directory);
      if (newest != noted) {
        ChecksummedText.write(note(directory), MAGIC + newest + "\n");
        noted = newest;
      }
    } catch (IOException e) {
      throw StorageException.of(
          store, "cannot record its newest write-ahead log in " + note(directory), e);
    }
  }

  /** Checks that the log that was noted last, if any, is there. Before the database is opened. */
  static void require(Path directory, String store) {
    Path note = note(directory);
    try {
      if (!Files.exists(note)) {
        return;
      }
      String body = ChecksummedText.read(note);
      String number = body.substring(Math.min(body.length(), MAGIC.length())).strip();
      if (!body.startsWith(MAGIC) || !number.matches("\\d{1,18}")) {
        throw StorageException.damaged(store, note + " is corrupt");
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

  /** Removes the note: the database's write-ahead logs are empty from now on. */
  static void forget(Path directory, String store) {
    try {
      Files.deleteIfExists(note(directory));
    } catch (IOException e) {
      throw StorageException.of(store, "cannot remove " + note(directory), e);
    }
  }

  private static Path note(Path directory) {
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
