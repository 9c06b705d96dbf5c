package io.raftoral.benchmarks.load;

import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/** Temporary data directories. Their location determines which disk is measured. */
public final class ScratchDirectories {
  private static final String PREFIX = "raftoral-bench-";
  private static final Path MEMORY = Path.of("/dev/shm");
  private static final Set<String> IN_MEMORY = Set.of("tmpfs", "ramfs");

  private ScratchDirectories() {}

  /** Creates a directory under {@code -Draftoral.bench.dir}, or the system's temporary one. */
  public static Path create() throws IOException {
    return create(
        Path.of(System.getProperty("raftoral.bench.dir", System.getProperty("java.io.tmpdir"))));
  }

  /** Creates a directory in Linux's in-memory file system, to measure without a disk. */
  public static Path createInMemory() throws IOException {
    if (!supportsInMemory()) {
      throw new IOException("no in-memory file system at " + MEMORY + "; Linux is required");
    }
    return create(MEMORY);
  }

  /** Returns whether {@link #createInMemory} is supported. */
  public static boolean supportsInMemory() throws IOException {
    return Files.isDirectory(MEMORY) && isInMemory(MEMORY);
  }

  /** Whether a directory is in memory, where a sync costs nothing. */
  public static boolean isInMemory(Path directory) throws IOException {
    return IN_MEMORY.contains(Files.getFileStore(directory).type());
  }

  public static Path create(Path parent) throws IOException {
    return Files.createTempDirectory(parent, PREFIX);
  }

  /** Removes a directory with everything in it. */
  public static void delete(Path directory) throws IOException {
    List<Path> files;
    try (Stream<Path> walk = Files.walk(directory)) {
      files = walk.sorted(Comparator.reverseOrder()).toList();
    }
    for (Path file : files) {
      Files.deleteIfExists(file);
    }
  }

  /** Bytes in all files below a directory, which may change meanwhile. */
  public static long bytes(Path directory) throws IOException {
    AtomicLong bytes = new AtomicLong();
    Files.walkFileTree(
        directory,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
            bytes.addAndGet(attributes.size());
            return FileVisitResult.CONTINUE;
          }

          // Ignore files that are deleted during the walk.
          @Override
          public FileVisitResult visitFileFailed(Path file, IOException problem)
              throws IOException {
            if (problem instanceof NoSuchFileException) {
              return FileVisitResult.CONTINUE;
            }
            throw problem;
          }
        });
    return bytes.get();
  }
}
