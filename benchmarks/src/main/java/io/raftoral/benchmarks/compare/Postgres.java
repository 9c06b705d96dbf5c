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
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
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
  private static final boolean ROOT = "root".equals(System.getProperty("user.name"));

  private final ChildProcess server;
  private final String url;

  private Postgres(ChildProcess server, String url) {
    this.server = server;
    this.url = url;
  }

  /** Starts a server with an empty database and synchronous commits. */
  public static Postgres start(Path directory)
      throws IOException, InterruptedException, UnavailableException {
    Path data = directory.resolve("data");
    initialize(data);
    int port = FreePorts.next();
    List<String> command =
        serverCommand(data, "port=" + port, "listen_addresses=127.0.0.1", "synchronous_commit=on");
    return launch(directory, "127.0.0.1:" + port, command);
  }

  /** Creates an empty database in the new directory {@code data}. */
  public static void initialize(Path data)
      throws IOException, InterruptedException, UnavailableException {
    Path directory = data.resolve("..").normalize();
    if (ROOT) {
      Files.setAttribute(directory, "unix:uid", NOBODY);
    }
    ChildProcess.run(
        directory,
        Duration.ofMinutes(2),
        command("initdb", "-D", "" + data, "-U", USER, "-A", "trust", "-E", "UTF8"));
  }

  /** Returns a server's command, with the common settings and the given ones. */
  public static List<String> serverCommand(Path data, String... settings)
      throws IOException, UnavailableException {
    List<String> command = command("postgres", "-D", "" + data);
    Stream<String> common =
        Stream.of(
            "unix_socket_directories=",
            "max_connections=200",
            "shared_buffers=256MB",
            "max_wal_size=4GB");
    Stream.concat(common, Stream.of(settings))
        .forEach(setting -> command.addAll(List.of("-c", setting)));
    return command;
  }

  /** Runs a server's command, and waits until {@code address} accepts connections. */
  public static Postgres launch(Path directory, String address, List<String> command)
      throws IOException {
    ChildProcess server = ChildProcess.start("postgres", directory, new ProcessBuilder(command));
    Postgres postgres = new Postgres(server, "jdbc:postgresql://" + address + "/postgres");
    Await.until("PostgreSQL", postgres::acceptsConnections);
    return postgres;
  }

  private static List<String> command(String name, String... arguments)
      throws IOException, UnavailableException {
    List<String> command = new ArrayList<>();
    if (ROOT) {
      // The server refuses to run as root.
      command.addAll(
          List.of("setpriv", "--reuid=" + NOBODY, "--regid=" + NOBODY, "--clear-groups"));
    }
    command.add(program(name));
    command.addAll(List.of(arguments));
    return command;
  }

  private static String program(String name) throws IOException, UnavailableException {
    List<Path> directories = new ArrayList<>(Trial.searchPath().toList());
    if (Files.isDirectory(DEBIAN)) {
      try (Stream<Path> versions = Files.list(DEBIAN)) {
        versions.map(version -> version.resolve("bin")).forEach(directories::add);
      }
    }
    return Trial.findProgram(name, directories.stream())
        .orElseThrow(() ->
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

  /** Returns the single value that a query selects. */
  public String query(String sql) {
    try (Connection connection = DriverManager.getConnection(url, USER, "");
        Statement statement = connection.createStatement();
        ResultSet rows = statement.executeQuery(sql)) {
      rows.next();
      return rows.getString(1);
    } catch (SQLException e) {
      throw server.failure("failed to execute " + sql + ": " + e);
    }
  }

  /** Kills all processes of the server. */
  public void kill() throws IOException, InterruptedException {
    // Otherwise, the server could restart the children that die before it.
    server.freeze(true);
    server.close();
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
