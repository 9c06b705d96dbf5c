package io.raftoral.cli.process;

import io.raftoral.transactions.Transactions;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;
import javax.sql.DataSource;
import org.postgresql.ds.PGSimpleDataSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * The application of the recovery tests. It charges each item at a provider that deduplicates keys,
 * even after a refund, and then books it in a transactional step.
 */
final class DrillService {
  static final String STANDBY = "dr1";

  final Transactions transactions;
  private final String node;

  final WorkflowType<String, String> payment = type("payment", this::book);

  final WorkflowType<String, String> order =
      type(
          "order",
          (context, _) -> {
            book(context, context.receive("message", String.class));
            context.startChild(payment, "pay-" + context.workflowId(), "charge").result();
            return book(context, "ship");
          });

  final WorkflowType<String, String> account =
      type(
          "account",
          (context, _) -> {
            context.onSignal("note", String.class, _ -> {});
            while (true) {
              String message = context.receive("message", String.class);
              if (message.equals("close")) {
                return message;
              }
              book(context, message);
            }
          });

  /** Fails at its first error, and otherwise charges again for each message. */
  final WorkflowType<String, String> subscription =
      type(
          "subscription",
          (context, _) -> {
            context.onSignal("renew", String.class, item -> book(context, item));
            context
                .sideEffect("charge", String.class, effect -> charge(effect, "fee"))
                .withTimeout(Duration.ofMinutes(1))
                .withRetry(RetryPolicy.NONE)
                .call();
            return context.receive("message", String.class);
          });

  /** Only adds its input to the state. */
  final WorkflowType<String, String> filler = type("filler", (_, _) -> "");

  DrillService(DataSource database, String node) {
    transactions = Transactions.of(database).withCluster("shop");
    this.node = node;
  }

  static DataSource postgres(String url) {
    PGSimpleDataSource database = new PGSimpleDataSource();
    database.setUrl(url);
    return database;
  }

  /** Takes {@code URL NODE ADDRESS DIRECTORY PEERS}. */
  public static void main(String[] arguments) throws InterruptedException {
    new DrillService(postgres(arguments[0]), arguments[1])
        .serve(arguments[2], Path.of(arguments[3]), arguments[4]);
  }

  static boolean usesBusinessKeys(String workflowId) {
    return workflowId.matches(".*[048]");
  }

  void createTables() {
    transactions.createTables();
    for (String table : List.of("ledger", "provider")) {
      execute(
          "CREATE TABLE "
              + table
              + " (workflow varchar, item varchar, request_key varchar, node varchar, undone boolean)");
    }
  }

  /** Returns the sorted items of each workflow. A correct item is there twice, once per table. */
  Map<String, List<String>> ledger() {
    Map<String, List<String>> ledger = new TreeMap<>();
    for (String row :
        query(
            "SELECT workflow || '=' || item FROM ledger WHERE NOT undone UNION ALL SELECT workflow || '=paid ' || item FROM provider WHERE NOT undone")) {
      ledger
          .computeIfAbsent(row.substring(0, row.indexOf('=')), _ -> new ArrayList<>())
          .add(row.substring(row.indexOf('=') + 1));
    }
    ledger.values().forEach(items -> items.sort(null));
    return ledger;
  }

  void exportProvider(Path file) throws IOException {
    Files.write(file, query("SELECT item || ',' || request_key || ',12/31/2026' FROM provider"));
  }

  /** Undoes a workflow's steps in a {@code steps.jsonl}, except those with business keys. */
  void undo(String workflowId, Path steps) throws IOException {
    for (String line : Files.readAllLines(steps)) {
      JsonNode step = JsonMapper.shared().readTree(line);
      if (step.get("workflowId").asString().equals(workflowId) && !usesBusinessKeys(workflowId)) {
        String table = step.get("source").asString().equals("database") ? "ledger" : "provider";
        execute(
            "UPDATE " + table + " SET undone = true WHERE request_key = ?",
            step.get("operationKey").asString());
      }
    }
  }

  List<String> query(String sql) {
    return transactions.inTransaction(connection -> {
      List<String> values = new ArrayList<>();
      try (PreparedStatement query = connection.prepareStatement(sql);
          ResultSet row = query.executeQuery()) {
        while (row.next()) {
          values.add(row.getString(1));
        }
      }
      return values;
    });
  }

  void execute(String sql, String... values) {
    transactions.inTransaction(connection -> update(connection, sql, values));
  }

  private void serve(String address, Path data, String peers) throws InterruptedException {
    NodeBuilder builder =
        Raftoral.node(node).cluster("shop").listen(address).dataDir(data).owners(Owners.EVERY_NODE);
    List.of(payment, order, account, filler).forEach(builder::register);
    try (RaftoralNode running =
            (node.equals(STANDBY) ? builder.join(peers).standby(true) : builder.peers(peers))
                .start();
        var _ = transactions.dispatch(running.client())) {
      new CountDownLatch(1).await();
    }
  }

  private String book(WorkflowContext context, String item) {
    step(context, "charge", effect -> charge(effect, item));
    step(
        context,
        "book",
        effect ->
            transactions.<String, RuntimeException>once(
                String.class, connection -> insert(connection, "ledger", effect, item)));
    return item;
  }

  private String charge(EffectContext effect, String item) {
    return transactions.inTransaction(connection -> insert(connection, "provider", effect, item));
  }

  private void step(WorkflowContext context, String name, Function<EffectContext, String> body) {
    context
        .sideEffect(
            name,
            String.class,
            effect -> {
              // In the drill, a repeated run may thus reach its steps at other journal positions.
              if (!node.isEmpty()
                  && effect.attempt() < 3
                  && ThreadLocalRandom.current().nextInt(3) == 0) {
                throw new IllegalStateException("try again");
              }
              return body.apply(effect);
            })
        .withTimeout(Duration.ofMinutes(1))
        .withRetry(RetryPolicy.exponential(10, Duration.ofMillis(50)))
        .call();
  }

  private String insert(Connection connection, String table, EffectContext effect, String item)
      throws SQLException {
    String id = effect.workflowId();
    String key = usesBusinessKeys(id) ? id + " " + item : effect.operationKey();
    // Otherwise only once(…) protects the ledger.
    boolean deduplicates = usesBusinessKeys(id) || table.equals("provider");
    if (!deduplicates
        || update(connection, "UPDATE " + table + " SET item = item WHERE request_key = ?", key)
            == 0) {
      update(
          connection, "INSERT INTO " + table + " VALUES (?, ?, ?, ?, false)", id, item, key, node);
    }
    return item;
  }

  private static int update(Connection connection, String sql, String... values)
      throws SQLException {
    try (PreparedStatement statement = connection.prepareStatement(sql)) {
      for (int i = 0; i < values.length; i++) {
        statement.setString(i + 1, values[i]);
      }
      return statement.executeUpdate();
    }
  }

  private static WorkflowType<String, String> type(String name, WorkflowCode<String, String> code) {
    return WorkflowType.of(name, 1, String.class, String.class, code);
  }
}
