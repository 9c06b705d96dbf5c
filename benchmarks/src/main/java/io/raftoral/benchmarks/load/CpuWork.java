package io.raftoral.benchmarks.load;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;

/**
 * Consumes a given amount of thread CPU time, on Linux. A fixed iteration count would take up to
 * twice as long while the sibling hyperthread is busy. Uses a native call, because Java does not
 * report the CPU time of virtual threads.
 */
@SuppressWarnings("restricted") // Child JVMs enable native access.
public final class CpuWork {
  private static final int CLOCK_THREAD_CPUTIME_ID = 3;

  private static final MethodHandle CLOCK_GETTIME =
      Linker.nativeLinker()
          .downcallHandle(
              Linker.nativeLinker().defaultLookup().findOrThrow("clock_gettime"),
              FunctionDescriptor.of(
                  ValueLayout.JAVA_INT, ValueLayout.JAVA_INT, ValueLayout.ADDRESS));

  private CpuWork() {}

  /** Spins until this thread has used {@code micros} of CPU time. */
  public static void spin(long micros) {
    if (micros == 0) {
      return;
    }
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment time = arena.allocate(ValueLayout.JAVA_LONG, 2);
      long endNanos = nanos(time) + micros * 1_000;
      while (nanos(time) < endNanos) {
        Thread.onSpinWait();
      }
    }
  }

  private static long nanos(MemorySegment time) {
    int result;
    try {
      result = (int) CLOCK_GETTIME.invokeExact(CLOCK_THREAD_CPUTIME_ID, time);
    } catch (Throwable failed) {
      throw new IllegalStateException("clock_gettime cannot be called", failed);
    }
    if (result != 0) {
      throw new IllegalStateException(
          "per-thread CPU time is not available on this system; Linux is required");
    }
    return time.getAtIndex(ValueLayout.JAVA_LONG, 0) * 1_000_000_000
        + time.getAtIndex(ValueLayout.JAVA_LONG, 1);
  }
}
