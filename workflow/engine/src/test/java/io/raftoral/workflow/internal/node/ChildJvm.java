package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** A JVM with the test's class path and a capped heap. It exits when it runs out of memory. */
final class ChildJvm {
  private static final Duration MAX_WAIT = Duration.ofMinutes(3);

  private final Process process;
  private final Path log;

  /** Starts the process. Its standard output and error go to {@code log}. */
  ChildJvm(Path log, int heapMib, Class<?> main, String... arguments) throws IOException {
    List<String> command =
        new ArrayList<>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx" + heapMib + "m",
                "-XX:+ExitOnOutOfMemoryError",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "--enable-native-access=ALL-UNNAMED",
                "-Dio.raftoral.bootstrapWaitMs=0",
                "-Dorg.slf4j.simpleLogger.showDateTime=true",
                "-Dorg.slf4j.simpleLogger.dateTimeFormat=HH:mm:ss.SSS",
                "-Dorg.slf4j.simpleLogger.log.io.raftoral=info",
                "-Dorg.slf4j.simpleLogger.log.io.raftoral.workflow.failures=off",
                "-cp",
                System.getProperty("java.class.path"),
                main.getName()));
    command.addAll(List.of(arguments));
    this.log = log;
    process =
        new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile()).start();
  }

  boolean isAlive() {
    return process.isAlive();
  }

  /** Waits until the process has printed a string, and fails if it exits without doing so. */
  void awaitOutput(String expected) throws IOException {
    await("'" + expected + "' in " + log)
        .atMost(MAX_WAIT)
        .until(() -> !process.isAlive() || Files.readString(log).contains(expected));
    assertThat(Files.readString(log)).contains(expected);
  }

  void closeInput() throws IOException {
    process.getOutputStream().close();
  }

  void awaitCleanExit() throws InterruptedException {
    assertThat(process.waitFor(MAX_WAIT)).as("the process of %s has exited", log).isTrue();
    assertThat(process.exitValue()).as("the exit status of the process of %s", log).isZero();
  }

  /** Sends SIGKILL, and waits until the process is gone. */
  void kill() {
    process.destroyForcibly().onExit().join();
  }

  void freeze() throws IOException, InterruptedException {
    signal("STOP");
  }

  void resume() throws IOException, InterruptedException {
    signal("CONT");
  }

  private void signal(String name) throws IOException, InterruptedException {
    Process kill = new ProcessBuilder("sh", "-c", "kill -" + name + " " + process.pid()).start();
    assertThat(kill.waitFor()).as("the exit status of kill -%s", name).isZero();
  }
}
