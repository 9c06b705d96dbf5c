package io.raftoral.benchmarks.load;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/**
 * The CPU time of JIT compilers: on Linux, in this process and its descendants; elsewhere, in this
 * process.
 */
public final class JitTime {
  private static final double TICKS_PER_SECOND = 100;

  /**
   * The position of the user time in a stat file, after the thread's name. The system time follows.
   */
  private static final int USER_TIME = 11;

  private JitTime() {}

  /** Returns the time so far. It decreases when a JVM stops an idle compiler thread. */
  public static double seconds() {
    if (!Files.isDirectory(Path.of("/proc/self/task"))) {
      return ManagementFactory.getCompilationMXBean().getTotalCompilationTime() / 1e3;
    }
    ProcessHandle self = ProcessHandle.current();
    return Stream.concat(Stream.of(self), self.descendants()).mapToLong(JitTime::processTicks).sum()
        / TICKS_PER_SECOND;
  }

  private static long processTicks(ProcessHandle process) {
    try (Stream<Path> threads = Files.list(Path.of("/proc/" + process.pid() + "/task"))) {
      return threads.mapToLong(JitTime::threadTicks).sum();
    } catch (IOException | UncheckedIOException exited) {
      return 0;
    }
  }

  private static long threadTicks(Path thread) {
    try {
      String stat = Files.readString(thread.resolve("stat"));
      if (!stat.contains(" CompilerThre")) {
        return 0;
      }
      String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
      return Long.parseLong(fields[USER_TIME]) + Long.parseLong(fields[USER_TIME + 1]);
    } catch (IOException exited) {
      return 0;
    }
  }
}
