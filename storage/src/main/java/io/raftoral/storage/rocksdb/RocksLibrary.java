package io.raftoral.storage.rocksdb;

import io.raftoral.storage.StorageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.rocksdb.NativeLibraryLoader;
import org.rocksdb.RocksDB;

/**
 * Loads RocksDB's native library. Unless one is installed, RocksDB unpacks its own, 17 MB, into the
 * temporary directory and removes it when the process ends in good order; each one that is killed
 * leaves it there. So it is unpacked into a directory of its own, and removed as soon as it is
 * loaded: the system keeps what is in use. Where that cannot be, as on Windows, it goes when the
 * process ends.
 */
final class RocksLibrary {
  private RocksLibrary() {}

  /**
   * Loads it, unless it is there. Comes before anything else of RocksDB, whose classes load it by
   * themselves.
   *
   * @throws StorageException if that cannot be, as in a container that may write to its volumes
   *     alone
   */
  static synchronized void load() {
    // Not if the user names a directory for it, or the application has loaded RocksDB already.
    if (System.getenv("ROCKSDB_SHAREDLIB_DIR") == null && RocksDB.rocksdbVersion() == null) {
      loadAndRemove();
    }
    try {
      RocksDB.loadLibrary();
    } catch (RuntimeException | LinkageError e) {
      throw new StorageException(
          StorageException.Kind.IO,
          "RocksDB's native library cannot be loaded: "
              + (e.getCause() == null ? e : e.getCause())
              + "; it is unpacked into the temporary directory, "
              + System.getProperty("java.io.tmpdir")
              + ", which must be writable and allow execution: mount such a file system there, or choose another directory with -Djava.io.tmpdir=DIR",
          e);
    }
  }

  private static void loadAndRemove() {
    try {
      Path directory = Files.createTempDirectory("raftoral-rocksdb");
      // Before RocksDB does so for its file: the JVM begins with the last one.
      directory.toFile().deleteOnExit();
      try {
        NativeLibraryLoader.getInstance().loadLibrary(directory.toString());
      } finally {
        remove(directory);
      }
    } catch (IOException | UnsatisfiedLinkError e) {
      // RocksDB tries in its own way next, and says what is wrong.
      return;
    }
  }

  private static void remove(Path directory) {
    try (Stream<Path> files = Files.list(directory)) {
      for (Path file : files.toList()) {
        Files.delete(file);
      }
      Files.delete(directory);
    } catch (IOException inUse) {
      // It goes when the process ends.
      return;
    }
  }
}
