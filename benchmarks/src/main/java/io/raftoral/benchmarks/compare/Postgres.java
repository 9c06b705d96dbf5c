package io.raftoral.benchmarks.compare;

import io.raftoral.benchmarks.compare.Contender.UnavailableException;
import io.raftoral.benchmarks.load.Await;
import io.raftoral.benchmarks.load.FreePorts;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** A PostgreSQL server with an empty database, for one run: the same for all that need one. */
public final class Postgres implements AutoCloseable {
  /** Who may do everything; local connections are trusted, whatever password they come with. */
  public static final String USER = "postgres";

  /** How many connections the pool of an application has. */
  public static final int POOL_SIZE = 20;

  /** Debian keeps the server's programs off the path, in a directory for each version. */
  private static final Path DEBIAN = Path.of("/usr/lib/postgresql");

  private static final int NOBODY = 65_534;
  private static final int STOP_SECONDS = 10;

  private final Process server;
  private final String url;

  private Postgres(Process server, String url) {
    this.server = server;
    this.url = url;
  }

  /**
   * Starts a server whose data are in an empty directory.
   *
   * @param durable whether each commit is synced before it is answered
   */
  public static Postgres start(Path directory, boolean durable)
      throws IOException, InterruptedException, UnavailableException {
    List<String> as = new ArrayList<>();
    if ("root".equals(System.getProperty("user.name"))) {
      // The server refuses to run as root.
      Files.setAttribute(directory, "unix:uid", NOBODY);
      as.addAll(List.of("setpriv", "--reuid=" + NOBODY, "--regid=" + NOBODY, "--clear-groups"));
    }
    Path data = directory.resolve("data");
    File log = directory.resolve("log").toFile();
    Process creation =
        launch(
            as,
            log,
            program("initdb"),
            "-D",
            data.toString(),
            "-U",
            USER,
            "-A",
            "trust",
            "-E",
            "UTF8");
    if (creation.waitFor() != 0) {
      throw new IllegalStateException("initdb has failed: " + Files.readString(log.toPath()));
    }
    int port = FreePorts.next();
    Process server =
        launch(
            as,
            log,
            program("postgres"),
            "-D",
            data.toString(),
            "-p",
            String.valueOf(port),
            "-c",
            "listen_addresses=127.0.0.1",
            "-c",
            "unix_socket_directories=",
            "-c",
            "max_connections=200",
            "-c",
            "shared_buffers=256MB",
            "-c",
            "max_wal_size=4GB",
            "-c",
            "synchronous_commit=" + (durable ? "on" : "off"));
    Postgres postgres = new Postgres(server, "jdbc:postgresql://127.0.0.1:" + port + "/postgres");
    Await.until("PostgreSQL", postgres::answers);
    return postgres;
  }

  private static Process launch(List<String> as, File log, String... command) throws IOException {
    List<String> all = new ArrayList<>(as);
    all.addAll(List.of(command));
    return new ProcessBuilder(all)
        .redirectErrorStream(true)
        .redirectOutput(ProcessBuilder.Redirect.appendTo(log))
        .start();
  }

  private static String program(String name) throws IOException, UnavailableException {
    List<Path> directories = new ArrayList<>();
    for (String directory : System.getenv("PATH").split(File.pathSeparator, -1)) {
      directories.add(Path.of(directory));
    }
    if (Files.isDirectory(DEBIAN)) {
      try (Stream<Path> versions = Files.list(DEBIAN)) {
        versions.map(version -> version.resolve("bin")).forEach(directories::add);
      }
    }
    return directories.stream()
        .map(directory -> directory.resolve(name))
        .filter(Files::isExecutable)
        .findFirst()
        .orElseThrow(
            () ->
                new UnavailableException(
                    "PostgreSQL's "
                        + name
                        + " was not found on the PATH or under "
                        + DEBIAN
                        + "; install it, on Debian with: apt install postgresql"))
        .toString();
  }

  private boolean answers() {
    if (!server.isAlive()) {
      throw new IllegalStateException("PostgreSQL exited with code " + server.exitValue());
    }
    try (Connection connection = DriverManager.getConnection(url, USER, "")) {
      return connection.isValid(1);
    } catch (SQLException e) {
      return false;
    }
  }

  /** Its address for JDBC. */
  public String url() {
    return url;
  }

  @Override
  public void close() {
    server.destroy();
    try {
      server.waitFor(STOP_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
