package io.raftoral.storage.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * A loop-mounted ext4 file system that can simulate a power loss. As in the kernel's own tests, the
 * {@code EXT4_IOC_SHUTDOWN} ioctl stops it without flushing the journal. Unsynced data is lost, and
 * the next mount runs recovery. Tests are skipped without root or kernel support.
 *
 * <p>To simulate a power loss: {@link #freeze} the writers, {@link #shutDown}, kill them, {@link
 * #mountAgain}.
 */
public final class LoopDisk implements AutoCloseable {
  private static final long BYTES = 256L << 20;

  /**
   * Issues the shutdown ioctl with the no-log-flush flag. Uses Python, because Java has no ioctl.
   */
  private static final String SHUTDOWN =
      "import fcntl,os,struct,sys; fcntl.ioctl(os.open(sys.argv[1], os.O_RDONLY), 0x8004587D, struct.pack('I', 2))";

  private final Path file;
  private final Path mount;

  private LoopDisk(Path file, Path mount) {
    this.file = file;
    this.mount = mount;
  }

  /**
   * Creates an empty disk in {@code file} and mounts it at {@code mount}. Neither may exist yet.
   */
  public static LoopDisk create(Path file, Path mount) throws IOException, InterruptedException {
    assumeTrue("root".equals(System.getProperty("user.name")), "only root mounts file systems");
    try (RandomAccessFile empty = new RandomAccessFile(file.toFile(), "rw")) {
      empty.setLength(BYTES);
    }
    Files.createDirectory(mount);
    assumeTrue(run("mkfs.ext4", "-q", "-F", file.toString()), "there is no mkfs.ext4");
    assumeTrue(
        run("mount", "-o", "loop", file.toString(), mount.toString()),
        "this kernel does not mount a file");
    LoopDisk disk = new LoopDisk(file, mount);
    try {
      Files.writeString(mount.resolve("unsynced"), "lost");
      assumeTrue(
          run("python3", "-c", SHUTDOWN, mount.toString()), "the file system cannot be shut down");
      disk.mountAgain();
      assertThat(mount.resolve("unsynced")).as("a file that nobody synced").doesNotExist();
      return disk;
    } catch (Throwable unusable) {
      disk.close();
      throw unusable;
    }
  }

  /** Returns the mount point. */
  public Path path() {
    return mount;
  }

  /**
   * Stops all threads of a process, so that no sync is in flight during the shutdown. Such a sync
   * could succeed although its data is lost, which a real disk would not do.
   */
  public static void freeze(long pid) throws IOException, InterruptedException {
    assertThat(run("kill", "-STOP", Long.toString(pid))).isTrue();
    await().until(() -> isStopped(Path.of("/proc", Long.toString(pid), "task")));
  }

  private static boolean isStopped(Path tasks) throws IOException {
    try (Stream<Path> threads = Files.list(tasks)) {
      for (Path thread : threads.toList()) {
        String stat = Files.readString(thread.resolve("stat"));
        // After the name, which is in parentheses and may hold anything, comes the state.
        if (stat.charAt(stat.lastIndexOf(')') + 2) != 'T') {
          return false;
        }
      }
    }
    return true;
  }

  /** Discards unsynced data and rejects further writes. */
  public void shutDown() throws IOException, InterruptedException {
    assertThat(run("python3", "-c", SHUTDOWN, mount.toString())).isTrue();
  }

  /** Remounts the disk, as after a reboot. No file may be open. */
  public void mountAgain() throws IOException, InterruptedException {
    assertThat(run("umount", mount.toString())).isTrue();
    assertThat(run("mount", "-o", "loop", file.toString(), mount.toString())).isTrue();
  }

  /** Unmounts with retries, because a killed process may take a moment to release its files. */
  @Override
  public void close() {
    await("unmounted " + mount).until(() -> run("umount", mount.toString()));
  }

  private static boolean run(String... command) throws IOException, InterruptedException {
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    boolean done = process.waitFor(60, TimeUnit.SECONDS) && process.exitValue() == 0;
    if (!done) {
      System.out.println(String.join(" ", command) + ": " + output.strip());
    }
    return done;
  }
}
