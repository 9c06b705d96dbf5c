package io.raftoral.storage.rocksdb;

import io.raftoral.proto.Directories;
import io.raftoral.storage.StorageException;
import io.raftoral.storage.StorageException.Kind;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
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
  private static final int BLOCK_BYTES = 32 << 10;
  private static final int RECORD_HEADER_BYTES = 7;
  private static final int LENGTH_AT = 4;
  private static final int TYPE_AT = 6;

  /** Start of the record types for recycled logs, which are never valid in a manifest. */
  private static final int FIRST_RECYCLED_TYPE = 5;

  private static final int LAST_RECYCLED_TYPE = 8;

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
        Files.createDirectories(directory);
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
      unreadable = manifestHoldsRecycledRecord();
    } catch (IOException e) {
      throw unreadable(e);
    }
    if (unreadable) {
      throw damaged("its RocksDB manifest in " + directory + " has a record of an invalid type");
    }
  }

  /**
   * Returns whether the manifest would hang RocksDB, which loops forever if a bit flip gives a
   * record a recycled-log type.
   *
   * <pre>
   * manifest := block of 32 KiB*
   * block    := (checksum:4 length:2 type:1 data)* and less than 7 bytes of padding; little-endian
   * </pre>
   */
  private boolean manifestHoldsRecycledRecord() throws IOException {
    Path file = directory.resolve(Files.readString(directory.resolve("CURRENT")).strip());
    if (!Files.isRegularFile(file)) {
      // RocksDB reports other manifest problems itself.
      return false;
    }
    ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(file)).order(ByteOrder.LITTLE_ENDIAN);
    for (int at = 0; at + RECORD_HEADER_BYTES <= bytes.limit(); ) {
      int leftInBlock = BLOCK_BYTES - at % BLOCK_BYTES;
      if (leftInBlock < RECORD_HEADER_BYTES) {
        at += leftInBlock;
        continue;
      }
      int type = bytes.get(at + TYPE_AT);
      if (type >= FIRST_RECYCLED_TYPE && type <= LAST_RECYCLED_TYPE) {
        return true;
      }
      at += RECORD_HEADER_BYTES + Short.toUnsignedInt(bytes.getShort(at + LENGTH_AT));
    }
    return false;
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

  /** Durably creates the marker file. */
  void markCreated() {
    try {
      if (Files.exists(marker)) {
        return;
      }
      try (FileChannel channel =
          FileChannel.open(marker, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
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
