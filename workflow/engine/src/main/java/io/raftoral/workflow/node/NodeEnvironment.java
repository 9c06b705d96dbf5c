package io.raftoral.workflow.node;

import io.raftoral.storage.DataDirectory;
import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The disk space and the wall clock that a node sees: a seam, so that tests can fill a disk and set a clock wrong.
 *
 * @param space how much room the data have; null for what the operating system says
 * @param wallClock in milliseconds since 1970
 */
record NodeEnvironment(@Nullable DiskSpace space, LongSupplier wallClock) {
  /** As it is. */
  static final NodeEnvironment REAL = new NodeEnvironment(null, System::currentTimeMillis);

  /** How much room a node's data have. */
  interface DiskSpace {
    /** Asks the operating system. */
    Room room() throws IOException;

    /** The file systems of log and state, mostly one: whichever has less room counts. */
    static DiskSpace of(DataDirectory directory) throws IOException {
      List<FileStore> stores =
          List.of(Files.getFileStore(directory.logPath()), Files.getFileStore(directory.statePath()));
      return () -> {
        Room least = new Room(Long.MAX_VALUE, Long.MAX_VALUE);
        for (FileStore store : stores) {
          long freeBytes = store.getUsableSpace();
          if (freeBytes < least.freeBytes()) {
            least = new Room(freeBytes, store.getTotalSpace());
          }
        }
        return least;
      };
    }
  }

  /**
   * Room at one moment.
   *
   * @param freeBytes what this process may still write
   * @param totalBytes the size of the file system
   */
  record Room(long freeBytes, long totalBytes) {}
}
