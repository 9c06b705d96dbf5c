package io.raftoral.cli.process;

import com.sun.management.GarbageCollectionNotificationInfo;
import com.zaxxer.hikari.HikariDataSource;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.raftoral.workflow.EffectBody;
import io.raftoral.workflow.NodeHealth;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.metrics.RaftoralMetrics;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import javax.management.Notification;
import javax.management.NotificationEmitter;
import javax.management.openmbean.CompositeData;

/**
 * A node process of {@link LoadIT}, with no options. It prints a {@link Sample} for each line of
 * its input, and closes the node when that ends.
 */
final class LoadNode {
  /** The line that repairs the step of {@link #FAILING}. */
  static final String REPAIR = "repair";

  private static final int CONNECTIONS = 8;
  private static final long QUERY_MS = 24;
  private static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private static final HikariDataSource POOL = new HikariDataSource();
  private static final AtomicLong SUCCESSES = new AtomicLong();
  private static final AtomicLong INTERRUPTS = new AtomicLong();
  private static final AtomicLong FULL_COLLECTIONS = new AtomicLong();
  private static final AtomicLong LONGEST_PAUSE_MS = new AtomicLong();
  private static volatile boolean isRepaired;

  static final WorkflowType<String, String> UNRELATED =
      WorkflowType.of(
          "unrelated",
          1,
          String.class,
          String.class,
          (context, input) -> step(context, "echo", _ -> input));

  static final WorkflowType<String, String> FAILING =
      WorkflowType.of(
          "failing",
          1,
          String.class,
          String.class,
          (context, _) ->
              step(
                  context,
                  "charge",
                  _ -> {
                    if (!isRepaired) {
                      throw new IOException("the provider is down");
                    }
                    SUCCESSES.incrementAndGet();
                    return "done";
                  }));

  /** Calls the URL in its input. */
  static final WorkflowType<String, String> ORDER =
      WorkflowType.of(
          "order",
          1,
          String.class,
          String.class,
          (context, url) -> step(context, "charge", _ -> post(url, 0)));

  /** Likewise, in a short step and then in one that takes a second. */
  static final WorkflowType<String, String> MAILING =
      WorkflowType.of(
          "mailing",
          1,
          String.class,
          String.class,
          (context, url) -> {
            var _ = step(context, "reserve", _ -> post(url + "/reserve", 20));
            return step(context, "mail", _ -> post(url + "/mail", 1_000));
          });

  /** Bills a number of accounts in parallel, and returns how many bills the database has. */
  static final WorkflowType<Integer, String> BILLING =
      WorkflowType.of(
          "billing",
          1,
          Integer.class,
          String.class,
          (context, accounts) -> {
            var _ =
                context.all(
                    IntStream.range(0, accounts).boxed().toList(),
                    account -> step(context, "bill", _ -> bill(account)));
            return step(context, "count", _ -> countBills());
          });

  /** A node's state. A full collection means that the heap was too full for a concurrent one. */
  record Sample(
      long term,
      boolean isCaughtUp,
      long chargedBytes,
      long budgetBytes,
      long fullCollections,
      long longestPauseMs,
      long successes,
      long interrupts) {
    static Sample parse(String line) {
      long[] values = Arrays.stream(line.split(" ")).mapToLong(Long::parseLong).toArray();
      return new Sample(
          values[0],
          values[1] == 1,
          values[2],
          values[3],
          values[4],
          values[5],
          values[6],
          values[7]);
    }
  }

  private LoadNode() {}

  private static String step(WorkflowContext context, String name, EffectBody<String> body) {
    return context.sideEffect(name, String.class, body).withTimeout(Duration.ofSeconds(10)).call();
  }

  private static String post(String url, long thenMs) throws IOException, InterruptedException {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create(url)).POST(HttpRequest.BodyPublishers.noBody()).build();
    var _ = HTTP.send(request, HttpResponse.BodyHandlers.discarding());
    Thread.sleep(thenMs);
    return "done";
  }

  private static String bill(int account) throws SQLException, InterruptedException {
    try (Connection connection = POOL.getConnection();
        PreparedStatement insert = connection.prepareStatement("insert into bills values (?)")) {
      Thread.sleep(QUERY_MS);
      insert.setInt(1, account);
      insert.executeUpdate();
      return "";
    } catch (SQLException | InterruptedException e) {
      INTERRUPTS.incrementAndGet();
      throw e;
    }
  }

  private static String countBills() throws SQLException {
    try (Connection connection = POOL.getConnection();
        Statement query = connection.createStatement();
        var rows = query.executeQuery("select count(*) from bills")) {
      return rows.next() ? rows.getString(1) : "";
    }
  }

  /** Arguments: name, address, peers, directory, whether every node owns workflows. */
  public static void main(String[] args) throws IOException, SQLException {
    PrintStream samples = System.out;
    System.setOut(System.err);
    for (GarbageCollectorMXBean collector : ManagementFactory.getGarbageCollectorMXBeans()) {
      ((NotificationEmitter) collector)
          .addNotificationListener((event, _) -> onCollection(event), null, null);
    }
    POOL.setJdbcUrl("jdbc:h2:mem:bills");
    POOL.setMaximumPoolSize(CONNECTIONS);
    try (Connection connection = POOL.getConnection();
        Statement create = connection.createStatement()) {
      create.execute("create table bills (account int)");
    }
    try (RaftoralNode node =
            Raftoral.node(args[0])
                .listen(args[1])
                .peers(args[2])
                .dataDir(Path.of(args[3]))
                .owners(Boolean.parseBoolean(args[4]) ? Owners.EVERY_NODE : Owners.LEADER)
                .register(UNRELATED)
                .register(FAILING)
                .register(ORDER)
                .register(MAILING)
                .register(BILLING)
                .start();
        BufferedReader input =
            new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))) {
      MeterRegistry meters = new SimpleMeterRegistry();
      new RaftoralMetrics(node).bindTo(meters);
      for (String line = input.readLine(); line != null; line = input.readLine()) {
        isRepaired |= line.equals(REPAIR);
        NodeHealth health = node.health();
        samples.printf(
            "%d %d %d %d %d %d %d %d%n",
            health.term(),
            health.caughtUp() && !health.gated() ? 1 : 0,
            (long) meters.get("raftoral.engine.memory.used").gauge().value(),
            (long) meters.get("raftoral.engine.memory.limit").gauge().value(),
            FULL_COLLECTIONS.get(),
            LONGEST_PAUSE_MS.get(),
            SUCCESSES.get(),
            INTERRUPTS.get());
        samples.flush();
      }
    }
  }

  private static void onCollection(Notification event) {
    var collection = GarbageCollectionNotificationInfo.from((CompositeData) event.getUserData());
    FULL_COLLECTIONS.addAndGet(collection.getGcName().equals("G1 Old Generation") ? 1 : 0);
    LONGEST_PAUSE_MS.accumulateAndGet(collection.getGcInfo().getDuration(), Math::max);
  }
}
