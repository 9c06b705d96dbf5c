package io.raftoral.transactions;

import static org.junit.jupiter.api.Assumptions.abort;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import io.raftoral.transport.testing.FreePorts;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;

/**
 * A real server with an empty database, in a directory of its own on a free port of this machine, as an unprivileged user. It can be
 * killed and started anew. Tests that need one are skipped where its programs are missing; {@code .ci/run} installs them.
 */
final class DatabaseServer implements AutoCloseable {
  private static final int NOBODY = 65_534;
  private static final Duration PATIENCE = Duration.ofSeconds(60);

  /** Debian keeps PostgreSQL's programs off the path, in a directory for each version. */
  private static final Path DEBIAN = Path.of("/usr/lib/postgresql");

  private final Path directory;
  private final String url;
  private final String user;
  private final List<String> command;
  private @Nullable Process process;

  private DatabaseServer(Path directory, String url, String user, List<String> command) {
    this.directory = directory;
    this.url = url;
    this.user = user;
    this.command = command;
    start();
  }

  static DatabaseServer postgres() {
    return create(
        (directory, port) -> {
          run(directory, program("initdb"), "-D", directory + "/data", "-U", "postgres", "-A", "trust", "-E", "UTF8", "-N");
          return new DatabaseServer(
              directory,
              "jdbc:postgresql://127.0.0.1:" + port + "/postgres",
              "postgres",
              List.of(
                  program("postgres"), "-D", directory + "/data", "-p", String.valueOf(port),
                  "-c", "listen_addresses=127.0.0.1",
                  "-c", "unix_socket_directories=",
                  "-c", "max_connections=200"));
        });
  }

  static DatabaseServer mariaDb() {
    return create(
        (directory, port) -> {
          String data = "--datadir=" + directory + "/data";
          run(directory, program("mariadb-install-db"), "--no-defaults", data, "--auth-root-authentication-method=normal");
          return new DatabaseServer(
              directory,
              "jdbc:mariadb://127.0.0.1:" + port + "/shop?createDatabaseIfNotExist=true",
              "root",
              List.of(
                  program("mariadbd"), "--no-defaults", data, "--port=" + port,
                  "--bind-address=127.0.0.1",
                  "--socket=" + directory + "/socket",
                  "--max-connections=200"));
        });
  }

  private static DatabaseServer create(BiFunction<Path, Integer, DatabaseServer> server) {
    try {
      Path directory = Files.createTempDirectory("raftoral-database-");
      if (isRoot()) {
        Files.setAttribute(directory, "unix:uid", NOBODY);
      }
      return server.apply(directory, FreePorts.next());
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }

  private static boolean isRoot() {
    return "root".equals(System.getProperty("user.name"));
  }

  private static String program(String name) {
    List<Path> places = new ArrayList<>(List.of(Path.of("/usr/sbin")));
    for (String each : System.getenv("PATH").split(File.pathSeparator, -1)) {
      places.add(Path.of(each));
    }
    if (Files.isDirectory(DEBIAN)) {
      try (Stream<Path> versions = Files.list(DEBIAN)) {
        versions.forEach(version -> places.addFirst(version.resolve("bin")));
      } catch (IOException failed) {
        throw new UncheckedIOException(failed);
      }
    }
    return places.stream()
        .map(place -> place.resolve(name))
        .filter(Files::isExecutable)
        .findFirst()
        .map(Path::toString)
        .orElseGet(() -> abort(name + " is not installed"));
  }

  private static void run(Path directory, String... command) {
    try {
      if (launch(directory, List.of(command)).waitFor() != 0) {
        throw new AssertionError(command[0] + " has failed: " + Files.readString(directory.resolve("log")));
      }
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    } catch (InterruptedException stopped) {
      throw new AssertionError(stopped);
    }
  }

  private static Process launch(Path directory, List<String> command) throws IOException {
    List<String> all = new ArrayList<>();
    if (isRoot()) {
      // No database server runs as root.
      all.addAll(List.of("setpriv", "--reuid=" + NOBODY, "--regid=" + NOBODY, "--clear-groups"));
    }
    all.addAll(command);
    return new ProcessBuilder(all)
        .directory(directory.toFile())
        .redirectErrorStream(true)
        .redirectOutput(ProcessBuilder.Redirect.appendTo(directory.resolve("log").toFile()))
        .start();
  }

  /** Starts the server, which will answer in a while. */
  void launch() {
    try {
      process = launch(directory, command);
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }

  /** Starts the server, and waits until it answers. */
  void start() {
    launch();
    Process started = Objects.requireNonNull(process);
    Awaitility.await()
        .atMost(PATIENCE)
        .until(
            () -> {
              if (!started.isAlive()) {
                throw new AssertionError("the server has ended: " + Files.readString(directory.resolve("log")));
              }
              return answers();
            });
  }

  private boolean answers() {
    try (Connection connection = DriverManager.getConnection(url, user, "")) {
      return connection.isValid(1);
    } catch (SQLException notYet) {
      return false;
    }
  }

  /** Kills the server as a power failure would, with all of its connections. */
  void kill() {
    Process running = process;
    if (running != null) {
      // PostgreSQL has a process for each connection, which would hold the shared memory.
      // The server goes first, or it would start others in their place.
      List<ProcessHandle> children = running.descendants().toList();
      running.destroyForcibly();
      children.forEach(ProcessHandle::destroyForcibly);
      Awaitility.await().atMost(PATIENCE).until(() -> !running.isAlive());
    }
  }

  /** A pool of connections, which does not wait for long when there are none. */
  HikariDataSource pool(int size) {
    return pool(url, user, size);
  }

  static HikariDataSource pool(String url, String user, int size) {
    HikariConfig config = new HikariConfig();
    config.setJdbcUrl(url);
    config.setUsername(user);
    config.setPassword("");
    config.setMaximumPoolSize(size);
    config.setConnectionTimeout(2_000);
    config.setInitializationFailTimeout(-1);
    return new HikariDataSource(config);
  }

  String url() {
    return url;
  }

  String user() {
    return user;
  }

  @Override
  public void close() {
    kill();
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path each : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.deleteIfExists(each);
      }
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }
}
