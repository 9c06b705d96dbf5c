package io.raftoral.storage.rocksdb;

import io.raftoral.proto.Directories;
import io.raftoral.proto.files.OwnerOnly;
import io.raftoral.storage.ChecksummedText;
import io.raftoral.storage.StorageException;
import io.raftoral.storage.StorageException.Kind;
import java.io.File;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/**
 * The staging directory for a state range's new SST files, with its commit marker.
 *
 * <pre>
 * DIR/state.incoming/0000000000000001/       named after the first key of the range, in hexadecimal
 *   000001.sst …                             the new content, ascending
 *   install                                  the commit marker
 * </pre>
 *
 * <p>The marker lists the files, and is written atomically once they are all durable. If it exists
 * when the store opens, the installation was interrupted and is repeated; installation is
 * idempotent. Without it, the directory is discarded. A crash therefore leaves either the old or
 * the new content.
 */
final class IncomingRange {
  private static final String MAGIC = "raftoral-install 1";
  private static final String COMMIT_MARKER = "install";
  private static final String SUFFIX = ".sst";

  private final Path directory;
  private final byte[] from;
  private final byte[] to;

  private IncomingRange(Path directory, byte[] from, byte[] to) {
    this.directory = directory;
    this.from = from;
    this.to = to;
  }

  /** Returns the parent of the staging directories for the store in {@code state}. */
  static Path parent(Path state) {
    Path absolute = state.toAbsolutePath();
    return absolute.resolveSibling(absolute.getFileName() + ".incoming");
  }

  /** Creates an empty staging directory for a range, deleting any earlier one. */
  static IncomingRange create(Path state, byte[] from, byte[] to) throws IOException {
    Path directory = parent(state).resolve(HexFormat.of().formatHex(from));
    IncomingRange range = new IncomingRange(directory, from.clone(), to.clone());
    range.delete();
    OwnerOnly.directory(parent(state));
    Files.createDirectories(directory);
    return range;
  }

  /**
   * Returns the committed ranges whose installation was interrupted, and deletes uncommitted ones.
   */
  static List<IncomingRange> toInstall(Path state) throws IOException {
    Path parent = parent(state);
    List<IncomingRange> ranges = new ArrayList<>();
    if (!Files.isDirectory(parent)) {
      return ranges;
    }
    for (Path directory : list(parent)) {
      if (Files.exists(directory.resolve(COMMIT_MARKER))) {
        ranges.add(read(directory));
      } else {
        new IncomingRange(directory, new byte[0], new byte[0]).delete();
      }
    }
    return ranges;
  }

  /** Whether a committed range is being installed, or its installation was interrupted. */
  static boolean isInstalling(Path state) {
    File[] ranges = parent(state).toFile().listFiles();
    return ranges != null
        && Stream.of(ranges).anyMatch(range -> new File(range, COMMIT_MARKER).exists());
  }

  private static IncomingRange read(Path directory) throws IOException {
    Path marker = directory.resolve(COMMIT_MARKER);
    List<String> lines = ChecksummedText.read(marker).lines().toList();
    if (lines.size() < 3) {
      throw damaged(marker, "its checksum does not match");
    }
    if (!lines.getFirst().equals(MAGIC)) {
      throw new StorageException(
          Kind.NEWER_FORMAT,
          marker + " has an unsupported format; run the newer release that wrote it");
    }
    byte[] from = HexFormat.of().parseHex(lines.get(1).substring("from ".length()));
    byte[] to = HexFormat.of().parseHex(lines.get(2).substring("to ".length()));
    for (String line : lines.subList(3, lines.size())) {
      List<String> words = List.of(line.split(" ", 3));
      Path file = directory.resolve(words.get(2));
      if (!Files.isRegularFile(file) || Files.size(file) != Long.parseLong(words.get(1))) {
        throw damaged(
            file,
            "it is missing or truncated, although it was complete when its installation began");
      }
    }
    return new IncomingRange(directory, from, to);
  }

  private static StorageException damaged(Path file, String what) {
    return new StorageException(
        Kind.DAMAGED,
        file + " is damaged: " + what + "; check the disk. " + StorageException.REJOIN_ADVICE);
  }

  byte[] from() {
    return from;
  }

  byte[] to() {
    return to;
  }

  /** Returns the path for the SST file with this number, without creating the file. */
  Path newFile(int number) {
    return directory.resolve(String.format(Locale.ROOT, "%06d", number) + SUFFIX);
  }

  /** The files of the new content, ascending. */
  List<Path> files() throws IOException {
    return list(directory).stream().filter(file -> file.toString().endsWith(SUFFIX)).toList();
  }

  /** Writes the commit marker. All files must already be durable. */
  void commit() throws IOException {
    Directories.sync(directory);
    Directories.sync(parentOf(directory));
    Directories.sync(parentOf(parentOf(directory)));
    List<String> lines = new ArrayList<>();
    lines.add(MAGIC);
    lines.add("from " + HexFormat.of().formatHex(from));
    lines.add("to " + HexFormat.of().formatHex(to));
    for (Path file : files()) {
      lines.add("file " + Files.size(file) + " " + file.getFileName());
    }
    ChecksummedText.write(directory.resolve(COMMIT_MARKER), String.join("\n", lines) + "\n");
  }

  /**
   * The files for RocksDB to ingest.
   *
   * @param files the paths, in key order
   * @param mayTake whether RocksDB may move the files instead of copying them
   */
  record Offer(List<String> files, boolean mayTake) {}

  /**
   * Creates hard links that RocksDB may move, keeping the originals in case the installation must
   * be repeated. If linking fails, RocksDB copies the originals instead. The file system may have
   * reached a link limit or lack hard links, which platforms report in many different ways.
   */
  Offer offer() throws IOException {
    Path links = directory.resolve("links");
    deleteAll(links);
    Files.createDirectories(links);
    List<String> names = new ArrayList<>();
    try {
      for (Path file : files()) {
        Path link = links.resolve(file.getFileName());
        Files.createLink(link, file);
        names.add(link.toString());
      }
      return new Offer(names, true);
    } catch (UnsupportedOperationException | FileSystemException linkFailure) {
      return new Offer(files().stream().map(Path::toString).toList(), false);
    }
  }

  /** Deletes the staging directory, starting with the commit marker. */
  void delete() throws IOException {
    Path marker = directory.resolve(COMMIT_MARKER);
    if (Files.exists(marker)) {
      Files.delete(marker);
      Directories.sync(directory);
    }
    deleteAll(directory);
  }

  private static void deleteAll(Path directory) throws IOException {
    if (Files.isDirectory(directory)) {
      Directories.deleteTree(directory);
    }
  }

  private static List<Path> list(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.sorted().toList();
    }
  }

  private static Path parentOf(Path path) {
    Path parent = path.getParent();
    return parent == null ? path : parent;
  }

  @Override
  public String toString() {
    return directory.toString();
  }
}
