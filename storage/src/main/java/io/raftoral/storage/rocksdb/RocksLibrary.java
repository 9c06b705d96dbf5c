package io.raftoral.storage.rocksdb;

import io.raftoral.storage.StorageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.CodeSource;
import java.util.stream.Stream;
import org.rocksdb.NativeLibraryLoader;
import org.rocksdb.RocksDB;

/**
 * Loads RocksDB's native library. Unless one is installed, RocksDB extracts a 17 MB copy to the
 * temporary directory and deletes it only on a clean exit, so every killed process leaks one. This
 * class extracts it to a private directory and deletes it right after loading. Where a loaded
 * library cannot be deleted, as on Windows, it is deleted on exit.
 */
final class RocksLibrary {
  private RocksLibrary() {}

  /**
   * Loads the library if necessary. Call before using any RocksDB class, which would load it
   * implicitly.
   *
   * @throws StorageException if loading fails, as in a container with a read-only root file system,
   *     or if the application has selected an unsupported version
   */
  static synchronized void load() {
    // Skip this if the user chose a directory, or the application has already loaded RocksDB.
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
    RocksDB.Version version = RocksDB.rocksdbVersion();
    if (!isSupported(version.getMajor(), version.getMinor())) {
      CodeSource source = RocksDB.class.getProtectionDomain().getCodeSource();
      throw new StorageException(
          StorageException.Kind.IO,
          "org.rocksdb:rocksdbjni 10.1.3 to 11.x is required; found "
              + version
              + (source == null ? "" : " through " + source.getLocation())
              + ". Pin a supported version in your build's dependency management");
    }
  }

  /** A new major version may remove options, or write files that a rollback cannot read. */
  static boolean isSupported(int major, int minor) {
    return major == 11 || major == 10 && minor >= 1;
  }

  private static void loadAndRemove() {
    try {
      Path directory = Files.createTempDirectory("raftoral-rocksdb");
      // Register the directory before RocksDB registers its file: the JVM deletes in reverse order.
      directory.toFile().deleteOnExit();
      try {
        NativeLibraryLoader.getInstance().loadLibrary(directory.toString());
      } finally {
        remove(directory);
      }
    } catch (IOException | UnsatisfiedLinkError e) {
      // RocksDB's default loader runs next, and reports the error.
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
      // The file is deleted on exit instead.
      return;
    }
  }
}
