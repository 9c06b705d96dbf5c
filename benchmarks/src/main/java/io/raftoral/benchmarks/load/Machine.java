package io.raftoral.benchmarks.load;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;

/**
 * Describes the machine that produced a result. The components are JSON field names.
 *
 * @param memoryMiB the maximum heap size
 * @param at the time of the measurement
 */
public record Machine(
    String processor, int cores, long memoryMiB, String java, String os, String at) {
  private static final Path CPU_INFO = Path.of("/proc/cpuinfo");

  public static Machine here() {
    return new Machine(
        processorModel(),
        Runtime.getRuntime().availableProcessors(),
        Runtime.getRuntime().maxMemory() >> 20,
        Runtime.version().toString(),
        System.getProperty("os.name") + " " + System.getProperty("os.version"),
        Instant.now().truncatedTo(ChronoUnit.SECONDS).toString());
  }

  private static String processorModel() {
    if (Files.isReadable(CPU_INFO)) {
      try {
        for (String line : Files.readAllLines(CPU_INFO)) {
          if (line.startsWith("model name")) {
            return line.substring(line.indexOf(':') + 1).strip();
          }
        }
      } catch (IOException e) {
        return System.getProperty("os.arch") + " (" + CPU_INFO + " unreadable: " + e + ")";
      }
    }
    return System.getProperty("os.arch");
  }

  /** Returns the full description for a report's header. */
  public String line() {
    return processor
        + ", "
        + cores
        + " cores, heap up to "
        + memoryMiB
        + " MiB, Java "
        + java
        + ", "
        + os
        + ", "
        + at;
  }
}
