package io.raftoral.storage;

import io.raftoral.proto.Directories;
import io.raftoral.proto.files.OwnerOnly;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;

/**
 * Empties a data directory that may be a mount point, by moving its contents to {@code retired/N}
 * inside it. The subdirectory is a valid data directory itself. After a crash during the move, no
 * node can open the directory until the move has been completed.
 */
public final class RetiredData {
  static final String DIRECTORY = "retired";

  private RetiredData() {}

  /**
   * Moves the node's data aside, and returns its new location.
   *
   * @throws StorageException if the directory is in use
   */
  public static Path retire(Path directory) throws IOException {
    DirectoryLock lock = DirectoryLock.acquire(directory, directory.resolve(DataDirectory.LOCK));
    try {
      Path retired = OwnerOnly.directory(directory.resolve(DIRECTORY));
      Path incomplete = OwnerOnly.directory(incomplete(directory));
      Directories.sync(retired);
      Directories.sync(directory);
      for (String name : DataDirectory.contentFileNames(directory)) {
        Files.move(
            directory.resolve(name), incomplete.resolve(name), StandardCopyOption.ATOMIC_MOVE);
      }
      Directories.sync(incomplete);
      Directories.sync(directory);
      int number = 1;
      while (Files.exists(retired.resolve(Integer.toString(number)))) {
        number++;
      }
      Path target =
          Files.move(
              incomplete,
              retired.resolve(Integer.toString(number)),
              StandardCopyOption.ATOMIC_MOVE);
      Directories.sync(retired);
      return target;
    } finally {
      lock.close();
    }
  }

  /** Deletes the node's data. Data that was retired earlier stays. */
  public static void discard(Path directory) throws IOException {
    Directories.deleteTree(retire(directory));
  }

  /** Completes a move that a crash has interrupted, if there is one. */
  public static void completeInterrupted(Path directory) throws IOException {
    if (Files.exists(incomplete(directory))) {
      retire(directory);
    }
  }

  static Path incomplete(Path directory) {
    return directory.resolve(DIRECTORY).resolve("incomplete");
  }
}
