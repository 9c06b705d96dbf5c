package io.raftoral.cli.process;

import io.raftoral.transactions.RecoveryReport;
import io.raftoral.transactions.Transactions;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralClient;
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
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadLocalRandom;
import org.postgresql.ds.PGSimpleDataSource;

/** The application of {@link RecoveryDrillIT}. Each of its steps adds a row to a ledger. */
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
            while (true) {
              String message = context.receive("message", String.class);
              if (message.equals("close")) {
                return message;
              }
              book(context, message);
            }
          });

  /** Only adds its input to the state. */
  final WorkflowType<String, String> filler = type("filler", (_, _) -> "");

  DrillService(String databaseUrl, String node) {
    PGSimpleDataSource database = new PGSimpleDataSource();
    database.setUrl(databaseUrl);
    transactions = Transactions.of(database).withCluster("shop");
    this.node = node;
  }

  /** Takes {@code URL reconcile ADDRESS DIRECTORY}, or {@code URL NODE ADDRESS DIRECTORY PEERS}. */
  public static void main(String[] arguments) throws IOException, InterruptedException {
    DrillService service = new DrillService(arguments[0], arguments[1]);
    if (arguments[1].equals("reconcile")) {
      service.reconcile(arguments[2], Path.of(arguments[3]));
    } else {
      service.serve(arguments[2], Path.of(arguments[3]), arguments[4]);
    }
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

  private void reconcile(String address, Path directory) throws IOException {
    try (RaftoralClient client = RaftoralClient.connect(List.of(address), Duration.ofMinutes(2))) {
      RecoveryReport report = transactions.reconcile(client);
      Files.write(directory.resolve("held.txt"), report.workflowIds());
      Files.write(
          directory.resolve("steps.txt"),
          report.lostSteps().values().stream().flatMap(List::stream).toList());
    }
  }

  /** Fails at random, so that a repeated run reaches its steps at other journal positions. */
  private String book(WorkflowContext context, String item) {
    return context
        .sideEffect(
            "book",
            String.class,
            effect -> {
              if (effect.attempt() < 3 && ThreadLocalRandom.current().nextInt(3) == 0) {
                throw new IllegalStateException("try again");
              }
              return transactions.<String, RuntimeException>once(
                  String.class,
                  connection -> {
                    update(
                        connection,
                        "INSERT INTO ledger VALUES (?, ?, ?, ?)",
                        effect.workflowId(),
                        item,
                        effect.operationKey(),
                        node);
                    return item;
                  });
            })
        .withRetry(RetryPolicy.exponential(10, Duration.ofMillis(50)))
        .call();
  }

  static int update(Connection connection, String sql, String... values) throws SQLException {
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
