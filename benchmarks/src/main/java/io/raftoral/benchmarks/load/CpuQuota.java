package io.raftoral.benchmarks.load;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Limits the CPU time of a process with a Linux cgroup, so that processes on one machine behave
 * like separate, slower machines.
 */
public final class CpuQuota implements AutoCloseable {
  private static final Path ROOT = Path.of("/sys/fs/cgroup");
  private static final AtomicInteger CREATED = new AtomicInteger();

  /**
   * The smallest quota that Linux allows. A throttled process stalls until the next period, so a
   * larger quota would simulate pauses instead of a slower CPU.
   */
  private static final int QUOTA_MICROS = 1_000;

  private final Path group;

  private final boolean cgroupV2;

  private CpuQuota(Path group, boolean cgroupV2) {
    this.group = group;
    this.cgroupV2 = cgroupV2;
  }

  /**
   * Creates a cgroup with high priority and no limit.
   *
   * @throws IOException if cgroups are unsupported, or this user may not create them
   */
  public static CpuQuota create() throws IOException {
    String name = ProcessHandle.current().pid() + "-" + CREATED.incrementAndGet();
    boolean cgroupV2 = Files.exists(ROOT.resolve("cgroup.controllers"));
    CpuQuota quota =
        new CpuQuota(
            (cgroupV2 ? ROOT : ROOT.resolve("cpu")).resolve("raftoral-bench-" + name), cgroupV2);
    Files.createDirectory(quota.group);
    try {
      quota.setHighPriority(true);
      return quota;
    } catch (IOException notAllowed) {
      quota.close();
      throw notAllowed;
    }
  }

  /** Selects the maximum CPU weight, or the default weight. */
  public void setHighPriority(boolean high) throws IOException {
    if (cgroupV2) {
      write("cpu.weight", high ? "10000" : "100");
    } else {
      write("cpu.shares", high ? "262144" : "1024");
    }
  }

  /** Limits the cgroup to a fraction of one core. */
  public void limit(double cores) throws IOException {
    long periodMicros = Math.round(QUOTA_MICROS / cores);
    if (cgroupV2) {
      write("cpu.max", QUOTA_MICROS + " " + periodMicros);
    } else {
      write("cpu.cfs_period_us", "" + periodMicros);
      write("cpu.cfs_quota_us", "" + QUOTA_MICROS);
    }
  }

  public void removeLimit() throws IOException {
    write(cgroupV2 ? "cpu.max" : "cpu.cfs_quota_us", cgroupV2 ? "max" : "-1");
  }

  private void write(String file, String value) throws IOException {
    Files.writeString(group.resolve(file), value);
  }

  /** Wraps a command so that it runs in this cgroup from the start. */
  public List<String> wrap(List<String> command) {
    List<String> all =
        new ArrayList<>(
            List.of(
                "sh",
                "-c",
                "echo $$ > \"$0\" && exec \"$@\"",
                group.resolve("cgroup.procs").toString()));
    all.addAll(command);
    return all;
  }

  /** Deletes the cgroup. Its processes must have exited. */
  @Override
  public void close() {
    try {
      Files.deleteIfExists(group);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
