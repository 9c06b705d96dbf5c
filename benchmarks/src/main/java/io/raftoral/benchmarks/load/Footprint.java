package io.raftoral.benchmarks.load;

import com.sun.management.UnixOperatingSystemMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryMXBean;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * A sample of this process's resource usage, for detecting leaks.
 *
 * @param heapBytes the live heap after garbage collection
 * @param residentBytes the resident set size, or 0 if unknown
 * @param threads the number of platform threads
 * @param files the number of open file descriptors, or 0 if unknown
 * @param diskBytes the size of the data directory
 */
public record Footprint(
    long heapBytes, long residentBytes, int threads, long files, long diskBytes) {
  private static final Path STATUS = Path.of("/proc/self/status");
  private static final String RESIDENT = "VmRSS:";
  private static final int COLLECTIONS = 3;

  /** Takes a sample. Forces garbage collection, so do not call it during a measurement. */
  public static Footprint now(Path directory) throws IOException {
    long files =
        ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
            ? unix.getOpenFileDescriptorCount()
            : 0;
    return new Footprint(
        liveHeapBytes(),
        readResidentBytes(),
        ManagementFactory.getThreadMXBean().getThreadCount(),
        files,
        ScratchDirectories.bytes(directory));
  }

  /** Bytes of the heap that are still in use after a collection. */
  public static long liveHeapBytes() {
    MemoryMXBean memory = ManagementFactory.getMemoryMXBean();
    long min = Long.MAX_VALUE;
    for (int i = 0; i < COLLECTIONS; i++) {
      memory.gc();
      min = Math.min(min, memory.getHeapMemoryUsage().getUsed());
    }
    return min;
  }

  /** Returns the live heap once it stops shrinking, because stopped threads exit gradually. */
  public static long settledHeapBytes() throws InterruptedException {
    long before = Long.MAX_VALUE;
    long now = liveHeapBytes();
    while (now < before - before / 100) {
      TimeUnit.SECONDS.sleep(1);
      before = now;
      now = liveHeapBytes();
    }
    return now;
  }

  private static long readResidentBytes() throws IOException {
    if (!Files.isReadable(STATUS)) {
      return 0;
    }
    try (Stream<String> lines = Files.lines(STATUS)) {
      return lines
          .filter(line -> line.startsWith(RESIDENT))
          .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")) << 10)
          .findFirst()
          .orElse(0);
    }
  }
}
