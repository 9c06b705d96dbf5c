package io.raftoral.transactions;

import com.zaxxer.hikari.HikariDataSource;
import io.raftoral.transport.testing.DatabaseServer;
import io.raftoral.transport.testing.FreePorts;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunSummary;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Runs a shop on PostgreSQL and three nodes under faults, and then checks the database's
 * consistency. A node is killed every five seconds if there was progress, all database connections
 * are cut every seven, and the database is killed and restarted every twenty.
 */
final class ShopStorm implements AutoCloseable {
  private static final int NODES = 3;
  private static final int KILL_INTERVAL_SECONDS = 5;
  private static final int DISCONNECT_INTERVAL_SECONDS = 7;
  private static final int RESTART_INTERVAL_SECONDS = 20;
  private static final int CUSTOMERS = 8;

  /**
   * Totals from the database and the cluster after all orders have finished.
   *
   * @param twice the number of duplicate payments and parcels
   * @param wanted the expected value of the two sums below, in cents: each order counts once for
   *     its payment and once for its parcel
   * @param tills the sum of the running-total rows, which payments and parcels update
   * @param receipts the sum of the workflows' results
   */
  record Books(
      long orders,
      long payments,
      long parcels,
      long twice,
      long wanted,
      long tills,
      long receipts,
      long workflows,
      long failedStarts) {}

  /** The number of injected faults of each kind. */
  record FaultCounts(int nodesKilled, int connectionsCut, int databaseKilled) {}

  private final int orders;
  private final Path directory;
  private final DatabaseServer server = DatabaseServer.postgres();
  private final HikariDataSource pool = Pools.of(server, CUSTOMERS + 4);
  private final Transactions transactions = Transactions.of(pool);
  private final List<String> addresses =
      Stream.generate(() -> "127.0.0.1:" + FreePorts.next()).limit(NODES).toList();
  private final Process[] nodes = new Process[NODES];
  private final AtomicInteger storedOrders = new AtomicInteger();

  private ShopStorm(int orders) throws IOException {
    this.orders = orders;
    directory = Files.createTempDirectory("raftoral-shop-");
  }

  public static void main(String[] arguments) throws Exception {
    long startedNanos = System.nanoTime();
    Books totals =
        run(arguments.length == 0 ? 10_000 : Integer.parseInt(arguments[0]), System.out::println);
    System.out.println(
        totals + " after " + (System.nanoTime() - startedNanos) / 1_000_000_000 + " s");
    System.exit(0);
  }

  /** Receives progress messages. */
  interface ProgressLog {
    void report(String line);
  }

  static Books run(int orders, ProgressLog progressLog) throws Exception {
    try (ShopStorm storm = new ShopStorm(orders);
        ExecutorService customers = Executors.newFixedThreadPool(CUSTOMERS)) {
      storm.open();
      for (int i = 0; i < CUSTOMERS; i++) {
        int first = i;
        customers.execute(() ->
            IntStream.range(0, orders)
                .filter(number -> number % CUSTOMERS == first)
                .forEach(storm::order));
      }
      progressLog.report(storm.injectFaults(progressLog).toString());
      return storm.readTotals();
    }
  }

  private void open() throws IOException {
    transactions.createTables();
    Database database = new Database(pool);
    database.execute(
        "CREATE TABLE orders (number int PRIMARY KEY, cents int)",
        "CREATE TABLE payments (number int, cents int)",
        "CREATE TABLE parcels (number int, cents int)",
        "CREATE TABLE tills (id int PRIMARY KEY, cents bigint)",
        "INSERT INTO tills SELECT id, 0 FROM generate_series(0, "
            + (ShopNode.TILLS - 1)
            + ") AS id");
    for (int i = 0; i < NODES; i++) {
      startNode(i);
    }
  }

  private void startNode(int index) throws IOException {
    String peers =
        IntStream.range(0, NODES)
            .mapToObj(i -> "n" + i + "=" + addresses.get(i))
            .collect(Collectors.joining(","));
    nodes[index] =
        new ProcessBuilder(
                ProcessHandle.current().info().command().orElse("java"),
                "-Xmx256m",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "--enable-native-access=ALL-UNNAMED",
                "--sun-misc-unsafe-memory-access=allow",
                "-cp",
                System.getProperty(
                    "surefire.test.class.path", System.getProperty("java.class.path")),
                ShopNode.class.getName(),
                "n" + index,
                addresses.get(index),
                peers,
                directory.resolve("n" + index).toString(),
                server.url(),
                server.user())
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(log(index)))
            .start();
  }

  private File log(int index) {
    return directory.resolve("n" + index + ".log").toFile();
  }

  /** Stores an order and starts its workflow in one transaction, retrying until it succeeds. */
  private void order(int number) {
    while (true) {
      try {
        transactions.<@Nullable Void, RuntimeException>inTransaction(
            connection -> store(connection, number));
        storedOrders.incrementAndGet();
        return;
      } catch (RuntimeException failure) {
        if (!SqlFailures.isTransient(failure)) {
          throw failure;
        }
      }
    }
  }

  private @Nullable Void store(Connection connection, int number) throws SQLException {
    if (Database.read(connection, "SELECT count(*) FROM orders WHERE number = " + number) == 0) {
      int cents = 100 + number % 900;
      ShopNode.update(
          connection, "INSERT INTO orders (number, cents) VALUES (?, ?)", number, cents);
      transactions.start(
          ShopNode.checkout(null), "order-" + number, new ShopNode.Order(number, cents));
    }
    return null;
  }

  /** Injects faults until all orders have finished. */
  private FaultCounts injectFaults(ProgressLog progressLog)
      throws IOException, InterruptedException {
    int killed = 0;
    int cut = 0;
    int restarted = 0;
    int lastKill = 0;
    long doneAtLastKill = 0;
    for (int second = 1; !isFinished(); second++) {
      Thread.sleep(1_000);
      // Require progress between kills. On a busy machine, nodes could otherwise restart too slowly
      // to form a quorum.
      if (second - lastKill >= KILL_INTERVAL_SECONDS
          && count("payments") + count("parcels") > doneAtLastKill) {
        int victim = killed++ % NODES;
        nodes[victim].destroyForcibly().waitFor();
        startNode(victim);
        lastKill = second;
        doneAtLastKill = count("payments") + count("parcels");
      }
      if (second % DISCONNECT_INTERVAL_SECONDS == 0) {
        cut += terminateAllConnections();
      }
      if (second % RESTART_INTERVAL_SECONDS == 0) {
        restarted++;
        server.kill();
        server.start();
        progressLog.report(
            second
                + " s: "
                + storedOrders
                + " orders taken, "
                + count("payments")
                + " paid, "
                + count("parcels")
                + " sent");
      }
    }
    return new FaultCounts(killed, cut, restarted);
  }

  private int terminateAllConnections() {
    try (Connection connection = pool.getConnection();
        Statement statement = connection.createStatement();
        var each =
            statement.executeQuery(
                "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE pid <> pg_backend_pid() AND backend_type = 'client backend'")) {
      int cut = 0;
      while (each.next()) {
        cut++;
      }
      return cut;
    } catch (SQLException unavailable) {
      return 0;
    }
  }

  private long count(String table) {
    return queryWithRetries("SELECT count(*) FROM " + table);
  }

  private long queryWithRetries(String query) {
    while (true) {
      try (Connection connection = pool.getConnection()) {
        return Database.read(connection, query);
      } catch (SQLException failed) {
        if (!SqlFailures.isTransient(failed)) {
          throw new AssertionError(failed);
        }
      }
    }
  }

  private boolean isFinished() {
    return count("parcels") >= orders && count("raftoral_starts") == 0;
  }

  private Books readTotals() throws InterruptedException, ExecutionException {
    try (RaftoralClient client = RaftoralClient.connect(addresses, Duration.ofMinutes(2));
        ExecutorService readers = Executors.newFixedThreadPool(16)) {
      List<Future<Integer>> results = new ArrayList<>();
      for (int number = 0; number < orders; number++) {
        String id = "order-" + number;
        results.add(readers.submit(() -> client.handle(id, Integer.class).result()));
      }
      long receipts = 0;
      for (Future<Integer> each : results) {
        receipts += each.get();
      }
      List<RunSummary> runs =
          client.stream(RunFilter.ALL).filter(run -> run.status() == RunStatus.COMPLETED).toList();
      return new Books(
          count("orders"),
          count("payments"),
          count("parcels"),
          queryWithRetries("SELECT 2 * count(*) FROM payments")
              - queryWithRetries("SELECT count(DISTINCT number) FROM payments")
              - queryWithRetries("SELECT count(DISTINCT number) FROM parcels"),
          queryWithRetries("SELECT 2 * sum(cents) FROM orders"),
          queryWithRetries("SELECT sum(cents) FROM tills"),
          receipts,
          runs.size(),
          transactions.failedStarts().size());
    }
  }

  @Override
  public void close() throws IOException {
    for (@Nullable Process each : nodes) {
      if (each != null) {
        each.destroyForcibly();
        each.onExit().join();
      }
    }
    pool.close();
    server.close();
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path each : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.deleteIfExists(each);
      }
    }
  }
}
