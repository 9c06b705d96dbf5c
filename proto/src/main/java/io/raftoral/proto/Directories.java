package io.raftoral.proto;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Comparator;
import java.util.stream.Stream;

/** Syncs and deletes directories. */
public final class Directories {
  private Directories() {}

  /**
   * Syncs a directory's entries, but not the contents of its files.
   *
   * <p>Like PostgreSQL, this ignores the errors of systems that cannot sync directories: Windows
   * reports "access denied", and some network and user-space file systems report "invalid
   * argument". All other errors are thrown.
   */
  public static void sync(Path directory) throws IOException {
    try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
      force(channel);
    } catch (AccessDeniedException e) {
      if (!Files.isDirectory(directory) || !Files.isReadable(directory)) {
        throw e;
      }
    }
  }

  /** Deletes a file, or a directory with all its contents. Does not follow symbolic links. */
  public static void deleteTree(Path root) throws IOException {
    try (Stream<Path> all = Files.walk(root)) {
      for (Path each : all.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(each);
      }
    }
  }

  private static void force(FileChannel channel) throws IOException {
    try {
      channel.force(true);
    } catch (IOException e) {
      if (!"Invalid argument".equals(e.getMessage())) {
        throw e;
      }
    }
  }
}
