package io.raftoral.storage.rocksdb;

import io.raftoral.proto.Directories;
import io.raftoral.proto.files.OwnerOnly;
import io.raftoral.storage.StorageException;
import io.raftoral.storage.StorageException.Kind;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.stream.Stream;

/**
 * Checks a database's files before RocksDB opens them. RocksDB treats a directory that has lost its
 * {@code CURRENT} file as new and opens an empty database, so a node would silently forget its
 * votes.
 *
 * <p>To detect this, each store creates a marker next to its directory, such as {@code
 * DIR/log.created}.
 */
final class RocksFiles {
  private final Path directory;
  private final Path marker;
  private final String store;

  RocksFiles(Path directory, String store) {
    this.directory = directory.toAbsolutePath();
    this.marker = this.directory.resolveSibling(this.directory.getFileName() + ".created");
    this.store = store;
  }

  /**
   * Returns whether the store was created earlier. If so, checks that its essential files exist.
   */
  boolean created() {
    try {
      if (!Files.exists(marker)) {
        OwnerOnly.directory(directory);
        return false;
      }
    } catch (IOException e) {
      throw unreadable(e);
    }
    requireComplete();
    return true;
  }

  /** Checks that the essential files exist and are safe for RocksDB to open. */
  void requireComplete() {
    boolean unreadable;
    try {
      if (!names().contains("CURRENT")) {
        throw damaged(
            "file "
                + directory.resolve("CURRENT")
                + " is missing, although the store was there before");
      }
      unreadable = isManifestCorrupt();
    } catch (IOException e) {
      throw unreadable(e);
    }
    if (unreadable) {
      throw damaged("its RocksDB manifest in " + directory + " has a corrupt record");
    }
  }

  /** Detects the corruption that RocksDB would ignore, or hang on. */
  private boolean isManifestCorrupt() throws IOException {
    Path file = directory.resolve(Files.readString(directory.resolve("CURRENT")).strip());
    if (!Files.isRegularFile(file)) {
      // RocksDB reports other manifest problems itself.
      return false;
    }
    RecordScan scan = RecordScan.of(file);
    return scan.hasLaterRecord() || scan.hangsRocksDb();
  }

  /**
   * Checks that the open database's live {@code files} exist. RocksDB detects missing SST files on
   * open, but missing blob files only when it reads them.
   */
  void requirePresent(List<String> files) {
    for (String file : files) {
      Path path = directory.resolve(file);
      if (!Files.exists(path)) {
        throw damaged("file " + path + " is missing");
      }
    }
  }

  /**
   * Deletes the obsolete files that RocksDB had not finished with. It would only do so after it has
   * opened, which fails on a full disk.
   */
  void deleteTrash() {
    try {
      for (String name : names()) {
        if (name.endsWith(".trash")) {
          Files.deleteIfExists(directory.resolve(name));
        }
      }
    } catch (IOException e) {
      throw unreadable(e);
    }
  }

  /** Durably creates the marker file. */
  void markCreated() {
    try {
      if (Files.exists(marker)) {
        return;
      }
      try (FileChannel channel =
          FileChannel.open(OwnerOnly.file(marker), StandardOpenOption.WRITE)) {
        channel.force(true);
      }
      Directories.sync(marker.resolveSibling("."));
    } catch (IOException e) {
      throw new StorageException(
          Kind.IO,
          store + " was created, but " + marker + " cannot be written: " + e + "; check the disk",
          e);
    }
  }

  private List<String> names() throws IOException {
    if (!Files.isDirectory(directory)) {
      throw damaged("directory " + directory + " is missing, although the store was there before");
    }
    try (Stream<Path> files = Files.list(directory)) {
      return files.map(file -> file.getFileName().toString()).toList();
    }
  }

  private StorageException unreadable(IOException e) {
    return new StorageException(
        Kind.IO, store + " cannot be opened: " + e + "; check the path and the disk", e);
  }

  private StorageException damaged(String what) {
    return new StorageException(
        Kind.DAMAGED,
        store
            + " is damaged: "
            + what
            + ". Put the files back if they were moved. "
            + StorageException.REJOIN_ADVICE);
  }
}
