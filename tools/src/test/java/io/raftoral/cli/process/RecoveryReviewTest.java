package io.raftoral.cli.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftoral.cli.command.CommandResult;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.internal.client.ProtocolRecovery;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The review of {@link RecoveryDrillIT} in one process, with a fixed lost interval. */
@Timeout(180)
class RecoveryReviewTest {
  private final String url =
      "jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1;LOCK_TIMEOUT=60000";
  @TempDir private Path directory;
  private DrillService service;
  private RaftoralNode node;
  private RaftoralClient client;

  @BeforeEach
  void start() {
    JdbcDataSource database = new JdbcDataSource();
    database.setUrl(url);
    service = new DrillService(database, "");
    service.createTables();
    node = builder("old").start();
    client = node.client();
  }

  @AfterEach
  void stop() {
    node.close();
  }

  @Test
  @Tag("long")
  void everyRowOfTheReviewTableEndsWithAnExactLedger() throws IOException {
    List<String> ids = List.of("undo", "keyed-0", "skip", "it's done");
    try (var _ = service.transactions.dispatch(client)) {
      deposit("untouched", "a");
      ids.forEach(id -> deposit(id, "a"));
      client.backup(directory.resolve("backup"), false);
      ids.forEach(id -> deposit(id, "b"));
    }
    restore();
    ids.subList(0, 3).forEach(id -> enqueue(id, "c"));
    try (var _ = service.transactions.dispatch(client)) {
      until(() -> service.query("SELECT id FROM raftoral_starts").isEmpty());
    }
    Files.writeString(directory.resolve("held.txt"), "added");
    assertThat(reconcile())
        .isEqualTo(reconcile())
        .containsPattern("LOST +database: book = \"b\"  at 2.*/undo/")
        .contains(
            "provider.csv: b,shop-",
            "pending  message(\"c\")",
            "--skip REQUEST-ID skip",
            "--terminate 'it'\\''s done'")
        .doesNotContain("untouched", "provider.csv: a,");
    assertThat(recovery("resolve", "--redo", "undo").err()).contains("all workflows are held");
    String except = "--except=" + directory.resolve("held.txt");
    assertThat(recovery("resume", except, "--dry-run").out().lines())
        .containsExactly(
            "Dry run: nothing was resumed.",
            "open runs that would resume     1",
            "open runs that would stay held  4");
    assertThat(client.recovery().status().allHeld()).isTrue();
    assertThat(recovery("resume", except).err()).contains("No run has the ID \"added\"");

    service.undo("undo", directory.resolve("steps.jsonl"));
    assertThat(recovery("resolve", "--redo", "undo", "keyed-0").err()).isEmpty();
    String processed =
        recovery("messages", "skip")
            .out()
            .lines()
            .findFirst()
            .orElseThrow()
            .replaceFirst(".* ", "");
    assertThat(recovery("resolve", "--skip=typo", "skip").err()).contains("not pending: [typo]");
    assertThat(directory.resolve("report.txt"))
        .content()
        .containsPattern("LOST .*/skip/.*  after request ID " + processed);
    assertThat(recovery("resolve", "--skip", processed, "skip").out().lines())
        .containsExactly(
            "skip: discarded message(\"b\")  request ID " + processed,
            "skip: resumed with new operation keys");
    client.signal("skip", "message", processed, "\"b\"");
    assertThat(recovery("resolve", "--terminate", "it's done", "added").out())
        .contains("done: discarded message(\"b\")", "done: terminated", "stays held");
    for (String id : ids.subList(0, 3)) {
      close(id);
      assertThat(service.ledger().get(id))
          .as(id)
          .containsExactly("a", "b", "c", "paid a", "paid b", "paid c");
    }
    assertThat(service.ledger().get("it's done")).containsExactly("a", "b", "paid a", "paid b");
    assertThat(client.recovery().heldIds()).containsExactly("added");
    assertThatThrownBy(
            () -> ((ProtocolRecovery) client.recovery()).discardMessages("untouched", List.of("1")))
        .hasMessageContaining("may already be running");
  }

  @Test
  @Tag("long")
  void aStepThatWasInFlightIsFoundByTheProvidersRecordsAndCannotBeSkipped() throws IOException {
    // The charge succeeds only after the backup, and the booking never does.
    service.execute("ALTER TABLE provider RENAME TO down");
    service.execute("ALTER TABLE ledger ADD CONSTRAINT closed CHECK (item = '')");
    client.start(service.account, "w", "").signal("message", "a");
    until(() -> client.history("w").anyMatch(entry -> entry.name().equals("charge")));
    client.backup(directory.resolve("backup"), false);
    service.execute("ALTER TABLE down RENAME TO provider");
    until(() -> !service.ledger().isEmpty());
    restore();
    service.execute("ALTER TABLE ledger DROP CONSTRAINT closed");

    assertThat(reconcile()).contains("--redo w").doesNotContain("--skip");
    client.recovery().resumeExcept(List.of());
    List<String> many = IntStream.range(0, 120).mapToObj(i -> "m" + i).toList();
    many.forEach(id -> client.signal("w", "other", id, "1"));
    assertThat(recovery("messages", "w").out().lines())
        .map(line -> line.replaceFirst(".* ", ""))
        .isEqualTo(many);
    service.undo("w", directory.resolve("steps.jsonl"));
    assertThat(recovery("resolve", "--redo", "--ids=" + directory.resolve("held.txt")).err())
        .isEmpty();
    close("w");
    assertThat(service.ledger().get("w")).containsExactly("a", "paid a");
  }

  @Test
  void aLostRetryIsReportedAndRedoneWithANewKey() throws IOException {
    service.execute("ALTER TABLE provider RENAME TO down");
    for (String id : List.of("before", "lost", "never", "twice")) {
      assertThatThrownBy(client.start(service.subscription, id, "")::result)
          .hasMessageContaining("PROVIDER");
    }
    client.retryStep("twice", "charge");
    assertThatThrownBy(client.handle("twice")::result).hasMessageContaining("PROVIDER");
    service.execute("ALTER TABLE down RENAME TO provider");
    client.retryStep("before", "charge");
    until(() -> client.history("before").anyMatch(entry -> entry.value().equals("\"fee\"")));
    client.backup(directory.resolve("backup"), false);
    List<String> ids = List.of("lost", "twice");
    ids.forEach(id -> client.retryStep(id, "charge"));
    client.signal("lost", "renew", "May 1/ü", "\"May\"");
    ids.forEach(this::close);
    restore();
    client.retryStep("twice", "charge");

    assertThat(reconcile()).contains("after request ID May 1/ü");
    assertThat(client.recovery().heldIds()).isEqualTo(ids);
    client.recovery().resumeExcept(List.of());
    assertThat(recovery("resolve", "--redo", "lost").out()).contains("still held", "retry-step");
    client.retryStep("lost", "charge");
    for (String id : ids) {
      service.undo(id, directory.resolve("steps.jsonl"));
      assertThat(recovery("resolve", "--redo", id).exitCode()).isZero();
      close(id);
      assertThat(service.ledger().get(id)).as(id).containsExactly("paid fee");
    }
  }

  @Test
  @Tag("long")
  void aRunThatIsTooLargeToRestartIsReportedBeforeAnythingIsUndone() throws IOException {
    String large = "x".repeat(800_000);
    List<String> ids = List.of("journal", "inbox");
    try (var _ = service.transactions.dispatch(client)) {
      ids.forEach(id -> deposit(id, "a"));
      IntStream.range(0, 4).forEach(_ -> client.handle("journal").signal("note", large));
      ids.forEach(id -> deposit(id, "b"));
      client.backup(directory.resolve("backup"), false);
      ids.forEach(id -> deposit(id, "c"));
    }
    restore();

    assertThat(reconcile())
        .contains("Undo nothing", "--terminate journal", "--redo inbox")
        .doesNotContain("--redo journal", "--skip REQUEST-ID journal");
    IntStream.range(0, 4).forEach(_ -> client.handle("inbox").signal("note", large));
    ids.forEach(id -> client.signal(id, "message", "late", "\"d\""));
    assertThat(recovery("resume", "--except=" + directory.resolve("held.txt")).err())
        .contains("\"journal\" is too large", "\"inbox\" is too large", "Undo nothing");
    assertThat(recovery("resolve", "--skip=late", "journal").out())
        .contains("still held")
        .doesNotContain("discarded");
    for (String id : ids) {
      assertThat(recovery("resolve", "--redo", id).out())
          .contains("still held", "--terminate")
          .doesNotContain("earlier position");
      assertThat(recovery("resolve", "--terminate", id).out()).contains("discarded message(\"d\")");
      client.start(service.account, id + "-rest", "").signal("message", "d");
      close(id + "-rest");
      assertThat(service.ledger().get(id))
          .containsExactly("a", "b", "c", "paid a", "paid b", "paid c");
      assertThat(service.ledger().get(id + "-rest")).containsExactly("d", "paid d");
    }
  }

  private NodeBuilder builder(String data) {
    return Raftoral.node("n1")
        .cluster("shop")
        .listen("127.0.0.1:0")
        .peers("n1=127.0.0.1:0")
        .dataDir(directory.resolve(data))
        .register(service.account)
        .register(service.subscription);
  }

  private void restore() {
    node.close();
    builder("new").restoreId("test").restore(directory.resolve("backup"));
    node = builder("new").start();
    client = node.client();
  }

  private String reconcile() throws IOException {
    Path export = directory.resolve("provider.csv");
    service.exportProvider(export);
    CommandResult result =
        recovery("reconcile", "--database=" + url, "--operations=" + export, "--out=" + directory);
    assertThat(result.exitCode()).as("%s", result).isZero();
    return Files.readString(directory.resolve("report.txt"));
  }

  private CommandResult recovery(String command, String... rest) {
    return CommandResult.of(
        Stream.concat(
                Stream.of("recovery", command, "--timeout=1m", "--peers", node.address()),
                Stream.of(rest))
            .toArray(String[]::new));
  }

  private void enqueue(String id, String item) {
    service.transactions.inTransaction(_ -> {
      service
          .transactions
          .with(StartOptions.DEFAULT.withSignal("message", item))
          .start(service.account, id, "");
      return id;
    });
  }

  private void deposit(String id, String item) {
    enqueue(id, item);
    until(() ->
        service.query("SELECT id FROM raftoral_starts").isEmpty()
            && client
                .history(id)
                .anyMatch(entry ->
                    entry.name().equals("book") && entry.value().equals('"' + item + '"')));
  }

  private void close(String id) {
    client.signal(id, "message", "close", "\"close\"");
    client.handle(id, String.class).result();
  }

  private static void until(Callable<Boolean> condition) {
    await().atMost(Duration.ofMinutes(1)).pollInterval(Duration.ofMillis(10)).until(condition);
  }
}
