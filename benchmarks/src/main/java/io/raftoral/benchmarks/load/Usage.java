package io.raftoral.benchmarks.load;

import com.sun.management.OperatingSystemMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Cumulative resource usage, or the difference between two samples.
 *
 * @param nanos the monotonic clock
 * @param cpuNanos the user and system CPU time of this process and its descendants
 * @param ownCpuNanos the CPU time of this process alone
 * @param machineNanos the CPU time of the whole machine, or 0 if unknown
 */
public record Usage(long nanos, long cpuNanos, long ownCpuNanos, long machineNanos) {
  private static final Path STAT = Path.of("/proc/stat");

  /** The time unit of {@link #STAT}. */
  private static final long STAT_TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  /** Column indexes in {@link #STAT}. Idle time and I/O wait do not count as CPU time. */
  private static final int IDLE = 4;

  private static final int IO_WAIT = 5;
  private static final int STEAL = 8;

  /** The index of utime after a process's name. It is followed by stime, cutime and cstime. */
  private static final int UTIME = 11;

  private static final int TIME_FIELDS = 4;

  public static Usage now() {
    long own =
        ((OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean()).getProcessCpuTime();
    long cpu = own;
    try (Stream<ProcessHandle> children = ProcessHandle.current().descendants()) {
      cpu += children.mapToLong(Usage::cpuNanos).sum();
    }
    return new Usage(System.nanoTime(), cpu, own, readMachineNanos());
  }

  /** Includes exited children on Linux, because PostgreSQL forks for each connection. */
  private static long cpuNanos(ProcessHandle process) {
    try {
      String stat = Files.readString(Path.of("/proc", String.valueOf(process.pid()), "stat"));
      String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
      return Arrays.stream(fields, UTIME, UTIME + TIME_FIELDS).mapToLong(Long::parseLong).sum()
          * STAT_TICK_NANOS;
    } catch (IOException notLinuxOrGone) {
      return process.info().totalCpuDuration().orElse(Duration.ZERO).toNanos();
    }
  }

  private static long readMachineNanos() {
    if (!Files.isReadable(STAT)) {
      return 0;
    }
    try (Stream<String> lines = Files.lines(STAT)) {
      String[] fields = lines.findFirst().orElse("").split(" +", -1);
      long ticks = 0;
      for (int i = 1; i < fields.length && i <= STEAL; i++) {
        if (i != IDLE && i != IO_WAIT) {
          ticks += Long.parseLong(fields[i]);
        }
      }
      return ticks * STAT_TICK_NANOS;
    } catch (IOException e) {
      return 0;
    }
  }

  public Usage since(Usage earlier) {
    return new Usage(
        nanos - earlier.nanos,
        cpuNanos - earlier.cpuNanos,
        ownCpuNanos - earlier.ownCpuNanos,
        machineNanos - earlier.machineNanos);
  }

  /** Returns this usage with descendants counted as unrelated processes. */
  public Usage own() {
    return new Usage(nanos, ownCpuNanos, ownCpuNanos, machineNanos);
  }

  public double seconds() {
    return nanos / 1e9;
  }

  /** How many cores were busy for this process, on average. */
  public double cores() {
    return nanos == 0 ? 0 : (double) cpuNanos / nanos;
  }

  /** Returns the mean cores used by unrelated processes. Above 0.1, results are unreliable. */
  public double othersCores() {
    return nanos == 0 ? 0 : Math.max(0, (double) (machineNanos - cpuNanos) / nanos);
  }

  public double cpuMicrosPer(long operations) {
    return operations == 0 ? 0 : cpuNanos / 1e3 / operations;
  }
}
