package io.raftoral.benchmarks.peers.temporal;

import io.raftoral.benchmarks.compare.Trial;
import io.raftoral.benchmarks.compare.Trial.UnavailableException;
import io.raftoral.benchmarks.load.ChildProcess;
import io.raftoral.benchmarks.load.FreePorts;
import java.io.IOException;
import java.nio.file.Path;

/**
 * A {@code temporal server start-dev} process with a SQLite database file. It listens on loopback
 * only.
 */
final class DevServer implements AutoCloseable {
  private static final String HOST = "127.0.0.1";

  /** The last line that the server prints when it has started. */
  private static final String STARTED = "Metrics:";

  private final int port = FreePorts.next();
  private final ChildProcess process;

  /** Starts the server, and waits until it accepts requests. */
  DevServer(Path directory) throws IOException, InterruptedException, UnavailableException {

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
            "synchronous=FULL",
            "--dynamic-config-value",
            "frontend.enableServerVersionCheck=false");
    process = ChildProcess.start("temporal", directory, builder);
    process.awaitOutput(STARTED);
  }

  private static Path program() throws UnavailableException {
    String configured = System.getProperty(Trial.TEMPORAL_PROPERTY);
    if (configured != null) {
      return Path.of(configured);
    }
    return Trial.findProgram("temporal", Trial.searchPath())
        .orElseThrow(() ->
            new UnavailableException(
                "temporal is not on the PATH. Install the Temporal CLI (micromamba create -p DIR -c conda-forge"
                    + " temporalio-cli), and add it to the PATH or pass --temporal DIR/bin/temporal"));
  }

  /** Returns the {@code host:port} of the gRPC frontend. */
  String address() {
    return HOST + ":" + port;
  }

  @Override
  public void close() {
    process.closeGracefully();
  }
}
