package io.raftoral.benchmarks.load;

import com.sun.management.OperatingSystemMXBean;
import com.sun.management.ThreadMXBean;
import java.io.IOException;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * What this process, and those that it has started, have used so far; two of them make a difference.
 *
 * @param nanos on a clock that only counts
 * @param cpuNanos processor time of all threads, in user and system mode
 * @param ownCpuNanos the part of it that is not of other processes
 * @param machineNanos processor time of the whole machine, 0 where it is not known
 * @param allocatedBytes on the heap, by all threads
 * @param gcMillis spent in collections of garbage
 */
public record Usage(long nanos, long cpuNanos, long ownCpuNanos, long machineNanos, long allocatedBytes, long gcMillis) {
  private static final Path STAT = Path.of("/proc/stat");

  /** The unit of {@link #STAT} on every Linux there is. */
  private static final long STAT_TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  /** Columns of {@link #STAT} after its name that are no work: idle, and waiting for the disk. */
  private static final int IDLE = 4;

  private static final int IO_WAIT = 5;
  private static final int STEAL = 8;

  /** Where after its name a process has its times: in user and system mode, then the same of its children. */
  private static final int OWN_TIME = 11;

  private static final int TIMES = 4;

  /** What was used up to now. */
  public static Usage now() {
    long own = ((OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean()).getProcessCpuTime();
    long cpu = own;
    try (Stream<ProcessHandle> children = ProcessHandle.current().descendants()) {
      cpu += children.mapToLong(Usage::cpuNanos).sum();
    }
    long bytes = ((ThreadMXBean) ManagementFactory.getThreadMXBean()).getTotalThreadAllocatedBytes();
    long gc = 0;
    for (GarbageCollectorMXBean collector : ManagementFactory.getGarbageCollectorMXBeans()) {
      gc += Math.max(0, collector.getCollectionTime());
    }
    return new Usage(System.nanoTime(), cpu, own, readMachineNanos(), bytes, gc);
  }

  /** Of a process, and where Linux tells, of its children that have ended: PostgreSQL has one for each connection. */
  private static long cpuNanos(ProcessHandle process) {
    try {
      String stat = Files.readString(Path.of("/proc", String.valueOf(process.pid()), "stat"));
      String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
      return Arrays.stream(fields, OWN_TIME, OWN_TIME + TIMES).mapToLong(Long::parseLong).sum() * STAT_TICK_NANOS;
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

  /** What was used between {@code earlier} and this. */
  public Usage since(Usage earlier) {
    return new Usage(
        nanos - earlier.nanos,
        cpuNanos - earlier.cpuNanos,
        ownCpuNanos - earlier.ownCpuNanos,
        machineNanos - earlier.machineNanos,
        allocatedBytes - earlier.allocatedBytes,
        gcMillis - earlier.gcMillis);
  }

  /** The same without the processes that this one has started: they count as others. */
  public Usage own() {
    return new Usage(nanos, ownCpuNanos, ownCpuNanos, machineNanos, allocatedBytes, gcMillis);
  }

  /** The time that it covers, in seconds. */
  public double seconds() {
    return nanos / 1e9;
  }

  /** How many cores were busy for this process, on average. */
  public double cores() {
    return nanos == 0 ? 0 : (double) cpuNanos / nanos;
  }

  /** How many cores were busy for others: with more than a tenth, the figures beside it say little. */
  public double othersCores() {
    return nanos == 0 ? 0 : Math.max(0, (double) (machineNanos - cpuNanos) / nanos);
  }

  /** Microseconds of processor time for each of {@code operations}. */
  public double cpuMicrosEach(long operations) {
    return operations == 0 ? 0 : cpuNanos / 1e3 / operations;
  }

  /** Bytes of heap allocated for each of {@code operations}. */
  public double bytesEach(long operations) {
    return operations == 0 ? 0 : (double) allocatedBytes / operations;
  }
}
