package io.raftoral.benchmarks.load;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Caps how much processor a process gets, by a control group of its own: so that three processes on
 * one machine can do no more together than three machines would. Linux alone has them, and writing
 * to them takes the rights.
 */
public final class ProcessorShare implements AutoCloseable {
  private static final Path ROOT = Path.of("/sys/fs/cgroup");
  private static final AtomicInteger CREATED = new AtomicInteger();

  /**
   * What a process gets at a time, the least that Linux allows: one that has used it up stands
   * still until the next period, and with longer ones pauses would be measured in place of a slower
   * processor.
   */
  private static final int QUOTA_MICROS = 1_000;

  private final Path group;

  /** Whether the system has the second version of control groups. */
  private final boolean second;

  private ProcessorShare(Path group, boolean second) {
    this.group = group;
    this.second = second;
  }

  /**
   * Makes a group without a cap, to which others leave the processor.
   *
   * @throws IOException if there are no control groups here, or this user may not make any
   */
  public static ProcessorShare create() throws IOException {
    String name = ProcessHandle.current().pid() + "-" + CREATED.incrementAndGet();
    boolean second = Files.exists(ROOT.resolve("cgroup.controllers"));
    ProcessorShare share =
        new ProcessorShare(
            (second ? ROOT : ROOT.resolve("cpu")).resolve("raftoral-bench-" + name), second);
    Files.createDirectory(share.group);
    try {
      share.favor(true);
      return share;
    } catch (IOException notAllowed) {
      share.close();
      throw notAllowed;
    }
  }

  /** Whether others leave the processor to the group, or it has the weight of any process. */
  public void favor(boolean favored) throws IOException {
    if (second) {
      write("cpu.weight", favored ? "10000" : "100");
    } else {
      write("cpu.shares", favored ? "262144" : "1024");
    }
  }

  /** From now on the group gets this part of the time of one core. */
  public void cap(double cores) throws IOException {
    long periodMicros = Math.round(QUOTA_MICROS / cores);
    if (second) {
      write("cpu.max", QUOTA_MICROS + " " + periodMicros);
    } else {
      write("cpu.cfs_period_us", "" + periodMicros);
      write("cpu.cfs_quota_us", "" + QUOTA_MICROS);
    }
  }

  /** From now on it has no cap. */
  public void uncap() throws IOException {
    write(second ? "cpu.max" : "cpu.cfs_quota_us", second ? "max" : "-1");
  }

  private void write(String file, String value) throws IOException {
    Files.writeString(group.resolve(file), value);
  }

  /** The command, in this group from its first instruction on. */
  public List<String> around(List<String> command) {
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

  /** Removes the group; no process may be left in it. */
  @Override
  public void close() {
    try {
      Files.deleteIfExists(group);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
