package io.raftoral.cli.command;

import io.raftoral.cli.text.Screen;
import io.raftoral.proto.files.OwnerOnly;
import io.raftoral.transactions.RecoveryReport;
import io.raftoral.transactions.RestoreReconciler;
import io.raftoral.transactions.jdbc.ConnectionSource;
import io.raftoral.workflow.ClusterStatus;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.internal.client.ProtocolRecovery;
import io.raftoral.workflow.internal.payload.Envelopes;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.sql.Driver;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.ServiceLoader;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code recovery reconcile} command. */
@Command(
    name = "reconcile",
    description = {
      "Find the workflows that lost steps, and resend lost outbox starts.",
      "Those workflows stay held until 'recovery resolve'. Safe to repeat until you resume any."
    },
    mixinStandardHelpOptions = true)
final class ReconcileCommand implements Callable<Integer> {
  private static final String PASSWORD_VARIABLE = "RAFTORAL_DATABASE_PASSWORD";

  private final Screen screen;
  private final @Nullable String password;
  @Mixin private final ConnectionOptions options;

  @Option(
      names = "--database",
      paramLabel = "URL",
      description = {
        "A database with transactional steps or an outbox, such as jdbc:postgresql://HOST/shop?user=shop. Repeatable.",
        "The password may be in $" + PASSWORD_VARIABLE + "."
      })
  private List<String> databases = new ArrayList<>();

  @Option(
      names = "--driver",
      paramLabel = "JAR",
      description = "The JDBC driver of a database other than PostgreSQL.")
  private @Nullable Path driver;

  @Option(
      names = "--operations",
      paramLabel = "FILE",
      description =
          "Another service's executed requests, one per line with its operation key, such as a CSV export. Repeatable.")
  private List<Path> operations = new ArrayList<>();

  @Option(
      names = "--out",
      paramLabel = "DIR",
      description =
          "The directory for report.txt, steps.jsonl and held.txt (default: the current one).")
  private Path out = Path.of("");

  ReconcileCommand(Screen screen, Map<String, String> environment) {
    this.screen = screen;
    password = environment.get(PASSWORD_VARIABLE);
    options = new ConnectionOptions(environment);
  }

  @Override
  public Integer call() {
    if (databases.isEmpty() && operations.isEmpty()) {
      throw new UsageException("give --database URL, --operations FILE, or both");
    }
    try (RaftoralClient client = options.connectLeniently(options.codec());
        URLClassLoader drivers =
            new URLClassLoader(
                driver == null ? new URL[0] : new URL[] {driver.toRealPath().toUri().toURL()},
                getClass().getClassLoader())) {
      if (!client.recovery().status().allHeld()) {
        throw new UsageException(
            "the cluster is executing workflows: reconcile after restore, and before recovery resume");
      }
      OwnerOnly.directory(out.toAbsolutePath());
      ClusterStatus cluster = client.clusterStatus(false);
      RestoreReconciler reconciler = new RestoreReconciler(client);
      ReviewReport review = new ReviewReport(client, Envelopes.of(options.codec()));
      for (Path file : operations) {
        review.add(
            file.toString(),
            reconciler.compare(
                OperationRecords.read(
                    file, cluster.cluster(), cluster.clusterId(), reconciler::selectKeys)));
      }
      for (int i = 0; i < databases.size(); i++) {
        review.add(
            databases.size() == 1 ? "database" : "database " + (i + 1),
            reconciler.reconcile(open(databases.get(i), drivers)));
      }
      RecoveryReport report = reconciler.finish();
      ((ProtocolRecovery) client.recovery()).keepHeld(report.workflowIds());
      review.write(report, out);
      summarize(report);
      return ExitCode.OK;
    } catch (SQLException | IOException e) {
      throw new UsageException("the reconciliation is incomplete; fix this and repeat it: " + e);
    }
  }

  private ConnectionSource open(String url, ClassLoader drivers) throws SQLException {
    Properties properties = new Properties();
    if (password != null) {
      properties.setProperty("password", password);
    }
    for (Driver each : ServiceLoader.load(Driver.class, drivers)) {
      if (each.acceptsURL(url)) {
        return () -> each.connect(url, properties);
      }
    }
    // The URL may contain a password.
    throw new UsageException(
        "no JDBC driver accepts --database: give a URL such as jdbc:postgresql://HOST/shop?user=shop, or add --driver JAR");
  }

  private void summarize(RecoveryReport report) {
    report.warnings().forEach(warning -> screen.err().println("Warning: " + warning));
    if (databases.isEmpty()) {
      screen
          .err()
          .println(
              "Warning: without --database, transactional steps and the outbox were not checked.");
    }
    if (operations.isEmpty()) {
      screen
          .err()
          .println("Warning: without --operations, calls to other services were not checked.");
    }
    int steps = report.lostSteps().values().stream().mapToInt(List::size).sum();
    if (options.json()) {
      screen.line(
          Json.text(
              Json.object()
                  .put("stateTime", report.stateTime().toString())
                  .put("resentStarts", report.resentStarts())
                  .put("lostSteps", steps)
                  .putPOJO("workflowIds", report.workflowIds())
                  .putPOJO("warnings", report.warnings())));
      return;
    }
    screen.line("changes lost         after " + report.stateTime());
    screen.line("outbox rows resent   " + report.resentStarts());
    screen.line("lost steps           " + steps + ", in " + out.resolve("steps.jsonl"));
    screen.line(
        "workflows to review  "
            + report.workflowIds().size()
            + ", in "
            + out.resolve("report.txt")
            + " and "
            + out.resolve("held.txt"));
  }
}
