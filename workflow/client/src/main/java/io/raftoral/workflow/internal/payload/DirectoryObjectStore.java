package io.raftoral.workflow.internal.payload;

import io.raftoral.workflow.ObjectStore;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeSet;
import java.util.UUID;
import java.util.regex.Pattern;

/**
 * An object store that keeps each object as a file. A file is written under a hidden temporary name
 * and then renamed, so readers never see partial content.
 */
public record DirectoryObjectStore(Path directory) implements ObjectStore {
  private static final Pattern SEGMENT = Pattern.compile("[A-Za-z0-9_=-][A-Za-z0-9._=-]*");
  private static final String PARTIAL_PREFIX = ".raftoral-partial-";
  private static final Duration PARTIAL_LIFETIME = Duration.ofDays(1);

  /** The JDK caches a native buffer per thread, as large as the thread's largest read or write. */
  private static final int CHUNK_BYTES = 256 << 10;

  /** Windows cannot open a directory to sync it. */
  private static final boolean SYNCS_DIRECTORIES =
      !System.getProperty("os.name", "").startsWith("Windows");

  @Override
  public void put(String name, byte[] content) throws IOException {
    write(name, new ByteArrayInputStream(content));
  }

  @Override
  public void putFile(String name, Path file) throws IOException {
    try (InputStream content = Files.newInputStream(file)) {
      write(name, content);
    }
  }

  private void write(String name, InputStream content) throws IOException {
    Path file = file(name);
    checkDirectory();
    Path parent = Objects.requireNonNull(file.getParent());
    createDurably(parent);
    Path partialFile = parent.resolve(PARTIAL_PREFIX + UUID.randomUUID());
    try {
      try (FileChannel out =
          FileChannel.open(partialFile, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
        content.transferTo(Channels.newOutputStream(out));
        out.force(true);
      }
      Files.move(partialFile, file, StandardCopyOption.ATOMIC_MOVE);
    } finally {
      Files.deleteIfExists(partialFile);
    }
    sync(parent);
  }

  private void createDurably(Path folder) throws IOException {
    if (folder.equals(directory)) {
      return;
    }
    Path parent = Objects.requireNonNull(folder.getParent());
    createDurably(parent);
    try {
      Files.createDirectory(folder);
    } catch (FileAlreadyExistsException exists) {
      // The writer that created the folder may not have synced its parent yet, so sync anyway.
    }
    sync(parent);
  }

  private static void sync(Path folder) throws IOException {
    if (SYNCS_DIRECTORIES) {
      try (FileChannel channel = FileChannel.open(folder, StandardOpenOption.READ)) {
        channel.force(true);
      }
    }
  }

  @Override
  public Optional<byte[]> get(String name) throws IOException {
    Path file = file(name);
    try (FileChannel channel = FileChannel.open(file);
        InputStream in = Channels.newInputStream(channel)) {
      byte[] content = new byte[Math.toIntExact(channel.size())];
      for (int at = 0; at < content.length; ) {
        int read = in.read(content, at, Math.min(CHUNK_BYTES, content.length - at));
        if (read < 0) {
          throw new IOException(file + " was truncated while it was read");
        }
        at += read;
      }
      return Optional.of(content);
    } catch (NoSuchFileException missing) {
      checkDirectory();
      return Optional.empty();
    }
  }

  @Override
  public List<String> list(String prefix, String after, int limit) throws IOException {
    checkDirectory();
    TreeSet<String> smallestNames = new TreeSet<>();
    collect("", prefix, after, limit, smallestNames);
    return List.copyOf(smallestNames);
  }

  private void collect(
      String folder, String prefix, String after, int limit, TreeSet<String> smallestNames)
      throws IOException {
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory.resolve(folder))) {
      for (Path file : files) {
        String segment = String.valueOf(file.getFileName());
        String name = folder + segment;
        if (segment.startsWith(PARTIAL_PREFIX)) {
          deleteIfAbandoned(file);
        } else if (SEGMENT.matcher(segment).matches()
            && (name.startsWith(prefix) || prefix.startsWith(name + "/"))
            && (name.compareTo(after) > 0 || after.startsWith(name))
            // Saves the file system call for a name that cannot be on this page.
            && (smallestNames.size() < limit || smallestNames.higher(name) != null)) {
          if (Files.isDirectory(file)) {
            collect(name + "/", prefix, after, limit, smallestNames);
          } else if (name.startsWith(prefix) && name.compareTo(after) > 0) {
            smallestNames.add(name);
            if (smallestNames.size() > limit) {
              smallestNames.pollLast();
            }
          }
        }
      }
    }
  }

  /** Deletes a temporary file that is so old that its writer must have crashed. */
  private static void deleteIfAbandoned(Path partialFile) {
    try {
      Instant modifiedAt = Files.getLastModifiedTime(partialFile).toInstant();
      if (modifiedAt.plus(PARTIAL_LIFETIME).isBefore(Instant.now())) {
        Files.delete(partialFile);
      }
    } catch (IOException renamedOrReadOnly) {
      // The writer has renamed the file, or the directory is read-only. The listing is still valid.
    }
  }

  @Override
  public void delete(String name) throws IOException {
    if (!Files.deleteIfExists(file(name))) {
      checkDirectory();
    }
  }

  /** A missing directory is most likely a missing mount, so it must not be created. */
  private void checkDirectory() throws IOException {
    if (!Files.isDirectory(directory)) {
      throw new IOException(
          "there is no directory " + directory + " on this node: mount or create it");
    }
  }

  private Path file(String name) {
    for (String segment : name.split("/", -1)) {
      if (!SEGMENT.matcher(segment).matches()) {
        throw new IllegalArgumentException(
            "\""
                + name
                + "\" is not a valid object name: each segment must consist of letters, digits and ._=-, and must not begin with a dot");
      }
    }
    return directory.resolve(name);
  }

  @Override
  public String toString() {
    return "directory " + directory;
  }
}
