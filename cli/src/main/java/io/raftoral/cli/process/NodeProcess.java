package io.raftoral.cli.process;

import io.raftoral.benchmarks.load.OtherJvm;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * A node in a JVM of its own, started as {@code raftoral node} would be. Ends with this process.
 */
public final class NodeProcess implements AutoCloseable {
  /** Of the command, which runs in the other process: this one needs no class of it. */
  private static final String MAIN = "io.raftoral.cli.Main";

  /** How long a process may take to start or to stop on a busy machine. */
  private static final Duration PATIENCE = Duration.ofMinutes(3);

  private static final long POLL_MS = 50;

  private final String name;
  private final Path log;
  private final Process process;
  private final Thread endWithUs;

  private NodeProcess(String name, Path log, Process process) {
    this.name = name;
    this.log = log;
    this.process = process;
    endWithUs = new Thread(process::destroyForcibly, "end-" + name);
    Runtime.getRuntime().addShutdownHook(endWithUs);
  }

  /**
   * Starts a node; it need not be ready yet. Its log is a file beside its data.
   *
   * @param directory holds a directory of that name for each node
   * @param heapMb how much heap it gets, in MiB
   * @param options further options of {@code raftoral node}
   */
  public static NodeProcess start(
      String name, Path directory, String address, String peers, int heapMb, String... options)
      throws IOException {
    List<String> founding = new ArrayList<>(List.of("--peers", peers));
    founding.addAll(List.of(options));
    return start(name, directory, address, heapMb, founding);
  }

  /**
   * The same for a node that founds a cluster or joins one.
   *
   * @param options {@code --peers} or {@code --join}, and further ones
   */
  static NodeProcess start(
      String name, Path directory, String address, int heapMb, List<String> options)
      throws IOException {
    List<String> arguments =
        new ArrayList<>(List.of("node", "--id", name, "--listen", address, "--insecure"));
    arguments.addAll(List.of("--data", directory.resolve(name).toString()));
    arguments.addAll(options);
    List<String> flags =
        List.of("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx" + heapMb + "m");
    return start(name, directory, OtherJvm.command(flags, MAIN, arguments));
  }

  /**
   * Starts a node by any command that says the same as {@code raftoral node} when it is ready.
   *
   * @param directory where its log goes
   */
  public static NodeProcess start(String name, Path directory, List<String> command)
      throws IOException {
    // A file, not a pipe: destroying a process closes its pipes, and its last words would be lost.
    Path log = Files.createTempFile(directory, name + "-", ".log");
    ProcessBuilder builder =
        new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile());
    return new NodeProcess(name, log, builder.start());
  }

  /**
   * Waits until the node says that it is ready.
   *
   * @throws IllegalStateException if it ends before, with what it said
   */
  public NodeProcess awaitReady() throws InterruptedException {
    long endNanos = System.nanoTime() + PATIENCE.toNanos();
    while (!output().contains(name + " is ready: ")) {
      if (!process.isAlive()) {
        throw new IllegalStateException(
            name + " exited with code " + awaitExit() + "; output: " + output());
      }
      if (System.nanoTime() > endNanos) {
        throw new IllegalStateException(
            name + " is not ready after " + PATIENCE + "; output: " + output());
      }
      Thread.sleep(POLL_MS);
    }
    return this;
  }

  /** By which the operating system knows the process. */
  public long pid() {
    return process.pid();
  }

  /** {@code kill -9}; returns when the process is gone. */
  public void kill() throws InterruptedException {
    process.destroyForcibly();
    awaitExit();
  }

  /** {@code SIGSTOP}, or {@code SIGCONT}: the process stands still, or goes on. */
  public void freeze(boolean still) throws IOException, InterruptedException {
    int code =
        new ProcessBuilder("kill", still ? "-STOP" : "-CONT", "" + pid())
            .inheritIO()
            .start()
            .waitFor();
    if (code != 0) {
      throw new IOException("kill could not " + (still ? "stop " : "continue ") + name);
    }
  }

  /** {@code SIGTERM}; returns the exit code. */
  public int terminate() throws InterruptedException {
    process.destroy();
    return awaitExit();
  }

  /** Waits for the end; returns the exit code. */
  public int awaitExit() throws InterruptedException {
    if (!process.waitFor(PATIENCE.toMillis(), TimeUnit.MILLISECONDS)) {
      throw new IllegalStateException(
          name + " is still running after " + PATIENCE + "; output: " + output());
    }
    return process.exitValue();
  }

  /** What the process has said so far. */
  public String output() {
    try {
      return Files.readString(log);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() {
    process.destroyForcibly();
    try {
      Runtime.getRuntime().removeShutdownHook(endWithUs);
    } catch (IllegalStateException e) {
      return; // this process ends, and the hook does its work
    }
  }
}
