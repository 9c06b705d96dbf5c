package io.raftoral.storage.rocksdb;

import io.raftoral.proto.Directories;
import io.raftoral.storage.ChecksummedText;
import io.raftoral.storage.StorageException;
import io.raftoral.storage.StorageException.Kind;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/**
 * The directory in which new content for a range of the state is gathered, as table files, and the
 * note that decides whether it counts.
 *
 * <pre>
 * DIR/state.incoming/0000000000000001/       named after the first key of the range, in hexadecimal
 *   000001.sst …                             the new content, ascending
 *   install                                  present from the moment on at which the new content counts
 * </pre>
 *
 * <p>The note lists the files. It is written in one step after all of them are durable. If it is
 * there when the store is opened, the installation was cut short and is done again from its
 * beginning, which changes nothing if it had been done; if it is not there, the directory is
 * rubbish. So a crash leaves the old content or the new.
 */
final class IncomingRange {
  private static final String MAGIC = "raftoral-install 1";
  private static final String NOTE = "install";
  private static final String SUFFIX = ".sst";

  private final Path directory;
  private final byte[] from;
  private final byte[] to;

  private IncomingRange(Path directory, byte[] from, byte[] to) {
    this.directory = directory;
    this.from = from;
    this.to = to;
  }

  /** Where the ranges of the state store in {@code state} are gathered. */
  static Path parent(Path state) {
    Path absolute = state.toAbsolutePath();
    return absolute.resolveSibling(absolute.getFileName() + ".incoming");
  }

  /** An empty directory for a range. */
  static IncomingRange create(Path state, byte[] from, byte[] to) throws IOException {
    Path directory = parent(state).resolve(HexFormat.of().formatHex(from));
    IncomingRange range = new IncomingRange(directory, from.clone(), to.clone());
    range.delete();
    Files.createDirectories(directory);
    return range;
  }

  /** The ranges whose installation was cut short. Removes those that do not count. */
  static List<IncomingRange> toInstall(Path state) throws IOException {
    Path parent = parent(state);
    List<IncomingRange> ranges = new ArrayList<>();
    if (!Files.isDirectory(parent)) {
      return ranges;
    }
    for (Path directory : list(parent)) {
      if (Files.exists(directory.resolve(NOTE))) {
        ranges.add(read(directory));
      } else {
        new IncomingRange(directory, new byte[0], new byte[0]).delete();
      }
    }
    return ranges;
  }

  private static IncomingRange read(Path directory) throws IOException {
    Path note = directory.resolve(NOTE);
    List<String> lines = ChecksummedText.read(note).lines().toList();
    if (lines.size() < 3) {
      throw damaged(note, "its checksum does not match");
    }
    if (!lines.getFirst().equals(MAGIC)) {
      throw new StorageException(
          Kind.NEWER_FORMAT,
          note + " has an unsupported format; run the newer release that wrote it");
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
        file
            + " is damaged: "
            + what
            + "; check the disk, and let the node rejoin its cluster with an empty data directory");
  }

  byte[] from() {
    return from;
  }

  byte[] to() {
    return to;
  }

  /** A file that does not exist yet. */
  Path newFile(int number) {
    return directory.resolve(String.format(Locale.ROOT, "%06d", number) + SUFFIX);
  }

  /** The files of the new content, ascending. */
  List<Path> files() throws IOException {
    return list(directory).stream().filter(file -> file.toString().endsWith(SUFFIX)).toList();
  }

  /** From now on the new content counts. All files must be durable. */
  void decide() throws IOException {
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
    ChecksummedText.write(directory.resolve(NOTE), String.join("\n", lines) + "\n");
  }

  /**
   * What RocksDB is given.
   *
   * @param files of the new content, ascending
   * @param mayTake whether it may take them away; otherwise it copies them
   */
  record Offer(List<String> files, boolean mayTake) {}

  /**
   * Second names for the files, which RocksDB may take away while the first ones stay for as long
   * as the installation may have to be done again. Where the file system gives none, RocksDB gets
   * the first ones and makes copies: there may be no hard links at all, which systems say in half a
   * dozen ways, or no more for these files.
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
    } catch (UnsupportedOperationException | FileSystemException none) {
      return new Offer(files().stream().map(Path::toString).toList(), false);
    }
  }

  /** Throws everything away, the note first. */
  void delete() throws IOException {
    Path note = directory.resolve(NOTE);
    if (Files.exists(note)) {
      Files.delete(note);
      Directories.sync(directory);
    }
    deleteAll(directory);
  }

  private static void deleteAll(Path directory) throws IOException {
    if (!Files.isDirectory(directory)) {
      return;
    }
    try (Stream<Path> all = Files.walk(directory)) {
      for (Path each : all.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(each);
      }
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
