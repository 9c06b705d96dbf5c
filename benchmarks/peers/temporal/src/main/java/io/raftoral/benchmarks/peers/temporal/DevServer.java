package io.raftoral.benchmarks.peers.temporal;

import io.raftoral.benchmarks.compare.Contender;
import io.raftoral.benchmarks.compare.Contender.UnavailableException;
import io.raftoral.benchmarks.load.Await;
import io.raftoral.benchmarks.load.FreePorts;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * A {@code temporal server start-dev} process with a SQLite database file. It listens on loopback
 * only.
 */
final class DevServer implements AutoCloseable {
  private static final String HOST = "127.0.0.1";
  private static final int STOP_SECONDS = 5;

  /** The last line that the server prints when it has started. */
  private static final String STARTED = "Metrics:";

  private final int port = FreePorts.next();
  private final Path log;
  private final Process process;

  /** Starts the server, and waits until it accepts requests. */
  DevServer(Path directory, boolean durable) throws IOException, UnavailableException {
    log = directory.resolve("temporal.log");
    ProcessBuilder builder =
        new ProcessBuilder(
            program().toString(),
            "server",
            "start-dev",
            "--headless",
            "--ip",
            HOST,
            "--port",
            String.valueOf(port),
            "--http-port",
            String.valueOf(FreePorts.next()),
            "--metrics-port",
            String.valueOf(FreePorts.next()),
            "--db-filename",
            directory.resolve("temporal.db").toString(),
            // SQLite's write-ahead log needs one sync per commit, and its default rollback journal
            // needs several.
            "--sqlite-pragma",
            "journal_mode=WAL",
            "--sqlite-pragma",
            "synchronous=" + (durable ? "FULL" : "OFF"),
            "--dynamic-config-value",
            "frontend.enableServerVersionCheck=false");
    process = builder.redirectErrorStream(true).redirectOutput(log.toFile()).start();
    boolean started = false;
    try {
      Await.until("the Temporal development server", this::hasStarted);
      started = true;
    } finally {
      if (!started) {
        process.destroyForcibly();
      }
    }
  }

  private static Path program() throws UnavailableException {
    String configured = System.getProperty(Contender.TEMPORAL_PROPERTY);
    if (configured != null) {
      return Path.of(configured);
    }
    return Stream.of(System.getenv().getOrDefault("PATH", "").split(File.pathSeparator, -1))
        .map(directory -> Path.of(directory, "temporal"))
        .filter(file -> Files.isRegularFile(file) && Files.isExecutable(file))
        .findFirst()
        .orElseThrow(
            () ->
                new UnavailableException(
                    "temporal is not on the PATH. Install the Temporal CLI (micromamba create -p DIR -c conda-forge"
                        + " temporalio-cli), and add it to the PATH or pass --temporal DIR/bin/temporal"));
  }

  private boolean hasStarted() {
    try {
      boolean alive = process.isAlive();
      String output = Files.readString(log);
      if (!alive) {
        throw new IllegalStateException(
            "Temporal exited with code " + process.exitValue() + ": " + output.strip());
      }
      return output.contains(STARTED);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the {@code host:port} of the gRPC frontend. */
  String address() {
    return HOST + ":" + port;
  }

  @Override
  public void close() {
    process.destroy();
    try {
      if (!process.waitFor(STOP_SECONDS, TimeUnit.SECONDS)) {
        process.destroyForcibly().waitFor();
      }
    } catch (InterruptedException e) {
      process.destroyForcibly();
      Thread.currentThread().interrupt();
    }
  }
}
