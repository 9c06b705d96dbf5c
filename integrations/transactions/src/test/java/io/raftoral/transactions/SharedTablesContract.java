package io.raftoral.transactions;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.WorkflowType;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the step and outbox tables when several clusters or releases share them. Each test begins
 * with the tables of release 0.3.0.
 */
@Timeout(120)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class SharedTablesContract {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private final WorkflowType<Integer, Integer> echo =
      WorkflowType.of("echo", 1, Integer.class, Integer.class, (context, number) -> number);
  private final WorkflowType<Integer, Integer> step =
      WorkflowType.of(
          "step",
          1,
          Integer.class,
          Integer.class,
          (context, number) ->
              context
                  .sideEffect(
                      "step",
                      Integer.class,
                      effect -> Transactions.of(source()).once(Integer.class, connection -> number))
                  .withTimeout(Duration.ofMinutes(1))
                  .call());

  private final List<RaftoralNode> nodes = new ArrayList<>();
  private RaftoralClient shop;
  private RaftoralClient otherShop;
  private RaftoralClient billing;
  private Database database;

  abstract DataSource source();

  /** The name of the migration files, without suffix. */
  abstract String dialect();

  @BeforeAll
  void startClusters(@TempDir Path directory) {
    shop = startCluster("shop", directory.resolve("shop"));
    otherShop = startCluster("shop", directory.resolve("namesake"));
    billing = startCluster("billing", directory.resolve("billing"));
  }

  private RaftoralClient startCluster(String name, Path directory) {
    RaftoralNode node =
        Raftoral.node("n1")
            .cluster(name)
            .listen("127.0.0.1:0")
            .peers("n1=127.0.0.1:0")
            .dataDir(directory)
            .electionTimeout(Duration.ofMillis(100))
            .register(echo)
            .register(step)
            .start();
    nodes.add(node);
    await().atMost(TIMEOUT).until(() -> !node.client().clusterStatus(false).clusterId().isEmpty());
    return node.client();
  }

  @AfterAll
  void stopClusters() {
    nodes.forEach(RaftoralNode::close);
  }

  @BeforeEach
  void createRequiredTables() throws IOException {
    database = new Database(source());
    createOldTables();
    migrate("-2");
    migrate("-4");
    migrate("-5");
  }

  private void createOldTables() throws IOException {
    dropTables();
    migrate("");
  }

  private void dropTables() {
    database.execute(
        "DROP TABLE IF EXISTS raftoral_steps",
        "DROP TABLE IF EXISTS raftoral_starts",
        "DROP TABLE IF EXISTS raftoral_signals");
  }

  private void migrate(String suffix) throws IOException {
    database.execute(
        Release030.migration(dialect() + suffix + ".sql").strip().split(";\\s*(\\n|$)"));
  }

  private void start(Transactions transactions, String id) {
    transactions.inTransaction(connection -> {
      transactions.start(echo, id, 1);
      return id;
    });
  }

  private void startAsOldRelease(String id) throws SQLException {
    try (Connection connection = source().getConnection()) {
      Release030.start(connection, "echo", id, "1");
    }
  }

  private void awaitRows(int count) {
    await()
        .atMost(TIMEOUT)
        .until(() -> database.number("SELECT count(*) FROM raftoral_starts") == count);
  }

  private static List<String> ids(RaftoralClient client, String prefix) {
    return client.stream(RunFilter.ALL)
        .map(run -> run.workflowId())
        .filter(id -> id.startsWith(prefix))
        .toList();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aDispatcherLeavesTheStartsOfAnotherCluster(boolean sameName) {
    String prefix = "scoped-" + sameName + "-";
    RaftoralClient other = sameName ? otherShop : billing;
    Transactions ours = Transactions.of(source());
    Transactions theirs = Transactions.of(source());
    ours.dispatch(shop).close();
    for (int i = 0; i < 30; i++) {
      start(ours, prefix + i);
    }
    try (StartDispatcher _ = theirs.dispatch(other)) {
      start(theirs, prefix + "theirs");
      await().atMost(TIMEOUT).until(() -> ids(other, prefix).contains(prefix + "theirs"));
      assertThat(ids(other, prefix)).hasSize(1);
      try (StartDispatcher _ = ours.dispatch(shop)) {
        awaitRows(0);
      }
    }
    assertThat(ids(shop, prefix)).hasSize(30);
  }

  @Test
  void aWriterWithoutADispatcherNamesItsClusterAndFailedStartsAreScoped() {
    shop.start(echo, "conflict", 2).result();
    Transactions writer = Transactions.of(source()).withCluster("shop");
    start(writer, "conflict");
    Transactions theirs = Transactions.of(source());
    try (StartDispatcher _ = Transactions.of(source()).dispatch(shop)) {
      await().atMost(TIMEOUT).until(() -> writer.failedStarts().size() == 1);
    }
    start(Transactions.of(source()).withCluster("billing"), "marker");
    database.execute(
        "UPDATE raftoral_starts SET due_ms = due_ms + 3600000 WHERE workflow_id = 'marker'");
    try (StartDispatcher dispatcher = theirs.dispatch(billing)) {
      await().atMost(TIMEOUT).until(() -> dispatcher.counts().waiting() == 1);
      assertThat(dispatcher.counts().failed()).isZero();
      assertThat(theirs.failedStarts()).isEmpty();
      assertThat(theirs.retryFailedStarts("conflict")).isZero();
    }
    assertThat(writer.retryFailedStarts("conflict")).isEqualTo(1);
  }

  @Test
  void overdueStartsOfAClusterWithoutDispatcherAreFound() throws Exception {
    start(Transactions.of(source()).withCluster("shpo"), "misspelled");
    startAsOldRelease("unscoped");
    database.execute("UPDATE raftoral_starts SET due_ms = 1");
    try (Connection connection = source().getConnection()) {
      StartOutbox.Filter ownRows = StartOutbox.visible(new ClusterIdentity("shop", "1f"));
      assertThat(StartTable.neglectedClusters(connection, ownRows, 2))
          .containsExactly(new ClusterIdentity("shpo", ""));
    }
  }

  @Test
  void thePurgeKeepsTheStepsOfAClusterWithTheSameName() {
    shop.start(step, "purge-ours", 1).result();
    otherShop.start(step, "purge-theirs", 1).result();
    database.execute("UPDATE raftoral_steps SET recorded_ms = 1");
    Transactions transactions = Transactions.of(source());
    transactions.purgeSteps(shop, Instant.now());
    database.execute("UPDATE raftoral_steps SET run_ended_ms = 1 WHERE run_ended_ms IS NOT NULL");
    assertThat(transactions.purgeSteps(shop, Instant.now())).isEqualTo(1);
    assertThat(
            database.number(
                "SELECT count(*) FROM raftoral_steps WHERE operation_key LIKE '%/purge-theirs/%'"))
        .isEqualTo(1);
  }

  @Test
  void thePurgeIgnoresEndTimesRecordedForAnotherCluster() {
    billing.start(step, "purge-marked", 1).result();
    database.execute("UPDATE raftoral_steps SET recorded_ms = 1, run_ended_ms = 1");
    assertThat(Transactions.of(source()).purgeSteps(shop, Instant.now())).isZero();
    assertThat(Transactions.of(source()).purgeSteps(billing, Instant.now())).isEqualTo(1);
  }

  @Test
  void aDispatcherDoesNotStartWithoutTables() {
    dropTables();
    assertThatThrownBy(() -> Transactions.of(source()).dispatch(shop).close())
        .hasMessageContainingAll("do not exist", "raftoral.transactions.create-tables=true");
  }

  @Test
  void aDispatcherNamesTheMissingMigrationsAndThenSendsOldRows() throws Exception {
    createOldTables();
    Transactions transactions = Transactions.of(source());
    startAsOldRelease("unmigrated");
    assertThatThrownBy(() -> transactions.dispatch(shop))
        .hasMessageContaining("run migration 2 and migration 4 and migration 5 as");
    migrate("-2");
    assertThatThrownBy(() -> transactions.dispatch(shop))
        .hasMessageContaining("run migration 4 and migration 5 as");
    assertThatThrownBy(() ->
            transactions.<Integer, RuntimeException>step(
                OnceContract.effect("shop-1f/early/1/1", true), Integer.class, _ -> 0))
        .hasMessageContaining("run the migrations 1, 2, 4 and 5");
    migrate("-4");
    migrate("-5");
    try (StartDispatcher _ = transactions.dispatch(shop)) {
      awaitRows(0);
    }
    assertThat(ids(shop, "unmigrated")).hasSize(1);
  }

  @Test
  void createTablesUpgradesOldTablesAndKeepsTheirRows() throws Exception {
    createOldTables();
    Transactions transactions = Transactions.of(source());
    database.execute(
        "INSERT INTO raftoral_steps (operation_key, outcome, recorded_ms) VALUES ('shop-1f/kept/1/1', '7', 1)");
    startAsOldRelease("upgraded");
    transactions.createTables();
    transactions.createTables();
    assertThat(database.number("SELECT count(*) FROM raftoral_starts WHERE cluster_name IS NULL"))
        .isEqualTo(1);
    assertThat(
            transactions.<Integer, RuntimeException>step(
                OnceContract.effect("shop-1f/kept/1/1", true), Integer.class, connection -> 0))
        .isEqualTo(7);
    try (StartDispatcher _ = transactions.dispatch(shop)) {
      awaitRows(0);
    }
    assertThat(ids(shop, "upgraded")).hasSize(1);
  }

  @Test
  void createTablesWorksWithAutoCommitOff() throws SQLException {
    dropTables();
    try (Connection pooledConnection = source().getConnection()) {
      pooledConnection.setAutoCommit(false);
      Transactions.of(new OneConnection(pooledConnection)).createTables();
      assertThat(pooledConnection.getAutoCommit()).isFalse();
      pooledConnection.rollback();
    }
    assertThat(database.number("SELECT count(cluster_id) FROM raftoral_starts")).isZero();
  }
}
