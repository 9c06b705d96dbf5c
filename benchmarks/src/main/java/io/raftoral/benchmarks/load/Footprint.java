package io.raftoral.benchmarks.load;

import java.lang.management.ManagementFactory;
import java.lang.management.MemoryMXBean;
import java.util.concurrent.TimeUnit;

/** Measures the live heap of this process. */
public final class Footprint {
  private static final int COLLECTIONS = 3;

  private Footprint() {}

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
}
