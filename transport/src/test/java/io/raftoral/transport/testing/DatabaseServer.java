package io.raftoral.transport.testing;

import static org.junit.jupiter.api.Assumptions.abort;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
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
 * A real database server on a free loopback port, run as an unprivileged user in its own directory.
 * It starts empty, and can be killed and restarted. Tests that need one are skipped if it is not
 * installed; {@code .ci/run} installs it.
 */
public final class DatabaseServer implements AutoCloseable {
  private static final int NOBODY_UID = 65_534;
  private static final Duration MAX_WAIT = Duration.ofSeconds(60);

  /** Debian keeps PostgreSQL's programs off the path, in a directory for each version. */
  private static final Path DEBIAN_POSTGRES_ROOT = Path.of("/usr/lib/postgresql");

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

  public static DatabaseServer postgres() {
    return create((directory, port) -> {
      run(
          directory,
          program("initdb"),
          "-D",
          directory + "/data",
          "-U",
          "postgres",
          "-A",
          "trust",
          "-E",
          "UTF8",
          "-N");
      return new DatabaseServer(
          directory,
          "jdbc:postgresql://127.0.0.1:" + port + "/postgres",
          "postgres",
          List.of(
              program("postgres"),
              "-D",
              directory + "/data",
              "-p",
              String.valueOf(port),
              "-c",
              "listen_addresses=127.0.0.1",
              "-c",
              "unix_socket_directories=",
              "-c",
              "max_connections=200"));
    });
  }

  public static DatabaseServer mariaDb(String... options) {
    return create((directory, port) -> {
      String data = "--datadir=" + directory + "/data";
      run(
          directory,
          program("mariadb-install-db"),
          "--no-defaults",
          data,
          "--auth-root-authentication-method=normal");
      return new DatabaseServer(
          directory,
          shopUrl("mariadb", port),
          "root",
          Stream.concat(
                  Stream.of(
                      program("mariadbd"),
                      "--no-defaults",
                      data,
                      "--port=" + port,
                      "--bind-address=127.0.0.1",
                      "--socket=" + directory + "/socket",
                      "--innodb-lock-wait-timeout=3600",
                      "--max-connections=200"),
                  Stream.of(options))
              .toList());
    });
  }

  /** MariaDB's driver requires a trusted certificate by default, which these servers lack. */
  private static String shopUrl(String scheme, int port) {
    String url = "jdbc:" + scheme + "://127.0.0.1:" + port + "/shop?createDatabaseIfNotExist=true";
    return scheme.equals("mariadb") ? url + "&sslMode=disable" : url;
  }

  /** MySQL, from the directory in {@code RAFTORAL_MYSQL}: Debian's {@code mysqld} is MariaDB. */
  public static DatabaseServer mySql() {
    return mySql("mariadb");
  }

  /** MySQL through the driver of a URL scheme: "mariadb", or "mysql" for Connector/J. */
  public static DatabaseServer mySql(String scheme, String... options) {
    String home = System.getenv("RAFTORAL_MYSQL");
    if (home == null) {
      return abort("MySQL is not installed: set RAFTORAL_MYSQL to its directory");
    }
    String program = home + "/bin/mysqld";
    return create((directory, port) -> {
      String data = "--datadir=" + directory + "/data";
      run(directory, program, "--no-defaults", "--initialize-insecure", data);
      return new DatabaseServer(
          directory,
          shopUrl(scheme, port),
          "root",
          Stream.concat(
                  Stream.of(
                      program,
                      "--no-defaults",
                      data,
                      "--port=" + port,
                      "--bind-address=127.0.0.1",
                      "--socket=" + directory + "/socket",
                      "--mysqlx=OFF",
                      "--innodb-lock-wait-timeout=3600",
                      "--max-connections=200"),
                  Stream.of(options))
              .toList());
    });
  }

  /**
   * PgBouncer in front of this PostgreSQL server, in transaction mode: consecutive transactions of
   * a client use different sessions.
   */
  public DatabaseServer pgBouncer(int sessions) {
    String program = program("pgbouncer");
    int target = URI.create(url.substring("jdbc:".length())).getPort();
    return create((home, port) -> {
      Path config = home.resolve("pgbouncer.ini");
      try {
        Files.writeString(
            config,
            """
            [databases]
            postgres = host=127.0.0.1 port=%d user=postgres
            [pgbouncer]
            listen_addr = 127.0.0.1
            listen_port = %d
            unix_socket_dir =
            auth_type = any
            pool_mode = transaction
            default_pool_size = %d
            server_round_robin = 1
            ignore_startup_parameters = extra_float_digits
            """
                .formatted(target, port, sessions));
      } catch (IOException failed) {
        throw new UncheckedIOException(failed);
      }
      // PgBouncer before 1.21 does not support named prepared statements in transaction mode.
      return new DatabaseServer(
          home,
          "jdbc:postgresql://127.0.0.1:" + port + "/postgres?prepareThreshold=0",
          user,
          List.of(program, config.toString()));
    });
  }

  private static DatabaseServer create(BiFunction<Path, Integer, DatabaseServer> server) {
    try {
      Path directory = Files.createTempDirectory("raftoral-database-");
      if (isRoot()) {
        Files.setAttribute(directory, "unix:uid", NOBODY_UID);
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
    List<Path> searchPath = new ArrayList<>(List.of(Path.of("/usr/sbin")));
    for (String each : System.getenv("PATH").split(File.pathSeparator, -1)) {
      searchPath.add(Path.of(each));
    }
    if (Files.isDirectory(DEBIAN_POSTGRES_ROOT)) {
      try (Stream<Path> versions = Files.list(DEBIAN_POSTGRES_ROOT)) {
        versions.forEach(version -> searchPath.addFirst(version.resolve("bin")));
      } catch (IOException failed) {
        throw new UncheckedIOException(failed);
      }
    }
    return searchPath.stream()
        .map(binDirectory -> binDirectory.resolve(name))
        .filter(Files::isExecutable)
        .findFirst()
        .map(Path::toString)
        .orElseGet(() -> abort(name + " is not installed"));
  }

  private static void run(Path directory, String... command) {
    try {
      if (launch(directory, List.of(command)).waitFor() != 0) {
        throw new AssertionError(
            command[0] + " has failed: " + Files.readString(directory.resolve("log")));
      }
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    } catch (InterruptedException stopped) {
      throw new AssertionError(stopped);
    }
  }

  private static Process launch(Path directory, List<String> command) throws IOException {
    List<String> commandLine = new ArrayList<>();
    if (isRoot()) {
      // Database servers refuse to run as root.
      commandLine.addAll(
          List.of("setpriv", "--reuid=" + NOBODY_UID, "--regid=" + NOBODY_UID, "--clear-groups"));
    }
    commandLine.addAll(command);
    return new ProcessBuilder(commandLine)
        .directory(directory.toFile())
        .redirectErrorStream(true)
        .redirectOutput(ProcessBuilder.Redirect.appendTo(directory.resolve("log").toFile()))
        .start();
  }

  /** Starts the server without waiting for it. */
  public void launch() {
    try {
      process = launch(directory, command);
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }

  /** Starts the server, and waits until it answers. */
  public void start() {
    launch();
    Process started = Objects.requireNonNull(process);
    Awaitility.await()
        .atMost(MAX_WAIT)
        .until(() -> {
          if (!started.isAlive()) {
            throw new AssertionError(
                "the server has ended: " + Files.readString(directory.resolve("log")));
          }
          return acceptsConnections();
        });
  }

  private boolean acceptsConnections() {
    try (Connection connection = DriverManager.getConnection(url, user, "")) {
      return connection.isValid(1);
    } catch (SQLException notYet) {
      return false;
    }
  }

  /** Kills the server as a power failure would, with all of its connections. */
  public void kill() {
    Process running = process;
    if (running != null) {
      // PostgreSQL has a process for each connection, which would hold the shared memory. Kill the
      // parent process first, or it would replace the killed children.
      List<ProcessHandle> children = running.descendants().toList();
      running.destroyForcibly();
      children.forEach(ProcessHandle::destroyForcibly);
      Awaitility.await().atMost(MAX_WAIT).until(() -> !running.isAlive());
    }
  }

  public String url() {
    return url;
  }

  public String user() {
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
