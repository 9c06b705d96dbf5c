package io.raftoral.s3;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftoral.transport.testing.DatabaseServer;
import io.raftoral.workflow.Backup;
import io.raftoral.workflow.HistoryExporter;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.ObjectStore;
import io.raftoral.workflow.PayloadStore;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.WorkflowHandle;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.export.JdbcExporter;
import io.raftoral.workflow.internal.client.ProtocolClient;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.postgresql.ds.PGSimpleDataSource;

/** The PostgreSQL export under locks, timeouts, minimal grants, restarts and restores. */
@Timeout(300)
class ExportOperationsIT {
  private static final Duration MAX_WAIT = Duration.ofMinutes(1);
  @AutoClose private static final DatabaseServer POSTGRES = DatabaseServer.postgres();
  private final ExportDatabase database = new ExportDatabase(POSTGRES.url());
  private final PGSimpleDataSource source = new PGSimpleDataSource();
  private final AtomicBoolean declined = new AtomicBoolean();
  private final WorkflowType<String, String> order =
      WorkflowType.of(
          "Checkout",
          1,
          String.class,
          String.class,
          (context, input) -> {
            if (context
                .<Boolean>sideEffect("charge", Boolean.class, _ -> declined.get())
                .withTimeout(Duration.ofMinutes(1))
                .call()) {
              throw new IllegalStateException("declined");
            }
            return input.equals("wait") ? context.receive("go", String.class) : input;
          });
  @TempDir private Path directory;

  /** Returns the manual's SQL statement that begins with these words. */
  private static String manual(String start) throws IOException {
    Path docs = Path.of(System.getProperty("raftoral.root"), "docs");
    String page =
        Files.readString(docs.resolve("large-values.md"))
            + Files.readString(docs.resolveSibling("UPGRADING.md"));
    int from = page.indexOf("\n" + start);
    return page.substring(from, page.indexOf(';', from));
  }

  @BeforeEach
  void createTable() throws Exception {
    database.query(
        "DROP TABLE IF EXISTS raftoral_runs; DROP ROLE IF EXISTS raftoral; CREATE USER raftoral");
    try (InputStream schema = JdbcExporter.class.getResourceAsStream("postgresql.sql")) {
      database.query(new String(schema.readAllBytes(), UTF_8));
    }
    database.query(manual("GRANT"));
    source.setUrl(POSTGRES.url());
    source.setUser("raftoral");
  }

  private NodeBuilder node(String data, HistoryExporter exporter) {
    return Raftoral.node("n1")
        .listen("127.0.0.1:0")
        .peers("n1=127.0.0.1:0")
        .dataDir(directory.resolve(data))
        .clientTimeout(MAX_WAIT)
        .register(order)
        .exporter("jdbc", exporter);
  }

  @Test
  void theManualCountsAnOrderOnceAfterARestartOrARestore() throws Exception {
    Path file = directory.resolve("backup");
    try (RaftoralNode node = node("old", JdbcExporter.of(source)).start()) {
      RaftoralClient client = node.client();
      declined.set(true);
      assertThatThrownBy(client.start(order, "restarted", "")::result)
          .hasMessageContaining("declined");
      declined.set(false);
      client.restart("restarted", 0);
      WorkflowHandle<String> open = client.start(order, "restored", "wait");
      database.awaitRuns(2);
      client.backup(file, false);
      open.signal("go", "first");
      database.awaitRuns(3);
    }
    NodeBuilder restored = node("new", JdbcExporter.of(source));
    Backup backup = restored.restoreId("test").restore(file);
    try (RaftoralNode node = restored.start()) {
      node.client().recovery().resumeExcept(List.of());
      node.client().handle("restored", String.class).signal("go", "second");
      database.awaitRuns(4);
      assertThat(
              ((ProtocolClient) node.client())
                  .exported("restored", 0)
                  .describe("restored")
                  .result())
          .contains("second");
    }
    assertThat(
            database.query(
                "SELECT run, previous_run, restored_from FROM raftoral_runs ORDER BY ended_at"))
        .containsExactly(
            "1|null|null", "2|1|null", "3|null|null", "3|null|" + backup.id() + "-held/test");
    assertThat(
            database.query(
                "SELECT sum(orders), sum(failed) FROM (" + manual("SELECT ended_at") + ") days"))
        .containsExactly("2|0");
  }

  @Test
  void runsWaitUntilTheTableHasAllItsColumns() throws Exception {
    database.query("ALTER TABLE raftoral_runs DROP previous_run, DROP restored_from");
    try (RaftoralNode node = node("n1", JdbcExporter.of(source)).start()) {
      node.client().start(order, "o", "");
      database.query(manual("ALTER TABLE"));
      database.awaitRuns(1);
      node.client().restart("o", 0);
      database.awaitRuns(2);
    }
    assertThat(database.query("SELECT previous_run FROM raftoral_runs ORDER BY run"))
        .containsExactly("null", "1");
  }

  @Test
  void timeoutsBehindCreateIndexLeaveNoSessions() throws Exception {
    source.setSocketTimeout(1);
    AtomicInteger attempts = new AtomicInteger();
    try (Connection admin = DriverManager.getConnection(POSTGRES.url(), "postgres", "");
        RaftoralNode node =
            node(
                    "n1",
                    runs -> {
                      attempts.incrementAndGet();
                      JdbcExporter.of(source).export(runs);
                    })
                .start()) {
      admin.setAutoCommit(false);
      admin.createStatement().execute("CREATE INDEX ON raftoral_runs (type)");
      node.client().start(order, "o", "");
      await().atMost(MAX_WAIT).until(() -> attempts.get() > 3);
      await()
          .atMost(MAX_WAIT)
          .until(() ->
              database
                  .query("SELECT pid FROM pg_stat_activity WHERE usename = 'raftoral'")
                  .isEmpty());
      admin.commit();
      database.awaitRuns(1);
    }
  }

  @Test
  void noTransactionIsOpenWhileAValueIsDownloaded(@TempDir Path objects) throws Exception {
    List<String> openTransactions = new CopyOnWriteArrayList<>();
    ObjectStore watched =
        (ObjectStore)
            Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {ObjectStore.class},
                (_, method, arguments) -> {
                  if (Thread.currentThread().getName().contains("-export-")) {
                    openTransactions.addAll(
                        database.query(
                            "SELECT count(xact_start) FROM pg_stat_activity WHERE usename = 'raftoral'"));
                  }
                  return method.invoke(ObjectStore.directory(objects), arguments);
                });
    try (RaftoralNode node =
        node("n1", JdbcExporter.of(source)).payloadStore(PayloadStore.of(watched)).start()) {
      for (int bytes : List.of(10, 1_200_000, 2_500_000)) {
        node.client().start(order, "o" + bytes, "x".repeat(bytes));
      }
      database.awaitRuns(3);
    }
    assertThat(openTransactions).isNotEmpty().containsOnly("0");
  }

  @Test
  void chromiumShowsTheTimelineOfAnExpiredRunWithoutActions() throws Exception {
    try (RaftoralNode node =
        node("n1", JdbcExporter.of(source))
            .retention(Duration.ofSeconds(1))
            .console("127.0.0.1:0")
            .start()) {
      node.client().start(order, "order-42", "");
      await().atMost(MAX_WAIT).until(() -> node.client().list(RunFilter.ALL).runs().isEmpty());
      String console = node.client().clusterStatus(false).nodes().getFirst().console();
      Path page = directory.resolve("page.html");
      ProcessBuilder chromium =
          new ProcessBuilder(
                  "chromium",
                  "--headless",
                  "--no-sandbox",
                  "--disable-gpu",
                  "--no-first-run",
                  "--no-proxy-server",
                  "--disable-background-networking",
                  "--disable-component-update",
                  "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
                  "--user-data-dir=" + directory.resolve("profile"),
                  "--virtual-time-budget=60000",
                  "--timeout=10000",
                  "--dump-dom",
                  "--screenshot=" + Path.of("target", "exported-run.png").toAbsolutePath(),
                  console + "/#/run/order-42")
              .redirectOutput(page.toFile())
              .redirectError(ProcessBuilder.Redirect.DISCARD);
      await()
          .atMost(MAX_WAIT)
          .untilAsserted(() -> {
            Process browser = chromium.start();
            try {
              assertThat(browser.waitFor()).isZero();
            } finally {
              browser.destroy();
            }
            assertThat(page).content(UTF_8).contains("read from the export", "charge");
          });
      assertThat(page).content(UTF_8).doesNotContain("Restart", "Delete");
    }
  }
}
