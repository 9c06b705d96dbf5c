package io.raftoral.benchmarks.load;

import java.io.BufferedReader;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * A child process of a benchmark, fault test or compatibility test. It is killed when it is closed
 * or when this JVM shuts down.
 *
 * <p>Output goes to a log file, because killing a process closes its pipes and would lose its last
 * lines. Methods that wait throw {@link IllegalStateException} with the end of that log if the
 * process exits unexpectedly or takes too long.
 */
public final class ChildProcess implements AutoCloseable {
  /** How long a process may take to start or stop on a busy machine. */
  private static final Duration TIMEOUT = Duration.ofMinutes(3);

  private static final long POLL_MS = 50;
  private static final int REPORTED_CHARS = 20_000;

  private final String name;
  private final Path log;
  private final Process process;
  private final Thread shutdownHook = new Thread(this::killWithDescendants);

  private ChildProcess(String name, Path directory, ProcessBuilder builder, boolean piped)
      throws IOException {
    this.name = name;
    log = Files.createTempFile(directory, name + "-", ".log");
    if (piped) {
      builder.redirectError(log.toFile());
    } else {
      builder.redirectErrorStream(true).redirectOutput(log.toFile());
    }
    process = builder.start();
    Runtime.getRuntime().addShutdownHook(shutdownHook);
  }

  /** Starts a process whose output goes to a new log file in {@code directory}. */
  public static ChildProcess start(String name, Path directory, ProcessBuilder builder)
      throws IOException {
    return new ChildProcess(name, directory, builder, false);
  }

  /** Starts a process and logs only its error output. The caller must drain {@link #stdout}. */
  public static ChildProcess startPiped(String name, Path directory, List<String> command)
      throws IOException {
    return new ChildProcess(name, directory, new ProcessBuilder(command), true);
  }

  /** Runs a command, requires it to succeed, and returns its output. */
  public static String run(Path directory, Duration timeout, List<String> command)
      throws IOException, InterruptedException {
    String program = Path.of(command.getFirst()).getFileName().toString();
    try (ChildProcess child = start(program, directory, new ProcessBuilder(command))) {
      if (child.awaitExit(timeout) != 0) {
        throw child.failure("exited with code " + child.awaitExit());
      }
      return child.output();
    }
  }

  /** Waits for the line that {@code raftoral node} prints when it is ready. */
  public void awaitReady() throws InterruptedException {
    awaitOutput(name + " is ready: ");
  }

  /** Waits until the log contains {@code text}. */
  public void awaitOutput(String text) throws InterruptedException {
    long endNanos = System.nanoTime() + TIMEOUT.toNanos();
    while (!output().contains(text)) {
      requireAlive();
      if (System.nanoTime() - endNanos > 0) {
        throw failure("did not print \"" + text + "\" within " + TIMEOUT);
      }
      Thread.sleep(POLL_MS);
    }
  }

  public void requireAlive() {
    if (!process.isAlive()) {
      throw failure("exited with code " + process.exitValue());
    }
  }

  public long pid() {
    return process.pid();
  }

  public BufferedWriter stdin() {
    return process.outputWriter(StandardCharsets.UTF_8);
  }

  public BufferedReader stdout() {
    return process.inputReader(StandardCharsets.UTF_8);
  }

  /** Sends {@code SIGKILL} without waiting. */
  void sendKill() {
    process.destroyForcibly();
  }

  /** Sends {@code SIGKILL} and waits for the exit. */
  public void kill() {
    process.destroyForcibly().onExit().join();
  }

  /** Pauses the process with {@code SIGSTOP}, or resumes it with {@code SIGCONT}. */
  public void freeze(boolean frozen) throws IOException, InterruptedException {
    String signal = frozen ? "-STOP" : "-CONT";
    if (new ProcessBuilder("kill", signal, "" + pid()).inheritIO().start().waitFor() != 0) {
      throw new IOException("kill " + signal + " failed for " + name);
    }
  }

  /** Sends {@code SIGTERM} and returns the exit code. */
  public int terminate() throws InterruptedException {
    process.destroy();
    return awaitExit();
  }

  /** Waits for the exit code. */
  public int awaitExit() throws InterruptedException {
    return awaitExit(TIMEOUT);
  }

  /** Waits for the exit code of a long-running process. */
  public int awaitExit(Duration timeout) throws InterruptedException {
    if (!process.waitFor(timeout)) {
      throw failure("is still running after " + timeout);
    }
    return process.exitValue();
  }

  /** Returns the log so far, which may end within a line or character. */
  public String output() {
    try {
      return new String(Files.readAllBytes(log), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Creates an exception that names the process and quotes the end of its log. */
  public IllegalStateException failure(String problem) {
    String output = output();
    String tail = output.substring(Math.max(0, output.length() - REPORTED_CHARS));
    return new IllegalStateException(name + " " + problem + "; output: " + tail);
  }

  /**
   * Kills the process tree, because a surviving descendant could write to a directory that is about
   * to be deleted.
   */
  private void killWithDescendants() {
    if (process.isAlive()) {
      List<ProcessHandle> descendants = process.descendants().toList();
      descendants.forEach(ProcessHandle::destroyForcibly);
      kill();
      // A zombie has no command. Without an init process to reap it, it would stay alive forever.
      Await.until(
          "the descendants of " + name + " to exit",
          () -> descendants.stream().allMatch(each -> each.info().command().isEmpty()));
    }
  }

  /** Closes the process after giving it ten seconds to handle {@code SIGTERM}. */
  public void closeGracefully() {
    process.destroy();
    process.onExit().completeOnTimeout(process, 10, TimeUnit.SECONDS).join();
    close();
  }

  @Override
  public void close() {
    killWithDescendants();
    try {
      Runtime.getRuntime().removeShutdownHook(shutdownHook);
    } catch (IllegalStateException _) {
      // This JVM is already shutting down.
    }
  }
}
