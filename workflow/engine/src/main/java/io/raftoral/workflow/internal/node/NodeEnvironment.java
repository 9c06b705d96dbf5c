package io.raftoral.workflow.internal.node;

import io.raftoral.storage.DataDirectory;
import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The disk space and wall clock that a node observes. Tests replace them to simulate a full disk or
 * clock skew.
 *
 * @param space the source of disk space readings; null to query the operating system
 * @param wallClock returns milliseconds since the Unix epoch
 */
record NodeEnvironment(@Nullable DiskSpace space, LongSupplier wallClock) {
  /** The actual disk and the system clock. */
  static final NodeEnvironment REAL = new NodeEnvironment(null, System::currentTimeMillis);

  /** Reports the disk space available for a node's data. */
  interface DiskSpace {
    /** Reads the current free and total space. */
    DiskUsage usage() throws IOException;

    /**
     * Monitors the file systems of the log and the state, usually the same one, and reports the one
     * with less free space.
     */
    static DiskSpace of(DataDirectory directory) throws IOException {
      List<FileStore> stores =
          List.of(
              Files.getFileStore(directory.logPath()), Files.getFileStore(directory.statePath()));
      return () -> {
        DiskUsage fullestDisk = new DiskUsage(Long.MAX_VALUE, Long.MAX_VALUE);
        for (FileStore store : stores) {
          long freeBytes = store.getUsableSpace();
          if (freeBytes < fullestDisk.freeBytes()) {
            fullestDisk = new DiskUsage(freeBytes, store.getTotalSpace());
          }
        }
        return fullestDisk;
      };
    }
  }

  /**
   * One reading of disk space.
   *
   * @param freeBytes the space that this process can still use
   * @param totalBytes the size of the file system
   */
  record DiskUsage(long freeBytes, long totalBytes) {}
}
