package io.raftoral.benchmarks.compare;

import io.raftoral.benchmarks.compare.Trial.UnavailableException;
import io.raftoral.benchmarks.load.Await;
import io.raftoral.benchmarks.load.ChildProcess;
import io.raftoral.benchmarks.load.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** A temporary PostgreSQL server, configured identically for every system that needs one. */
public final class Postgres implements AutoCloseable {
  /** The superuser. Local connections are trusted, so the password is ignored. */
  public static final String USER = "postgres";

  /** How many connections the pool of an application has. */
  public static final int POOL_SIZE = 20;

  /** Debian keeps the server's programs off the path, in a directory for each version. */
  private static final Path DEBIAN = Path.of("/usr/lib/postgresql");

  private static final int NOBODY = 65_534;

  private final ChildProcess server;
  private final String url;

  private Postgres(ChildProcess server, String url) {
    this.server = server;
    this.url = url;
  }

  /** Starts a server with an empty database. {@code durable} enables synchronous commits. */
  public static Postgres start(Path directory, boolean durable)
      throws IOException, InterruptedException, UnavailableException {
    List<String> runAs = new ArrayList<>();
    if ("root".equals(System.getProperty("user.name"))) {
      // The server refuses to run as root.
      Files.setAttribute(directory, "unix:uid", NOBODY);
      runAs.addAll(List.of("setpriv", "--reuid=" + NOBODY, "--regid=" + NOBODY, "--clear-groups"));
    }
    String data = directory.resolve("data").toString();
    List<String> init = new ArrayList<>(runAs);
    init.addAll(List.of(program("initdb"), "-D", data, "-U", USER, "-A", "trust", "-E", "UTF8"));
    ChildProcess.run(directory, Duration.ofMinutes(2), init);
    int port = FreePorts.next();
    List<String> command = new ArrayList<>(runAs);
    command.addAll(List.of(program("postgres"), "-D", data, "-p", String.valueOf(port)));
    Stream.of(
            "listen_addresses=127.0.0.1",
            "unix_socket_directories=",
            "max_connections=200",
            "shared_buffers=256MB",
            "max_wal_size=4GB",
            "synchronous_commit=" + (durable ? "on" : "off"))
        .forEach(setting -> command.addAll(List.of("-c", setting)));
    ChildProcess server = ChildProcess.start("postgres", directory, new ProcessBuilder(command));
    Postgres postgres = new Postgres(server, "jdbc:postgresql://127.0.0.1:" + port + "/postgres");
    Await.until("PostgreSQL", postgres::acceptsConnections);
    return postgres;
  }

  private static String program(String name) throws IOException, UnavailableException {
    List<Path> directories = new ArrayList<>(Trial.searchPath().toList());
    if (Files.isDirectory(DEBIAN)) {
      try (Stream<Path> versions = Files.list(DEBIAN)) {
        versions.map(version -> version.resolve("bin")).forEach(directories::add);
      }
    }
    return Trial.findProgram(name, directories.stream())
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

  private boolean acceptsConnections() {
    server.requireAlive();
    try (Connection connection = DriverManager.getConnection(url, USER, "")) {
      return connection.isValid(1);
    } catch (SQLException e) {
      return false;
    }
  }

  /** Returns the JDBC URL. */
  public String url() {
    return url;
  }

  @Override
  public void close() {
    server.closeGracefully();
  }
}
